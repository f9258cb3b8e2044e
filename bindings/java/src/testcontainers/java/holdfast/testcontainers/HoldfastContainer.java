package holdfast.testcontainers;

import com.github.dockerjava.api.model.PortBinding;
import holdfast.Cluster;
import holdfast.Options;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/** One broker behind the interface of a container. It uses neither Docker nor the image. */
public abstract class HoldfastContainer<S extends HoldfastContainer<S>> extends StandIn<S> {
  /** The brokers that a registry can join. */
  static final Map<Cluster, HoldfastContainer<?>> RUNNING = new ConcurrentHashMap<>();
  /** The ports for clients in the containers of Testcontainers. */
  private static final List<Integer> PORTS = List.of(9092, 9093);

  private final int mainPort;
  private final List<Map<String, String>> copiedFiles = new ArrayList<>();
  private volatile Cluster cluster;

  HoldfastContainer(DockerImageName image, int mainPort) {
    super(image);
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
    prepare();
    var ports = new ArrayList<>(List.of(Map.of("container", mainPort, "host", fixedPort(PORTS))));
    var others = new ArrayList<>(getExposedPorts());
    getPortBindings().forEach(each -> others.add(PortBinding.parse(each).getExposedPort().getPort()));
    others.removeAll(PORTS);
    others.forEach(port -> ports.add(Map.of("container", port, "host", fixedPort(List.of(port)))));
    var files = new ArrayList<>(copiedFiles);
    getBinds().forEach(bind -> files.add(Map.of("source", bind.getPath(), "target", bind.getVolume().getPath())));
    var container = Map.of("image", getDockerImageName(), "ports", ports, "files", files);
    cluster = Cluster.start(Options.defaults().brokers(1).with("kafkaConfig", getEnvMap()).with("container", container));
    RUNNING.put(cluster, this);
  }

  /** Returns the protocol of the main listener, which Testcontainers always names PLAINTEXT. */
  String securityProtocol() {
    String protocols = getEnvMap().getOrDefault("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "");
    var entry = Pattern.compile("\\bPLAINTEXT:(\\w+)").matcher(protocols);
    return entry.find() ? entry.group(1) : "PLAINTEXT";
  }

  @Override
  public synchronized void stop() {
    if (cluster == null) return;
    RUNNING.remove(cluster);
    cluster.close();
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
  public boolean isRunning() {
    return cluster != null;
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

  /** Adds a name by which a registry can refer to this broker. Real containers cannot reach it. */
  public S withListener(String listener) {
    return withNetworkAliases(listener.split(":")[0]);
  }

  public S withListener(Supplier<String> listener) {
    return withListener(listener.get());
  }

  public S withListener(String listener, Supplier<String> advertised) {
    throw needsContainer("withListener()");
  }
}
