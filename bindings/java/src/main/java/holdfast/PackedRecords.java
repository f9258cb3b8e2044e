package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Reads and writes the packed records of the control protocol. */
final class PackedRecords {
  /** Size of a record's numbers and five lengths. */
  private static final int EMPTY_RECORD_BYTES = 44;
  /** The partition or timestamp with which a new record gets the default. */
  private static final int DEFAULT = -1;

  private PackedRecords() {}

  static byte[] pack(List<NewRecord> records) {
    int size = 0;
    for (NewRecord record : records) size = Math.addExact(size, sizeOf(record));
    var data = ByteBuffer.allocate(size);
    int index = 0;
    for (NewRecord record : records) writeRecord(data, record, index++);
    return data.array();
  }

  /** Reads the result of {@code produce}. */
  static List<Position> positions(byte[] packed) {
    var data = ByteBuffer.wrap(packed);
    var positions = new ArrayList<Position>();
    while (data.hasRemaining()) positions.add(new Position(data.getInt(), data.getLong()));
    return Collections.unmodifiableList(positions);
  }

  static List<TopicRecord> unpack(byte[] packed) {
    var data = ByteBuffer.wrap(packed);
    var records = new ArrayList<TopicRecord>();
    while (data.hasRemaining()) records.add(readRecord(data));
    return Collections.unmodifiableList(records);
  }

  private static int sizeOf(NewRecord record) {
    int size = EMPTY_RECORD_BYTES + length(record.key) + length(record.value);
    for (Header header : record.headers) {
      size += 2 * Integer.BYTES + header.key().getBytes(UTF_8).length + length(header.value());
    }
    return size;
  }

  private static int length(byte[] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  private static void writeRecord(ByteBuffer data, NewRecord record, int index) {
    data.putInt((int) orDefault(record.partition, index, "partition", "a partition number")).putLong(0);
    data.putLong(orDefault(record.timestamp, index, "timestamp", "a time in ms since 1970"));
    data.putInt(record.headers.size());
    writeFields(data, null, record.key, record.value, null, null);
    for (Header header : record.headers) writeFields(data, header.key().getBytes(UTF_8), header.value());
  }

  private static long orDefault(Number given, int index, String name, String allowed) {
    if (given == null) return DEFAULT;
    if (given.longValue() >= 0) return given.longValue();
    throw new HoldfastException(
        "INVALID_ARGUMENT", "`records[%s].%s` is %s, but must be %s.".formatted(index, name, given, allowed));
  }

  private static void writeFields(ByteBuffer data, byte[]... fields) {
    for (byte[] field : fields) {
      if (field == null) data.putInt(-1);
      else data.putInt(field.length).put(field);
    }
  }

  private static TopicRecord readRecord(ByteBuffer data) {
    int partition = data.getInt();
    long offset = data.getLong();
    Instant timestamp = Instant.ofEpochMilli(data.getLong());
    var headers = new Header[data.getInt()];
    String topic = readText(data);
    byte[] key = readBytes(data);
    byte[] value = readBytes(data);
    String decodedKey = readText(data);
    String decodedValue = readText(data);
    for (int at = 0; at < headers.length; at++) headers[at] = new Header(readText(data), readBytes(data));
    return new TopicRecord(
        topic, partition, offset, timestamp, key, value, new HeaderMap(List.of(headers)), decodedKey, decodedValue);
  }

  private static String readText(ByteBuffer data) {
    byte[] bytes = readBytes(data);
    return bytes == null ? null : new String(bytes, UTF_8);
  }

  private static byte[] readBytes(ByteBuffer data) {
    int length = data.getInt();
    if (length < 0) return null;
    var bytes = new byte[length];
    data.get(bytes);
    return bytes;
  }
}
