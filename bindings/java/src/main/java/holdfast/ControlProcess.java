package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Runs {@code holdfast control}, which ends when this JVM does. Several threads may call it at once. */
final class ControlProcess implements AutoCloseable {
  private static final int LOG_LINES = 20;
  private static final String WARNING = "holdfast: warning: ";

  /** A message from the child, with its attached bytes or null. */
  record Message(JsonObject json, byte[] attached) {}

  final Process child;
  private final OutputStream input;
  private final AtomicLong lastId = new AtomicLong();
  private final Map<String, BlockingQueue<Message>> inboxes = new ConcurrentHashMap<>();
  private final Deque<String> log = new ArrayDeque<>();
  /** The response that all calls get once the child has ended; null until then. */
  private volatile Message end;
  private volatile boolean closed;

  ControlProcess(List<String> command) {
    try {
      child = new ProcessBuilder(command).start();
    } catch (IOException error) {
      throw new HoldfastException("FAILED", "Holdfast could not be started: " + error.getMessage(), error);
    }
    input = child.getOutputStream();
    Thread logger = daemon(this::readLog);
    daemon(() -> {
      try (var output = child.getInputStream()) {
        Frames.read(output, this::deliver);
      } catch (IOException error) {
        log(error.toString());
      } finally {
        failCalls(logger);
      }
    });
  }

  /** Returns the result of a request. */
  JsonElement call(String method, Object params) {
    return exchange(method, params, null, null).json().get("result");
  }

  /**
   * Returns the response to a request. {@code where} tests the records of a wait, in the calling thread. It may be null,
   * as may {@code attached}.
   */
  Message exchange(String method, Object params, byte[] attached, Predicate<TopicRecord> where) {
    long id = lastId.incrementAndGet();
    var inbox = new LinkedBlockingQueue<Message>();
    inboxes.put(Long.toString(id), inbox);
    try {
      send(Json.GSON.toJson(Map.of("jsonrpc", "2.0", "id", id, "method", method, "params", params)), attached);
      while (true) {
        Message received = end != null ? end : inbox.take();
        JsonObject message = received.json();
        if (message.get("error") instanceof JsonObject error) {
          throw new HoldfastException(Json.text(error.get("data"), "code"), Json.text(error, "message"));
        }
        if (!message.has("method")) return received;
        String verdicts = "true"; // This ends the wait if the predicate throws.
        try {
          if (where != null) verdicts = test(received, where, inbox);
        } finally {
          send("{\"jsonrpc\":\"2.0\",\"id\":" + message.get("id") + ",\"result\":" + verdicts + "}", null);
        }
      }
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
      throw new HoldfastException("FAILED", "The call of " + method + " was interrupted.", error);
    } finally {
      inboxes.remove(Long.toString(id));
    }
  }

  /**
   * Tests records until enough of them match, or the wait has ended. Returns a JSON array, for which Gson would take
   * longer than most predicates.
   */
  private static String test(Message question, Predicate<TopicRecord> where, BlockingQueue<?> inbox) {
    var verdicts = new StringBuilder();
    long needed = question.json().getAsJsonObject("params").get("needed").getAsLong();
    for (TopicRecord record : PackedRecords.unpack(question.attached())) {
      boolean matches = where.test(record);
      verdicts.append(',').append(matches);
      if (matches) needed--;
      if (needed == 0 || !inbox.isEmpty() || Thread.currentThread().isInterrupted()) break;
    }
    return "[" + verdicts.substring(1) + "]";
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

  private synchronized void send(String line, byte[] attached) {
    try {
      Frames.write(input, line, attached);
    } catch (IOException error) {
      // The child has ended, and the reader reports why.
      log(error.toString());
    }
  }

  private void readLog() {
    try (var reader = child.errorReader(UTF_8)) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) log(line);
    } catch (IOException error) {
      log(error.toString());
    }
  }

  private void deliver(String line, byte[] attached) {
    try {
      JsonObject message = JsonParser.parseString(line).getAsJsonObject();
      JsonElement id = message.get("params") instanceof JsonObject params ? params.get("request") : message.get("id");
      BlockingQueue<Message> inbox = inboxes.get(String.valueOf(id));
      if (inbox != null) inbox.add(new Message(message, attached));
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
    end = new Message(Json.GSON.toJsonTree(Map.of("error", error)).getAsJsonObject(), null);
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
