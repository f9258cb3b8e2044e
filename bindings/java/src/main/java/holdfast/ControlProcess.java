package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Runs {@code holdfast control}, which ends when this JVM does. Several threads may call it at once. */
final class ControlProcess implements AutoCloseable {
  private static final int LOG_LINES = 20;
  private static final String WARNING = "holdfast: warning: ";

  final Process child;
  private final Writer input;
  private final AtomicLong lastId = new AtomicLong();
  private final Map<String, BlockingQueue<JsonObject>> inboxes = new ConcurrentHashMap<>();
  private final Deque<String> log = new ArrayDeque<>();
  /** The response that all calls get once the child has ended; null until then. */
  private volatile JsonObject end;
  private volatile boolean closed;

  ControlProcess(List<String> command) {
    try {
      child = new ProcessBuilder(command).start();
    } catch (IOException error) {
      throw new HoldfastException("FAILED", "Holdfast could not be started: " + error.getMessage(), error);
    }
    input = child.outputWriter(UTF_8);
    Thread logger = daemon(() -> readLines(child.errorReader(UTF_8), this::log));
    daemon(() -> {
      try {
        readLines(child.inputReader(UTF_8), this::deliver);
      } finally {
        failCalls(logger);
      }
    });
  }

  /** Returns the result of a request. {@code where} tests the records of a wait, in the calling thread. */
  JsonElement call(String method, Object params, Predicate<TopicRecord> where) {
    long id = lastId.incrementAndGet();
    var inbox = new LinkedBlockingQueue<JsonObject>();
    inboxes.put(Long.toString(id), inbox);
    try {
      send(Map.of("jsonrpc", "2.0", "id", id, "method", method, "params", params));
      while (true) {
        JsonObject message = end != null ? end : inbox.take();
        if (message.get("error") instanceof JsonObject error) {
          throw new HoldfastException(Json.text(error.get("data"), "code"), Json.text(error, "message"));
        }
        if (!message.has("method")) return message.get("result");
        Object verdicts = true; // This ends the wait if the predicate throws.
        try {
          JsonObject question = message.getAsJsonObject("params");
          if (question.has("packed")) verdicts = test(question, where, inbox);
        } finally {
          send(Map.of("jsonrpc", "2.0", "id", message.get("id"), "result", verdicts));
        }
      }
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
      throw new HoldfastException("FAILED", "The call of " + method + " was interrupted.", error);
    } finally {
      inboxes.remove(Long.toString(id));
    }
  }

  /** Tests records until enough of them match, or the wait has ended. */
  private static List<Boolean> test(JsonObject question, Predicate<TopicRecord> where, BlockingQueue<?> inbox) {
    var verdicts = new ArrayList<Boolean>();
    long needed = question.get("needed").getAsLong();
    for (TopicRecord record : PackedRecords.unpack(question.get("packed"))) {
      verdicts.add(where.test(record));
      if (verdicts.getLast()) needed--;
      if (needed == 0 || !inbox.isEmpty() || Thread.currentThread().isInterrupted()) break;
    }
    return verdicts;
  }

  boolean isClosed() {
    return closed;
  }

  /** Stops the clusters, and waits for the child to exit. */
  @Override
  public void close() {
    closed = true;
    try {
      input.close();
    } catch (IOException error) {
      child.destroy();
    }
    child.onExit().join();
  }

  private synchronized void send(Object message) {
    try {
      input.write(Json.GSON.toJson(message) + "\n");
      input.flush();
    } catch (IOException error) {
      // The child has ended, and the reader reports why.
      log(error.toString());
    }
  }

  private void readLines(BufferedReader reader, Consumer<String> consumer) {
    try (reader) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) consumer.accept(line);
    } catch (IOException error) {
      log(error.toString());
    }
  }

  private void deliver(String line) {
    try {
      JsonObject message = JsonParser.parseString(line).getAsJsonObject();
      JsonElement id = message.get("params") instanceof JsonObject params ? params.get("request") : message.get("id");
      BlockingQueue<JsonObject> inbox = inboxes.get(String.valueOf(id));
      if (inbox != null) inbox.add(message);
    } catch (JsonParseException | IllegalStateException notAMessage) {
      log(line);
    }
  }

  private void failCalls(Thread logger) {
    String text = "The connection to Holdfast was lost.";
    try {
      if (child.waitFor(1, TimeUnit.SECONDS)) text = "Holdfast exited with status " + child.exitValue() + ".";
      logger.join(1000);
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
    synchronized (log) {
      text = closed ? "The cluster was stopped." : (text + "\n" + String.join("\n", log)).strip();
    }
    var error = Map.of("message", text, "data", Map.of("code", closed ? "STOPPED" : "EXITED"));
    end = Json.GSON.toJsonTree(Map.of("error", error)).getAsJsonObject();
    inboxes.values().forEach(inbox -> inbox.add(end));
  }

  private void log(String line) {
    if (line.startsWith(WARNING)) Cluster.warn(line.substring(WARNING.length()));
    synchronized (log) {
      if (log.size() == LOG_LINES) log.removeFirst();
      log.addLast(line);
    }
  }

  private static Thread daemon(Runnable work) {
    var thread = new Thread(work, "holdfast");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}
