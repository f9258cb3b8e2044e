package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A record read from a topic. Its key, its value and the values of its headers may be null. The
 * decoded key and value are JSON text, or null without a schema in the registry. {@code headers}
 * has the last value of each header.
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

  /** Returns all headers in their order, including repeated ones. */
  public List<Header> headerList() {
    if (headers instanceof HeaderMap map) return map.list;
    return headers.entrySet().stream().map(header -> new Header(header.getKey(), header.getValue())).toList();
  }

  /** Returns the value, decoded with its schema if it has one, and parsed with Gson. */
  public <T> T json(Class<T> type) {
    return Json.GSON.fromJson(decodedValue != null ? decodedValue : text(), type);
  }

  /** Compares the contents of keys, values and headers. */
  @Override
  public boolean equals(Object other) {
    return other instanceof TopicRecord record && contents().equals(record.contents());
  }

  @Override
  public int hashCode() {
    return contents().hashCode();
  }

  /** Shows bytes as text if they are printable UTF-8, and otherwise in hexadecimal. */
  @Override
  public String toString() {
    return "TopicRecord[%s-%s@%s, timestamp=%s, key=%s, value=%s, headers=%s]".formatted(
        topic, partition, offset, timestamp, decodedKey != null ? decodedKey : show(key),
        decodedValue != null ? decodedValue : show(value), shownHeaderList());
  }

  private List<Object> contents() {
    return Arrays.asList(
        topic, partition, offset, timestamp, show(key), show(value), shownHeaders(), decodedKey, decodedValue);
  }

  private String shownHeaderList() {
    return headerList().stream().map(Header::toString).collect(Collectors.joining(", ", "{", "}"));
  }

  private Map<String, String> shownHeaders() {
    var shown = new LinkedHashMap<String, String>();
    headers.forEach((name, bytes) -> shown.put(name, show(bytes)));
    return shown;
  }

  /** Returns a different string for all different bytes. */
  static String show(byte[] bytes) {
    if (bytes == null) return "null";
    String text = new String(bytes, UTF_8);
    boolean isPrintable = text.chars().noneMatch(each -> each == 0xfffd || Character.isISOControl(each));
    return isPrintable ? '"' + text + '"' : "0x" + HexFormat.of().formatHex(bytes);
  }
}
