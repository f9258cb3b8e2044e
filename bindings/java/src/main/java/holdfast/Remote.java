package holdfast;

import com.google.gson.JsonElement;
import java.util.Map;
import java.util.function.Predicate;

/** An object in the child process, with the fields that came with its handle. */
record Remote(ControlProcess process, JsonElement fields) {
  /** The end of the test in this thread, in ms on the monotonic clock; null if it has no timeout. */
  private static final ThreadLocal<Long> DEADLINE = new ThreadLocal<>();

  /** Makes this thread's waits end within {@code millis}. */
  static void limitThread(long millis) {
    DEADLINE.set(System.nanoTime() / 1_000_000 + millis);
  }

  static void unlimitThread() {
    DEADLINE.remove();
  }

  String text(String name) {
    return Json.text(fields, name);
  }

  JsonElement call(String method) {
    return call(method, Map.of());
  }

  JsonElement call(String method, Map<String, ?> params) {
    return process.call(method, complete(params));
  }

  /** Makes a call whose records are packed and attached, and returns the bytes of its response. */
  byte[] callPacked(String method, Map<String, ?> params, byte[] records, Predicate<TopicRecord> where) {
    return process.exchange(method, complete(Json.with(params, "packed", "attached")), records, where).attached();
  }

  private Map<String, Object> complete(Map<String, ?> params) {
    var all = Json.with(params, "target", text("handle"));
    Long deadline = DEADLINE.get();
    if (deadline != null) all.put("timeLeftMs", deadline - System.nanoTime() / 1_000_000);
    return all;
  }

  /** Runs the calls of a cleanup, even if a test has left its thread's interrupt flag set. */
  static void cleanUp(Runnable calls) {
    boolean wasInterrupted = Thread.interrupted();
    try {
      calls.run();
    } finally {
      if (wasInterrupted) Thread.currentThread().interrupt();
    }
  }

  /** Returns the object whose handle a call returns. */
  Remote open(String method, Map<String, ?> params) {
    return new Remote(process, call(method, params));
  }
}
