package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;

/** Reads the packed records of the control protocol. */
final class PackedRecords {
  private PackedRecords() {}

  static List<TopicRecord> unpack(JsonElement packed) {
    var data = ByteBuffer.wrap(Base64.getDecoder().decode(packed.getAsString()));
    var records = new ArrayList<TopicRecord>();
    while (data.hasRemaining()) records.add(readRecord(data));
    return Collections.unmodifiableList(records);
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
