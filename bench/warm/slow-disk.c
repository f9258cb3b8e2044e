// LD_PRELOAD library that replaces the syncs of a process with those of an emulated cloud disk.
#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <time.h>

#define SECOND_NS 1000000000LL
#define SYNC_NS 5000000LL
#define SYNCS_PER_SECOND 3000

static int64_t last_end_ns;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int emulate_sync(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  int64_t end_ns = time.tv_sec * SECOND_NS + time.tv_nsec + SYNC_NS;
  pthread_mutex_lock(&lock);
  if (end_ns < last_end_ns + SECOND_NS / SYNCS_PER_SECOND) end_ns = last_end_ns + SECOND_NS / SYNCS_PER_SECOND;
  last_end_ns = end_ns;
  pthread_mutex_unlock(&lock);
  time = (struct timespec){end_ns / SECOND_NS, end_ns % SECOND_NS};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, 0) == EINTR) {}
  return 0;
}

int fsync(int fd) { return emulate_sync(); }
int fdatasync(int fd) { return emulate_sync(); }
