package holdfast;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A running cluster, which stops when it is closed or this JVM ends. It is thread-safe. */
public final class Cluster extends Client implements AutoCloseable {
  private static final int PROTOCOL = 1;

  private Cluster(Remote remote) {
    super(remote);
  }

  /** Starts a cluster. Tests with {@link HoldfastTest} get one as a parameter instead. */
  public static Cluster start(Options options) {
    var process = new ControlProcess(Installation.controlCommand());
    try {
      JsonElement started = process.call("start", options.with("protocol", PROTOCOL).fields);
      started.getAsJsonObject().getAsJsonArray("warnings").forEach(warning -> warn(warning.getAsString()));
      return new Cluster(new Remote(process, started));
    } catch (RuntimeException error) {
      process.close();
      throw error;
    }
  }

  static void warn(String text) {
    System.getLogger("holdfast").log(System.Logger.Level.WARNING, text);
  }

  /** Returns the brokers' addresses, separated by commas. */
  public String bootstrapServers() {
    return remote.text("bootstrapServers");
  }

  /** Returns the address of the built-in schema registry. */
  public String registryUrl() {
    return remote.text("registryUrl");
  }

  /** Returns the first broker's ports, by the ports that the listeners in the option "kafkaConfig" name. */
  public Map<Integer, Integer> mappedPorts() {
    var ports = new TreeMap<Integer, Integer>();
    if (remote.fields().getAsJsonObject().get("mappedPorts") instanceof JsonObject mapped) {
      mapped.entrySet().forEach(each -> ports.put(Integer.valueOf(each.getKey()), each.getValue().getAsInt()));
    }
    return ports;
  }

  /** Returns the port on localhost for a port in the container of a broker or registry of {@link Options#compose}. */
  public int servicePort(String service, int port) {
    return remote.call("servicePort", Map.of("service", service, "port", port)).getAsInt();
  }

  /** Creates a user for SCRAM in a cluster with logins, or changes the user's password. */
  public void createUser(String name, String password) {
    remote.call("createUser", Map.of("name", name, "password", password));
  }

  /** Serves the schema registry on a further port (0 for any), in place of a container with these variables. */
  public RegistryPort openRegistry(int port, Map<String, String> variables) {
    Remote opened = remote.open("openRegistry", Map.of("port", port, "variables", variables));
    Json.items(opened.fields().getAsJsonObject().get("warnings")).forEach(warning -> warn(warning.getAsString()));
    return new RegistryPort(opened);
  }

  /** Returns the cluster's id. */
  public String clusterId() {
    return remote.text("clusterId");
  }

