package holdfast;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonSyntaxException;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Keeps Gson from rounding an integer, which it does by reading a double if the text is not a plain long. */
final class ExactIntegers extends TypeAdapter<Long> {
  private ExactIntegers() {}

  static GsonBuilder addTo(GsonBuilder builder) {
    TypeAdapter<Long> longs = new ExactIntegers().nullSafe();
    return builder
        .registerTypeAdapter(long.class, longs)
        .registerTypeAdapter(Long.class, longs)
        .setObjectToNumberStrategy(ExactIntegers::readUntyped);
  }

  /** Returns a Long, a BigInteger for a larger integer, or else a Double. */
  private static Number readUntyped(JsonReader in) throws IOException {
    String text = in.nextString();
    if (!text.matches("-?\\d+")) return Double.valueOf(text);
    var integer = new BigInteger(text);
    return integer.bitLength() < Long.SIZE ? Long.valueOf(text) : integer;
  }

  @Override
  public Long read(JsonReader in) throws IOException {
    String text = in.nextString();
    try {
      return new BigDecimal(text).longValueExact();
    } catch (ArithmeticException | NumberFormatException error) {
      throw new JsonSyntaxException(
          in.getPreviousPath() + " is " + text + ", but must be an integer that fits into a long.", error);
    }
  }

  @Override
  public void write(JsonWriter out, Long value) throws IOException {
    out.value(value);
  }
}
