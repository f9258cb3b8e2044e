package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A record read from a topic. Its key, its value and the values of its headers may be null. The
 * decoded key and value are JSON text, or null without a schema in the registry.
 */
public record TopicRecord(
    String topic, int partition, long offset, Instant timestamp, byte[] key, byte[] value, Map<String, byte[]> headers,
    String decodedKey, String decodedValue) {

  /** Returns the value as a string, or null for a tombstone. */
  public String text() {
    return value == null ? null : new String(value, UTF_8);
  }

  /** Returns the key as a string, or null if there is none. */
  public String keyText() {
    return key == null ? null : new String(key, UTF_8);
  }

  /** Returns the value, decoded with its schema if it has one, and parsed with Gson. */
  public <T> T json(Class<T> type) {
    return Json.GSON.fromJson(decodedValue != null ? decodedValue : text(), type);
  }

  static TopicRecord decode(JsonElement record) {
    JsonObject fields = record.getAsJsonObject();
    var headers = new LinkedHashMap<String, byte[]>();
    for (var header : fields.getAsJsonObject("headers").entrySet()) {
      headers.put(header.getKey(), Json.decode(header.getValue()));
    }
    return new TopicRecord(
        fields.get("topic").getAsString(),
        fields.get("partition").getAsInt(),
        fields.get("offset").getAsLong(),
        Instant.ofEpochMilli(fields.get("timestamp").getAsLong()),
        Json.decode(fields.get("key")),
        Json.decode(fields.get("value")),
        Collections.unmodifiableMap(headers),
        Json.text(fields, "decodedKey"),
        Json.text(fields, "decodedValue"));
  }
}
