package holdfast.testcontainers;

import holdfast.Cluster;
import holdfast.RegistryPort;
import java.net.URI;
import java.util.List;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.DockerImageName;

/** Replaces the class of this name where it runs a schema registry, with the built-in registry of a running broker. */
public class GenericContainer<S extends GenericContainer<S>> extends StandIn<S> {
  private static final String STORE = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS";

  private Cluster cluster;
  private volatile RegistryPort registry;

  public GenericContainer(String image) {
    this(DockerImageName.parse(image));
  }

  public GenericContainer(DockerImageName image) {
    super(image);
    if (!image.getRepository().contains("schema-registry")) {
      throw new UnsupportedOperationException("Holdfast's GenericContainer replaces only a schema registry, not " + image
          + ". Use KafkaContainer for a broker. For any other image, import the class of Testcontainers,"
          + " and use SchemaRegistryContainer for the registry.");
    }
  }

  @Override
  public synchronized void start() {
    if (registry != null) return;
    Startables.deepStart(getDependencies()).join();
    prepare();
    cluster = findCluster();
    registry = cluster.openRegistry(fixedPort(List.of(ownPort())), getEnvMap());
  }

  private Cluster findCluster() {
    List<String> words = List.of(getEnvMap().getOrDefault(STORE, "").split("[,:/]+"));
    var joined = HoldfastContainer.RUNNING.values().stream()
        .filter(each -> getNetwork() == null || each.getNetwork() == getNetwork())
        .toList();
    var named = joined.stream().filter(each -> each.getNetworkAliases().stream().anyMatch(words::contains)).toList();
    var found = named.isEmpty() ? joined : named;
    if (found.size() == 1) return found.get(0).cluster();
    throw new IllegalStateException("The registry needs one running broker of Holdfast in its network, but there are "
        + found.size() + ". Start that first, as with dependsOn(), and name its alias in " + STORE + ".");
  }

  @Override
  public synchronized void stop() {
    if (registry != null && HoldfastContainer.RUNNING.containsKey(cluster)) registry.close();
    registry = null;
  }

  @Override
  public boolean isRunning() {
    return registry != null;
  }

  @Override
  public Integer getMappedPort(int port) {
    if (port != ownPort()) throw new IllegalArgumentException("Port " + port + " is not mapped. Use " + ownPort() + ".");
    return getFirstMappedPort();
  }

  @Override
  public Integer getFirstMappedPort() {
    RegistryPort running = registry;
    if (running == null) throw new IllegalStateException("The registry is not running. Call start() first.");
    return URI.create(running.url()).getPort();
  }

  private int ownPort() {
    return Integer.parseInt(getEnvMap().getOrDefault("SCHEMA_REGISTRY_LISTENERS", "8081").replaceAll(".*:|/", ""));
  }
}
