package holdfast.quarkus;

import holdfast.Cluster;
import holdfast.Options;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.microprofile.config.Config;
import org.eclipse.microprofile.config.ConfigProvider;

/**
 * Replaces Quarkus's Dev Services for Kafka with one broker, which has their port and topics. The resource's arguments
 * are broker configs. Fields of the type {@link Cluster} in a test get the cluster.
 */
public class HoldfastResource implements QuarkusTestResourceLifecycleManager {
  private static final String PORT = "quarkus.kafka.devservices.port";
  private static final String IMAGE = "quarkus.kafka.devservices.image-name";
  private static final String TOPICS = "quarkus.kafka.devservices.topic-partitions.";

  private final Map<String, String> brokerConfig = new HashMap<>(Map.of("broker.id", "0"));
  private Cluster cluster;

  @Override
  public void init(Map<String, String> arguments) {
    brokerConfig.putAll(arguments);
  }

  @Override
  public Map<String, String> start() {
    Config config = ConfigProvider.getConfig();
    int port = config.getOptionalValue(PORT, Integer.class).orElse(0);
    Options options =
        Options.defaults().brokers(1).with("kafkaConfig", brokerConfig).with("ports", port == 0 ? null : List.of(port));
    for (String name : config.getPropertyNames()) {
      if (!name.startsWith(TOPICS)) continue;
      options = options.topics(name.substring(TOPICS.length()).replace("\"", "") + ":" + config.getValue(name, String.class));
    }
    String image = config.getOptionalValue(IMAGE, String.class).orElse("");
    cluster = Cluster.start(options.with("container", Map.of("image", image)));
    return Map.of("kafka.bootstrap.servers", cluster.bootstrapServers(), "holdfast.registry-url", cluster.registryUrl());
  }

  @Override
  public void inject(TestInjector injector) {
    injector.injectIntoFields(cluster, field -> field.getType() == Cluster.class);
  }

  @Override
  public void stop() {
    if (cluster != null) cluster.close();
  }
}
