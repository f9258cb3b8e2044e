package holdfast;

import com.google.gson.JsonElement;
import java.util.Map;
import java.util.function.Predicate;

/** An object in the child process, with the fields that came with its handle. */
record Remote(ControlProcess process, JsonElement fields) {
  String text(String name) {
    return Json.text(fields, name);
  }

  JsonElement call(String method) {
    return call(method, Map.of());
  }

  JsonElement call(String method, Map<String, ?> params) {
    return call(method, params, record -> true);
  }

  JsonElement call(String method, Map<String, ?> params, Predicate<TopicRecord> where) {
    return process.call(method, Json.with(params, "target", text("handle")), where);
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
