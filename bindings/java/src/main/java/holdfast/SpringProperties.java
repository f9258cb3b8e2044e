package holdfast;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;

/** Overrides each property of Spring Boot and Spring Cloud Stream that could send a client to another cluster. */
final class SpringProperties {
  private static final String SOURCE = "holdfast";
  private static final List<String> ADDRESSES = List.of(
      "spring.kafka.bootstrap-servers",
      "spring.kafka.producer.bootstrap-servers",
      "spring.kafka.consumer.bootstrap-servers",
      "spring.kafka.streams.bootstrap-servers",
      "spring.cloud.stream.kafka.binder.brokers",
      "spring.cloud.stream.kafka.streams.binder.brokers",
      "spring.embedded.kafka.brokers");

  private final Map<String, Object> overrides = new HashMap<>();
  private final String servers;
  private final Object protocol;

  SpringProperties(Cluster cluster) {
    Map<String, Object> client = cluster.clientProperties();
    servers = String.valueOf(client.remove("bootstrap.servers"));
    protocol = client.getOrDefault("security.protocol", "PLAINTEXT");
    ADDRESSES.forEach(name -> overrides.put(name, servers));
    client.forEach((name, value) -> overrides.put("spring.kafka.properties." + name, value));
  }

  /** Puts the overrides in front of all sources. A further call covers the sources that were added since. */
  void applyTo(MutablePropertySources sources) {
    sources.remove(SOURCE);
    sources.stream()
        .flatMap(source -> source instanceof EnumerablePropertySource<?> listed
            ? Stream.of(listed.getPropertyNames()) : Stream.empty())
        .map(name -> name.contains(".") ? name : propertyOfVariable(name))
        .forEach(this::override);
    sources.addFirst(new MapPropertySource(SOURCE, Map.copyOf(overrides)));
  }

  /** Clients, bindings and binders have maps with keys of any name, so a fixed list cannot cover them. */
  private void override(String name) {
    String letters = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
    if (!letters.matches("spring(kafka|cloudstream.*kafka|cloudstreambinders.*inherit).*")) return;
    if (letters.endsWith("bootstrapservers") || letters.endsWith("binderbrokers")) {
      boolean isListItem = name.matches(".*\\d]?");
      overrides.put(name, isListItem ? servers.split(",")[0] : servers);
    } else if (letters.endsWith("securityprotocol")) {
      overrides.put(name, protocol);
    } else if (letters.endsWith("inheritenvironment")) {
      // A binder that inherits nothing would connect to localhost:9092.
      overrides.put(name.replaceFirst("(?i)inherit.?environment$", "environment." + ADDRESSES.get(0)), servers);
    }
  }

  private static String propertyOfVariable(String variable) {
    return variable.toLowerCase(Locale.ROOT).replace('_', '.');
  }
}
