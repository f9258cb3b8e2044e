package holdfast;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Options of {@link Cluster#start(Options)}. Each method returns a changed copy. */
public final class Options {
  final Map<String, Object> fields;

  private Options(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** Returns the options for three empty brokers. */
  public static Options defaults() {
    return new Options(Map.of());
  }

  /** Creates topics: "orders", "orders:3" (3 partitions) or "orders:3:2" (and 2 replicas). */
  public Options topics(String... topics) {
    return with("topics", List.of(topics));
  }

  /** Sets the number of brokers. */
  public Options brokers(int count) {
    return with("brokers", count);
  }

  /** Sets broker configs, using Kafka's names. */
  public Options properties(Map<String, String> properties) {
    return with("properties", Map.copyOf(properties));
  }

  /** Creates the topics, users and records of a seed file. */
  public Options seedFile(Path file) {
    return with("seedFile", file.toString());
  }

  /** Starts with the data of a snapshot file. */
  public Options from(Path file) {
    return with("from", file.toString());
  }

  /** Sets any option of the embedded API, as in {@code with("secure", true)}. */
  public Options with(String name, Object value) {
    return new Options(Json.with(fields, name, value instanceof Path ? value.toString() : value));
  }

  static Options of(HoldfastTest test) {
    var properties = new HashMap<String, String>();
    for (String property : test.properties()) {
      String[] parts = property.split("=", 2);
      if (parts.length < 2) {
        throw new HoldfastException("INVALID_OPTION", "Invalid property: " + property + ". Write NAME=VALUE.");
      }
      properties.put(parts[0].strip(), parts[1].strip());
    }
    return defaults()
        .topics(test.topics())
        .properties(properties)
        .with("brokers", test.brokers() == 0 ? null : test.brokers())
        .with("seedFile", test.seedFile().isEmpty() ? null : test.seedFile())
        .with("from", test.from().isEmpty() ? null : test.from())
        .with("secure", test.secure() ? true : null)
        .with("strict", test.strict())
        .with("console", test.console());
  }
}
