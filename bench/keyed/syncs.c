// LD_PRELOAD library that counts the syncs of a process, in the 8 bytes of the file BENCH_SYNC_COUNTER.
// If BENCH_SYNC_MS is set, an emulated disk replaces the syncs: each takes that long, and at most 3,000 end per second.
// A positioned write to a file that was opened with O_DSYNC is a sync too.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS 1000000000LL
#define SYNCS_PER_SECOND 3000
#define MAX_DESCRIPTORS 1048576

static int64_t unshared, *counter = &unshared, sync_ns, last_end_ns;
static unsigned char is_synchronous[MAX_DESCRIPTORS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void start(void) {
  const char *ms = getenv("BENCH_SYNC_MS"), *path = getenv("BENCH_SYNC_COUNTER");
  if (ms) sync_ns = atoll(ms) * 1000000;
  int fd = path ? syscall(SYS_openat, AT_FDCWD, path, O_RDWR, 0) : -1;
  if (fd < 0) return;
  void *shared = mmap(0, sizeof unshared, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (shared != MAP_FAILED) counter = shared;
  close(fd);
}

/** Counts a sync. Returns 1 after the emulated disk has done it, or 0 if the real disk must. */
static int emulate_sync(void) {
  __atomic_add_fetch(counter, 1, __ATOMIC_RELAXED);
  if (sync_ns == 0) return 0;
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  int64_t end_ns = time.tv_sec * SECOND_NS + time.tv_nsec + sync_ns;
  pthread_mutex_lock(&lock);
  if (end_ns < last_end_ns + SECOND_NS / SYNCS_PER_SECOND) end_ns = last_end_ns + SECOND_NS / SYNCS_PER_SECOND;
  last_end_ns = end_ns;
  pthread_mutex_unlock(&lock);
  time = (struct timespec){end_ns / SECOND_NS, end_ns % SECOND_NS};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, 0) == EINTR) {}
  return 1;
}

int fsync(int fd) { return emulate_sync() ? 0 : syscall(SYS_fsync, fd); }
int fdatasync(int fd) { return emulate_sync() ? 0 : syscall(SYS_fdatasync, fd); }

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  int fd = syscall(SYS_openat, AT_FDCWD, path, sync_ns == 0 ? flags : flags & ~O_SYNC, mode);
  if (fd >= 0 && fd < MAX_DESCRIPTORS) is_synchronous[fd] = (flags & O_DSYNC) != 0;
  return fd;
}

static ssize_t after_write(int fd, ssize_t written) {
  if (written > 0 && fd < MAX_DESCRIPTORS && is_synchronous[fd]) emulate_sync();
  return written;
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t position) {
  return after_write(fd, syscall(SYS_pwrite64, fd, bytes, length, position));
}

ssize_t pwritev64(int fd, const struct iovec *chunks, int count, off64_t position) {
  return after_write(fd, syscall(SYS_pwritev, fd, chunks, count, position, 0));
}