  /** Returns the number that decides which brokers lead and coordinate, if the cluster has one. */
  public OptionalInt placement() {
    String number = remote.text("placement");
    return number == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(number));
  }

  /** Returns the address of the web console, or null without the option "console". */
  public String consoleUrl() {
    return remote.text("consoleUrl");
  }

  /** Returns new properties for Kafka's clients: the addresses, and the admin's login if the cluster is secured. */
  public Map<String, Object> clientProperties() {
    boolean isSecured = remote.fields().getAsJsonObject().has("clientSettings");
    return isSecured ? login("admin") : Json.with(Map.of(), "bootstrap.servers", bootstrapServers());
  }

  /** Returns the client properties for a user of a secured cluster. */
  public Map<String, Object> login(String user) {
    return login(user, null);
  }

  /** Returns client properties that fail with a problem such as "wrong-password". */
  public Map<String, Object> login(String user, String problem) {
    return Issuer.clientProperties(remote, Json.with(Map.of("user", user), "problem", problem));
  }

  /** Returns the token issuer. Its methods fail unless the cluster has OAuth. */
  public Issuer issuer() {
    return new Issuer(remote);
  }

  /** Adds an ACL entry, such as {@code Map.of("user", "alice", "operation", "read", "topic", "orders")}. */
  public void createAcl(Map<String, ?> acl) {
    remote.call("createAcl", acl);
  }

  /** Deletes the ACL entry with exactly these fields. */
  public void deleteAcl(Map<String, ?> acl) {
    remote.call("deleteAcl", acl);
  }

  /** Returns a new namespace with a unique prefix. */
  public Namespace namespace() {
    return new Namespace(remote.open("namespace", Map.of()));
  }

  /** Returns a broker. By default, ids start at 1. */
  public Broker broker(int id) {
    return new Broker(remote.open("broker", Map.of("id", id)));
  }

  /** Returns the leader of partition 0. */
  public Broker leader(String topic) {
    return leader(topic, 0);
  }

  /** Returns the leader of a partition, waiting until there is one. */
  public Broker leader(String topic, int partition) {
    return new Broker(remote.open("leader", Map.of("topic", topic, "partition", partition)));
  }

  /** Returns the coordinator of a group, waiting until there is one. The group need not exist yet. */
  public Broker groupCoordinator(String group) {
    return new Broker(remote.open("coordinator", Coordinators.ofGroup(group).fields));
  }

  /** Like {@link #groupCoordinator}, for a transactional id. */
  public Broker transactionCoordinator(String transactionalId) {
    return new Broker(remote.open("coordinator", Coordinators.ofTransaction(transactionalId).fields));
  }

  /**
   * Kills the leader of a partition and these coordinators, and returns the killed broker. If they are different
   * brokers, first makes one broker all of them.
   */
  public Broker killLeaderWith(String topic, int partition, Coordinators killed) {
    return killLeader(topic, partition, Json.with(killed.fields, "coordinator", "kill"));
  }

  /**
   * Kills the leader of a partition but not these coordinators, and returns the killed broker. If the leader is one of
   * them, first makes another broker the leader.
   */
  public Broker killLeaderWithout(String topic, int partition, Coordinators spared) {
    return killLeader(topic, partition, Json.with(spared.fields, "coordinator", "spare"));
  }

  private Broker killLeader(String topic, int partition, Map<String, Object> options) {
    return new Broker(remote.open("killLeader", Json.with(Json.with(options, "topic", topic), "partition", partition)));
  }

  /** Responds to requests with one of Kafka's errors, such as "NOT_ENOUGH_REPLICAS". */
  public Fault fail(Requests requests, String error) {
    return fault("error", Json.with(requests.fields, "error", error));
  }

  /** Delays the processing of requests. */
  public Fault delay(Requests requests, Duration delay) {
    return fault("delay", Json.with(requests.fields, "ms", delay.toMillis()));
  }

  /** Closes the client's connection instead of processing a request. */
  public Fault disconnect(Requests requests) {
    return fault("reset", requests.fields);
  }

  /** Partitions the network between two groups of brokers. */
  public Fault partition(List<Integer> a, List<Integer> b) {
    return fault("partition", Map.of("a", a, "b", b));
  }

  /** Injects any fault of the embedded API. */
  public Fault fault(String type, Map<String, ?> spec) {
    return new Fault(remote.open("fault", Json.with(spec, "type", type)));
  }

  /** Kills these brokers (default: all), and discards the data that they have not synced. */
  public List<Map<String, Object>> powerLoss(int... brokers) {
    JsonElement losses = remote.call("powerLoss", brokers.length == 0 ? Map.of() : Map.of("brokers", brokers));
    return Json.items(losses).map(Json::map).toList();
  }

  /** Makes the brokers keep these requests of clients, until the test decides about each. */
  public Hold hold(Requests requests) {
    return new Hold(remote.open("hold", requests.fields));
  }

  /** Expires the session of the member with this member id, instance id or client id. Returns its member id. */
  public String expireMember(String group, String member) {
    return remote.call("expireMember", Json.with(Map.of("group", group), "member", member)).getAsString();
  }

  /** Starts a rebalance. With the consumer protocol, the members get a new epoch and keep their partitions. */
  public void rebalance(String group) {
    remote.call("rebalance", Map.of("group", group));
  }

  /** Ends all faults and holds, starts the brokers that are down, and waits until all replicas are in sync. */
  public void healAll() {
    remote.call("healAll");
  }

  /** Returns the time on the brokers' clocks. */
  public Instant now() {
    return Instant.ofEpochMilli(remote.call("now").getAsLong());
  }

  /** Skips time, and waits for the work that became due. Group members keep their sessions. */
  public void advance(Duration time) {
    remote.call("advance", Map.of("seconds", time.toMillis() / 1000.0));
  }

  /** Like {@link #advance}, but the sessions of all group members expire first. */
  public void advanceSilently(Duration time) {
    remote.call("advance", Map.of("seconds", time.toMillis() / 1000.0, "clients", "silent"));
  }

  /** Takes a snapshot without stopping the cluster. */
  public Snapshot snapshot() {
    return new Snapshot(remote.open("snapshot", Map.of()));
  }

  /** Resets the cluster to one of its snapshots. */
  public void restore(Snapshot snapshot) {
    if (snapshot.remote.process() != remote.process()) {
      throw new IllegalArgumentException("The snapshot belongs to another cluster. Save it, and restore its file.");
    }
    remote.call("restore", Map.of("snapshot", Map.of("handle", snapshot.remote.text("handle"))));
  }

  /** Resets the cluster to a snapshot file. */
  public void restore(Path file) {
    remote.call("restore", Map.of("snapshot", file.toString()));
  }

  /** Returns an endless stream of the brokers' events from now on, which waits up to 15 s for each. */
  public Stream<Map<String, Object>> events() {
    Remote reader = remote.open("events", Map.of());
    return Stream.generate(() -> Json.map(reader.call("next"))).takeWhile(event -> event != null);
  }

  /** Stops the cluster. Further calls do nothing. */
  @Override
  public void close() {
    remote.process().close();
  }
}
