package holdfast.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.PortBinding;
import holdfast.Cluster;
import holdfast.Options;
import java.util.List;
import java.util.function.Supplier;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/** One broker behind the interface of a container. It uses neither Docker nor the image. */
public abstract class HoldfastContainer<S extends HoldfastContainer<S>> extends GenericContainer<S> {
  /** The ports for clients in the containers of Testcontainers. */
  private static final List<Integer> PORTS = List.of(9092, 9093);

  private final String imageName;
  private volatile Cluster cluster;

  HoldfastContainer(DockerImageName image) {
    super(image);
    imageName = image.asCanonicalNameString();
    setExposedPorts(PORTS);
    addEnv("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", "1");
  }

  /** Returns the running cluster. */
  public Cluster cluster() {
    Cluster running = cluster;
    if (running == null) throw new IllegalStateException("The broker is not running. Call start() first.");
    return running;
  }

  public String getBootstrapServers() {
    return cluster().bootstrapServers();
  }

  @Override
  public synchronized void start() {
    if (cluster != null) return;
    Startables.deepStart(getDependencies()).join();
    configure();
    List<Integer> fixedPort = getPortBindings().stream()
        .map(PortBinding::parse)
        .filter(each -> PORTS.contains(each.getExposedPort().getPort()) && each.getBinding().getHostPortSpec() != null)
        .map(each -> Integer.valueOf(each.getBinding().getHostPortSpec()))
        .limit(1)
        .toList();
    cluster = Cluster.start(
        Options.defaults().brokers(1).with("kafkaConfig", getEnvMap()).with("ports", fixedPort.isEmpty() ? null : fixedPort));
  }

  @Override
  public synchronized void stop() {
    if (cluster != null) cluster.close();
    cluster = null;
  }

  @Override
  public Integer getMappedPort(int port) {
    if (!PORTS.contains(port)) throw new IllegalArgumentException("Port " + port + " is not mapped. Use one of " + PORTS + ".");
    return Integer.valueOf(cluster().bootstrapServers().split(":")[1]);
  }

  @Override
  public String getHost() {
    return "localhost";
  }

  @Override
  public boolean isRunning() {
    return cluster != null;
  }

  @Override
  public boolean isCreated() {
    return isRunning();
  }

  @Override
  public boolean isHealthy() {
    return isRunning();
  }

  @Override
  public String getDockerImageName() {
    return imageName;
  }

  @Override
  public String toString() {
    return "Holdfast in place of " + imageName;
  }

  @Override
  public DockerClient getDockerClient() {
    throw needsContainer("Running commands, reading logs or calling Docker");
  }

  @Override
  public String getContainerId() {
    throw needsContainer("Copying files or using the container's id");
  }

  @Override
  public InspectContainerResponse getContainerInfo() {
    throw needsContainer("Inspecting the container");
  }

  @Override
  public S withNetwork(Network network) {
    throw needsContainer("withNetwork()");
  }

  @Override
  public S withCopyFileToContainer(MountableFile file, String path) {
    throw needsContainer("withCopyFileToContainer()");
  }

  @Override
  public S withCopyToContainer(Transferable content, String path) {
    throw needsContainer("withCopyToContainer()");
  }

  public S withListener(String listener) {
    throw needsContainer("withListener()");
  }

  public S withListener(Supplier<String> listener) {
    throw needsContainer("withListener()");
  }

  public S withListener(String listener, Supplier<String> advertised) {
    throw needsContainer("withListener()");
  }

  private static UnsupportedOperationException needsContainer(String action) {
    return new UnsupportedOperationException(action + " needs a container, but Holdfast runs without one. Use cluster()"
        + " for topics, faults and the schema registry, or run Holdfast's image with the class of Testcontainers.");
  }
}
