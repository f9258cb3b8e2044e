package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/** The control protocol's streams: lines, each of which may have bytes attached. */
final class Frames {
  /** The line that precedes attached bytes. */
  private static final Pattern ANNOUNCEMENT = Pattern.compile("#\\d{1,10}");

  private Frames() {}

  /** Writes a line. {@code attached} may be null. */
  static void write(OutputStream output, String line, byte[] attached) throws IOException {
    if (attached != null) {
      output.write(("#" + attached.length + "\n").getBytes(UTF_8));
      output.write(attached);
    }
    output.write((line + "\n").getBytes(UTF_8));
    output.flush();
  }

  /** Passes each line to {@code consumer}, with its attached bytes or null, until the input ends. */
  static void read(InputStream input, BiConsumer<String, byte[]> consumer) throws IOException {
    byte[] attached = null;
    for (String line = readLine(input); line != null; line = readLine(input)) {
      if (ANNOUNCEMENT.matcher(line).matches()) {
        attached = new byte[Integer.parseInt(line.substring(1))];
        input.readNBytes(attached, 0, attached.length);
      } else {
        consumer.accept(line, attached);
        attached = null;
      }
    }
  }

  private static String readLine(InputStream input) throws IOException {
    var line = new ByteArrayOutputStream();
    int next = input.read();
    for (; next >= 0 && next != '\n'; next = input.read()) line.write(next);
    return next < 0 && line.size() == 0 ? null : line.toString(UTF_8);
  }
}
