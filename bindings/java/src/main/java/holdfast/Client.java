package holdfast;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The methods that clusters and namespaces share. They throw {@link HoldfastException}. */
public abstract class Client {
  static final Duration TIMEOUT = Duration.ofSeconds(15);

  final Remote remote;

  Client(Remote remote) {
    this.remote = remote;
  }

  /** Creates a topic such as "orders" or "orders:3:2", and waits until its replicas are in sync. */
  public void createTopic(String topic) {
    remote.call("createTopic", Map.of("topic", topic));
  }

  /** Creates a topic with configs such as {@code retention.ms}. */
  public void createTopic(String name, int partitions, Map<String, String> configs) {
    remote.call("createTopic", Map.of("topic", Map.of("name", name, "partitions", partitions, "configs", configs)));
  }

  /** Deletes a topic, and waits until the brokers have stopped serving it. */
  public void deleteTopic(String topic) {
    remote.call("deleteTopic", Map.of("topic", topic));
  }

  /** Sets configs of a group, such as {@code share.auto.offset.reset}. The group need not exist yet. */
  public void configureGroup(String group, Map<String, String> configs) {
    remote.call("configureGroup", Map.of("group", group, "configs", configs));
  }

  /** Writes a record for each value. */
  public List<Position> produce(String topic, String... values) {
    return produce(topic, Stream.of(values).map(NewRecord::of).toArray(NewRecord[]::new));
  }

  /** Writes records with acks=all, and returns their positions in the same order. */
  public List<Position> produce(String topic, NewRecord... records) {
    return produce(topic, List.of(records), Map.of());
  }

  /** Writes records. The options are "transaction" ("commit" or "abort"), "schema" and "keySchema". */
  public List<Position> produce(String topic, List<NewRecord> records, Map<String, ?> options) {
    var params = Json.with(options, "topic", topic);
    return PackedRecords.positions(remote.callPacked("produce", params, PackedRecords.pack(records), null));
  }

  /** Returns the committed records of a topic, ordered by partition and offset. */
  public List<TopicRecord> records(String topic) {
    return records(topic, Map.of());
  }

  /** Returns records. The options are "partition", "from" and "isolation". */
  public List<TopicRecord> records(String topic, Map<String, ?> options) {
    return PackedRecords.unpack(remote.callPacked("records", Json.with(options, "topic", topic), null, null));
  }

  /** Waits up to 15 s for the first record of a topic. */
  public TopicRecord waitForRecord(String topic) {
    return waitForRecord(topic, record -> true);
  }

  /** Waits up to 15 s for the first record that {@code where} accepts. */
  public TopicRecord waitForRecord(String topic, Predicate<TopicRecord> where) {
    return waitForRecord(topic, where, TIMEOUT);
  }

  /** Waits for the first record that {@code where} accepts. */
  public TopicRecord waitForRecord(String topic, Predicate<TopicRecord> where, Duration timeout) {
    var params = Map.of("event", "record", "topic", topic, "where", "batch", "timeoutMs", MILLISECONDS.convert(timeout));
    return PackedRecords.unpack(remote.callPacked("waitFor", params, null, where)).getFirst();
  }

  /** Waits up to 15 s for {@code count} records, and returns them ordered by partition and offset. */
  public List<TopicRecord> waitForRecords(String topic, int count) {
    return waitForRecords(topic, count, record -> true, TIMEOUT);
  }

  /** Waits for {@code count} records that {@code where} accepts. */
  public List<TopicRecord> waitForRecords(String topic, int count, Predicate<TopicRecord> where, Duration timeout) {
    var params = Map.of(
        "event", "records", "topic", topic, "count", count, "where", "batch", "timeoutMs", MILLISECONDS.convert(timeout));
    return PackedRecords.unpack(remote.callPacked("waitFor", params, null, where));
  }

  /** Waits up to 15 s for a condition, as in {@code waitFor("caught-up", Map.of("group", "billing"))}. */
  public Map<String, Object> waitFor(String event, Map<String, ?> match) {
    return waitFor(event, match, TIMEOUT);
  }

  /** Waits for the condition "caught-up", "group", "leader", "isr" or "hw". */
  public Map<String, Object> waitFor(String event, Map<String, ?> match, Duration timeout) {
    var params = Json.with(match, "event", event);
    params.putIfAbsent("timeoutMs", MILLISECONDS.convert(timeout));
    return Json.map(remote.call("waitFor", params));
  }

  /** Explains why a consumer group has not received a record. */
  public Map<String, Object> why(String topic, Position at, String group) {
    var question = Map.of("topic", topic, "partition", at.partition(), "offset", at.offset(), "group", group);
    return Json.map(remote.call("why", question));
  }

  /** Calls any method of the control protocol on this object. Returns a map, a list, a simple value or null. */
  public Object call(String method, Map<String, ?> params) {
    return Json.GSON.fromJson(remote.call(method, params), Object.class);
  }
}
