package holdfast;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.reflect.TypeToken;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Converts between Java's values and those of the control protocol. */
final class Json {
  static final Gson GSON = ExactIntegers.addTo(JavaTimeAdapters.addTo(new GsonBuilder()))
      .serializeNulls()
      .disableHtmlEscaping()
      .create();

  private Json() {}

  /** Returns a copy of {@code fields} with one more field. */
  static Map<String, Object> with(Map<String, ?> fields, String name, Object value) {
    var copy = new LinkedHashMap<String, Object>(fields);
    copy.put(name, value);
    return copy;
  }

  /** Returns a field as a string, or null if it is missing. */
  static String text(JsonElement object, String name) {
    JsonElement field = object.getAsJsonObject().get(name);
    return field == null || field.isJsonNull() ? null : field.getAsString();
  }

  static Map<String, Object> map(JsonElement object) {
    return GSON.fromJson(object, new TypeToken<Map<String, Object>>() {}.getType());
  }

  static Stream<JsonElement> items(JsonElement array) {
    return IntStream.range(0, array.getAsJsonArray().size()).mapToObj(array.getAsJsonArray()::get);
  }
}
