package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A record to produce. Each method returns a changed copy. */
public final class NewRecord {
  final byte[] key;
  final byte[] value;
  final List<Header> headers;
  /** The partition; null for the default. */
  final Integer partition;
  /** The timestamp, in ms since 1970; null for the default. */
  final Long timestamp;

  private NewRecord(byte[] key, byte[] value, List<Header> headers, Integer partition, Long timestamp) {
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.partition = partition;
    this.timestamp = timestamp;
  }

  /** Returns a record with this text as its value. */
  public static NewRecord of(String value) {
    return new NewRecord(null, bytes(value), List.of(), null, null);
  }

  /** Returns a record with these bytes as its value. */
  public static NewRecord of(byte[] value) {
    return new NewRecord(null, copy(value), List.of(), null, null);
  }

  /** Returns a record whose value is written as JSON, with Gson. */
  public static NewRecord json(Object value) {
    return of(Json.GSON.toJson(value));
  }

  /** Returns a record without a value. */
  public static NewRecord tombstone() {
    return new NewRecord(null, null, List.of(), null, null);
  }

  /** Sets the key. */
  public NewRecord key(String key) {
    return new NewRecord(bytes(key), value, headers, partition, timestamp);
  }

  /** Sets a binary key. */
  public NewRecord key(byte[] key) {
    return new NewRecord(copy(key), value, headers, partition, timestamp);
  }

  /** Sets a header, whose value may be null. It replaces earlier ones with this name. */
  public NewRecord header(String name, String value) {
    return header(name, bytes(value));
  }

  /** Sets a binary header. */
  public NewRecord header(String name, byte[] value) {
    var changed = new ArrayList<>(headers);
    int first = changed.stream().map(Header::key).toList().indexOf(name);
    changed.removeIf(header -> header.key().equals(name));
    changed.add(first < 0 ? changed.size() : first, new Header(name, copy(value)));
    return new NewRecord(key, this.value, changed, partition, timestamp);
  }

  /** Appends a header, even if the record already has one with this name. */
  public NewRecord addHeader(String name, String value) {
    return addHeader(name, bytes(value));
  }

  /** Appends a binary header. */
  public NewRecord addHeader(String name, byte[] value) {
    var changed = new ArrayList<>(headers);
    changed.add(new Header(name, copy(value)));
    return new NewRecord(key, this.value, changed, partition, timestamp);
  }

  /** Sets the partition. Default: the hash of the key, or 0 without a key. */
  public NewRecord partition(int partition) {
    return new NewRecord(key, value, headers, partition, timestamp);
  }

  /** Sets the timestamp. Default: now. */
  public NewRecord timestamp(Instant time) {
    return new NewRecord(key, value, headers, partition, time.toEpochMilli());
  }

  private static byte[] bytes(String text) {
    return text == null ? null : text.getBytes(UTF_8);
  }

  private static byte[] copy(byte[] bytes) {
    return bytes == null ? null : bytes.clone();
  }
}
