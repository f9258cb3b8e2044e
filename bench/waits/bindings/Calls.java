import holdfast.Cluster;
import holdfast.NewRecord;
import holdfast.Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Makes the calls that ../wait-for.ts measures. */
final class Calls {
  private Calls() {}

  static void main() throws IOException {
    List<String> values = Files.readAllLines(Path.of("values"));
    try (var cluster = Cluster.start(Options.defaults().brokers(1).topics("t"))) {
      IO.readln("start\n");
      // This encodes the strings, which the other languages do in `produce`.
      var records = IntStream.range(0, values.size()).mapToObj(at -> NewRecord.of(values.get(at)).key("k" + at));
      cluster.produce("t", records.toList(), Map.of());
      IO.readln("produce\n");
      cluster.waitForRecord("t", record -> record.text().equals(values.getLast()), Duration.ofMinutes(10));
      IO.readln("waitFor\n");
      cluster.records("t");
      IO.readln("records\n");
    }
  }
}
