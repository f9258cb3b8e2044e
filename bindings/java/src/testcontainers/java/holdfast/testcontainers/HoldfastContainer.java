package holdfast.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.PortBinding;
import holdfast.Cluster;
import holdfast.Options;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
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
  private final int mainPort;
  private final List<Map<String, String>> copiedFiles = new ArrayList<>();
  private volatile Cluster cluster;

  HoldfastContainer(DockerImageName image, int mainPort) {
    super(image);
    imageName = image.asCanonicalNameString();
    this.mainPort = mainPort;
    setExposedPorts(PORTS);
    addEnv("KAFKA_LISTENERS", "PLAINTEXT://:" + mainPort);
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
    var ports = new ArrayList<>(List.of(Map.of("container", mainPort, "host", fixedPort(PORTS))));
    var others = new ArrayList<>(getExposedPorts());
    getPortBindings().forEach(each -> others.add(PortBinding.parse(each).getExposedPort().getPort()));
    others.removeAll(PORTS);
    others.forEach(port -> ports.add(Map.of("container", port, "host", fixedPort(List.of(port)))));
    var files = new ArrayList<>(copiedFiles);
    getBinds().forEach(bind -> files.add(Map.of("source", bind.getPath(), "target", bind.getVolume().getPath())));
    var container = Map.of("image", getDockerImageName(), "ports", ports, "files", files);
    cluster = Cluster.start(Options.defaults().brokers(1).with("kafkaConfig", getEnvMap()).with("container", container));
  }

  /** Returns the protocol of the main listener, which Testcontainers always names PLAINTEXT. */
  String securityProtocol() {
    String protocols = getEnvMap().getOrDefault("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "");
    var entry = Pattern.compile("\\bPLAINTEXT:(\\w+)").matcher(protocols);
    return entry.find() ? entry.group(1) : "PLAINTEXT";
  }

  @Override
  public synchronized void stop() {
    if (cluster != null) cluster.close();
    cluster = null;
  }

  @Override
  public Integer getMappedPort(int port) {
    Map<Integer, Integer> ports = cluster().mappedPorts();
    PORTS.forEach(each -> ports.put(each, Integer.valueOf(cluster().bootstrapServers().split(":")[1])));
    if (ports.containsKey(port)) return ports.get(port);
    throw new IllegalArgumentException("Port " + port + " is not mapped. Use one of " + ports.keySet() + ".");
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
    Path source = Path.of(file.getResolvedPath());
    boolean isIntoFolder = path.endsWith("/") && source.toFile().isFile();
    copiedFiles.add(Map.of("source", source.toString(), "target", isIntoFolder ? path + source.getFileName() : path));
    return self();
  }

  @Override
  public S withCopyToContainer(Transferable content, String path) {
    if (content instanceof MountableFile file) return withCopyFileToContainer(file, path);
    copiedFiles.add(Map.of("base64", Base64.getEncoder().encodeToString(content.getBytes()), "target", path));
    return self();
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

  /** Returns the host's port that is bound to one of the container's, or 0 if there is none. */
  int fixedPort(List<Integer> ports) {
    return getPortBindings().stream()
        .map(PortBinding::parse)
        .filter(each -> ports.contains(each.getExposedPort().getPort()) && each.getBinding().getHostPortSpec() != null)
        .map(each -> Integer.valueOf(each.getBinding().getHostPortSpec()))
        .findFirst()
        .orElse(0);
  }

  private static UnsupportedOperationException needsContainer(String action) {
    return new UnsupportedOperationException(action + " needs a container, but Holdfast runs without one. Use cluster()"
        + " for topics, faults and the schema registry, or run Holdfast's image with the class of Testcontainers.");
  }
}
