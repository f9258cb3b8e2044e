package holdfast.spring;

import holdfast.Cluster;
import holdfast.HoldfastException;
import holdfast.Options;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.AppInfoParser;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Starts the cluster of an {@link EmbeddedKafka}. Spring finds this class through spring.factories. */
final class EmbeddedKafkaSupport implements ContextCustomizerFactory {
  private static final String BROKERS = "spring.embedded.kafka.brokers";
  private static final String JAAS_FILE = "java.security.auth.login.config";
  private static final String ORIGINAL = "org.springframework.kafka.test.context.EmbeddedKafka";
  private static final Pattern CLIENT_PORT = Pattern.compile("\\b(?!CONTROLLER)\\w+://[^,]*:(\\d+)");

  @Override
  public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> configs) {
    EmbeddedKafka kafka = TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedKafka.class);
    return kafka == null ? null : new Customizer(kafka);
  }

  private record Customizer(EmbeddedKafka kafka) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration config) {
      start(kafka, context.getEnvironment()::resolvePlaceholders).addTo(context);
    }
  }

  /** Starts the cluster, and sets the system properties. {@code resolve} replaces placeholders. */
  static ClusterBeans start(EmbeddedKafka kafka, UnaryOperator<String> resolve) {
    Properties config = config(kafka, resolve);
    List<String> topics = Stream.of(kafka.topics()).map(resolve).distinct().toList();
    Options options = Options.defaults()
        .brokers(kafka.count())
        .with("kafkaConfig", config)
        .with("container", Map.of("image", "kafka:" + kafkaVersion()))
        .topics(topics.stream().map(name -> name + ":" + kafka.partitions() + ":" + kafka.count()).toArray(String[]::new));
    Cluster cluster = startOnPorts(options, kafka, config.getProperty("listeners", ""));
    Stream.of(BROKERS, kafka.bootstrapServersProperty(), System.getProperty(BROKERS + ".property", ""))
        .filter(name -> !name.isBlank())
        .forEach(name -> System.setProperty(name, cluster.bootstrapServers()));
    return new ClusterBeans(cluster, topics, kafka.partitions());
  }

  private static Cluster startOnPorts(Options options, EmbeddedKafka kafka, String listeners) {
    var listener = CLIENT_PORT.matcher(listeners);
    int[] ports = kafka.count() == 1 && listener.find() ? new int[] {Integer.parseInt(listener.group(1))} : kafka.ports();
    if (IntStream.of(ports).allMatch(port -> port == 0)) return Cluster.start(options);
    try {
      return Cluster.start(options.with("ports", ports));
    } catch (HoldfastException error) {
      // Spring's KRaft broker ignores ports, so several cached contexts of a passing suite may name the same one.
      boolean isKraft = kafka.kraft() || isKraftByDefault();
      if (isKraft && error.code().equals("PORT_TAKEN")) return Cluster.start(options);
      throw error;
    }
  }

  private static boolean isKraftByDefault() {
    if (!ClassUtils.isPresent("kafka.server.KafkaServer", null) || !ClassUtils.isPresent(ORIGINAL, null)) return true;
    var kraft = ClassUtils.getMethodIfAvailable(ClassUtils.resolveClassName(ORIGINAL, null), "kraft");
    return kraft != null && Boolean.TRUE.equals(kraft.getDefaultValue());
  }

  /** Spring's broker has the version of the client library. */
  private static String kafkaVersion() {
    return ClassUtils.isPresent("org.apache.kafka.common.utils.AppInfoParser", null) ? AppInfoParser.getVersion() : "latest";
  }

  private static Properties config(EmbeddedKafka kafka, UnaryOperator<String> resolve) {
    var config = new Properties();
    config.setProperty("broker.id", "0");
    config.setProperty("num.partitions", String.valueOf(kafka.partitions()));
    // Spring's broker runs in this JVM, and so uses its JAAS file.
    if (System.getProperty(JAAS_FILE) != null) {
      config.setProperty("KAFKA_OPTS", "-D" + JAAS_FILE + "=\"" + System.getProperty(JAAS_FILE) + "\"");
    }
    String location = resolve.apply(kafka.brokerPropertiesLocation());
    try {
      if (!location.isBlank()) {
        try (InputStream file = new DefaultResourceLoader().getResource(location).getInputStream()) {
          config.load(file);
        }
        config.replaceAll((name, value) -> resolve.apply((String) value));
      }
      for (String line : kafka.brokerProperties()) config.load(new StringReader(resolve.apply(line)));
    } catch (IOException error) {
      throw new UncheckedIOException("brokerPropertiesLocation is \"" + location + "\", which cannot be read.", error);
    }
    return config;
  }
}
