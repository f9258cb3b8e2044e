package holdfast;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.test.JaasUtils;

/** Turns the configuration that a test gave to Kafka into Holdfast's properties. */
final class NodeProperties {
  static final String HTTP = "http.listeners";
  static final String METRICS_TOKEN = "the-token-of-the-tests";
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final String BUILDER = "principal.builder.class";
  private static final String STORE = "remote.log.storage.manager.class.name";
  private static final String VOTERS = "controller.quorum.voters";

  private final KafkaConfig config;
  private final CompletableFuture<Map<Integer, InetSocketAddress>> voters;
  private final String clusterId;
  private final Ports ports;
  private final boolean isStrict = Scope.current().isListedIn("holdfast.strict");
  private final Properties properties = new Properties();
  private final Map<String, Object> controllerLogin = new HashMap<>();
  private final List<LoginProxy> proxies = new ArrayList<>();

  NodeProperties(
      KafkaConfig config, String clusterId, CompletableFuture<Map<Integer, InetSocketAddress>> voters, Ports ports) {
    this.clusterId = clusterId;
    this.config = config;
    this.voters = voters;
    this.ports = ports;
  }

  /** Returns the properties. They are built on first use, when the test has completed `voters`. */
  synchronized Properties get() {
    if (!properties.isEmpty()) return properties;
    config.originals().forEach((name, value) -> {
      if (value != null) properties.put(name, textOf(value));
    });
    if (!properties.containsKey("log.dir")) properties.putIfAbsent("log.dirs", config.metadataLogDir());
    properties.remove("unstable.api.versions.enable");
    properties.remove("unstable.feature.versions.enable");
    properties.put("holdfast.sync", "false");
    properties.put("holdfast.strict", String.valueOf(isStrict));
    assignPorts();
    addKafkaDefaults();
    replaceTestStores();
    Plugins.replaceIn(properties);
    String protocols = properties.getProperty(PROTOCOL_MAP, "");
    if (protocols.contains("CONTROLLER:SASL_PLAINTEXT")) {
      logInToController(JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD);
    }
    if (hasBuilder(properties.stringPropertyNames()) && !protocols.matches("|.*(SSL|SASL).*")) replacePrincipalBuilder();
    if (properties.containsKey("authorizer.class.name") || Scope.current().hasAllStandIns()) {
      properties.put(HTTP, "http://127.0.0.1:" + Ports.next());
      properties.put("holdfast.metrics.token", METRICS_TOKEN);
    }
    return properties;
  }

  int port(String listener) {
    get();
    return ports.of(listener);
  }

  /** Returns the properties of an Admin client that talks to the controllers as a super user. */
  Map<String, Object> controllerClient() {
    String addresses = get().getProperty(VOTERS).replaceAll("\\d+@", "");
    var client = new HashMap<>(controllerLogin);
    client.put("bootstrap.controllers", addresses);
    return client;
  }

  void close() {
    proxies.forEach(LoginProxy::close);
  }

  private static boolean hasBuilder(Set<String> names) {
    return names.stream().anyMatch(name -> name.endsWith(BUILDER));
  }

  private static String textOf(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof List<?> list) return ConfigDef.convertToString(list, ConfigDef.Type.LIST);
    return value.toString();
  }

  /** Moves every listener to localhost, and replaces each port 0. */
  private void assignPorts() {
    for (String key : List.of("listeners", "advertised.listeners")) {
      if (!properties.containsKey(key)) continue;
      var listeners = new ArrayList<String>();
      for (String listener : properties.getProperty(key).split(",")) {
        String name = listener.substring(0, listener.indexOf(':')).trim();
        int given = Integer.parseInt(listener.substring(listener.lastIndexOf(':') + 1).trim());
        int assigned = ports.assign(name, given);
        listeners.add(address(name, given == 0 ? assigned : given));
      }
      properties.put(key, String.join(",", listeners));
    }
    String quorum = properties.getProperty(VOTERS, "");
    if (!quorum.endsWith(":0")) return;
    int port = voters.isDone() ? voters.join().values().iterator().next().getPort() : ports.of(controllerListener());
    properties.put(VOTERS, quorum.replaceAll(":0$", ":" + port));
  }

  /** Sets Kafka's defaults where docs/differences.md says that Holdfast has others. */
  private void addKafkaDefaults() {
    if (properties.getProperty("process.roles").contains("controller")) {
      properties.putIfAbsent("default.replication.factor", "1");
    }
    properties.putIfAbsent("min.insync.replicas", "1");
    properties.putIfAbsent("broker.session.timeout.ms", "9000");
    properties.putIfAbsent("replica.lag.time.max.ms", "30000");
    properties.putIfAbsent("controller.quorum.fetch.timeout.ms", "2000");
    if (properties.getProperty("sasl.enabled.mechanisms", "").equals("OAUTHBEARER")) {
      String validator = OAuthBearerUnsecuredValidatorCallbackHandler.class.getName();
      properties.putIfAbsent("sasl.server.callback.handler.class", validator);
      String withClaim = "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=broker;";
      properties.replaceAll((name, value) -> value.toString().replace("OAuthBearerLoginModule required ;", withClaim));
    }
    // Holdfast ignores Kafka's no-op persister, so its state topic must fit the cluster.
    if (!properties.getProperty("group.share.persister.class.name", "Default").contains("Default")) {
      for (String name : List.of("replication.factor", "min.isr", "num.partitions")) {
        properties.putIfAbsent("share.coordinator.state.topic." + name, "1");
      }
    }
  }

  /** Replaces the remote stores of Kafka's tests, which discard segments or keep them in a folder, by Holdfast's. */
  private void replaceTestStores() {
    if (!properties.getProperty(STORE, "").matches(".*\\.(NoOpRemoteStorageManager|LocalTieredStorage)")) return;
    properties.remove(STORE);
    properties.remove("remote.log.metadata.manager.class.name");
    var store = new File("store-" + clusterId).getAbsoluteFile();
    store.mkdirs();
    properties.put("rsm.config.dir", store.toString());
  }

  /** Replaces a Java class that maps listeners to users by SASL listeners, behind proxies that log in as them. */
  private void replacePrincipalBuilder() {
    // Some tests give the class only to their brokers, so that the controller needs no login.
    boolean isControllerOpen = Scope.current().nodes().stream().anyMatch(node ->
        node.config.getList("process.roles").contains("controller") && !hasBuilder(node.config.originals().keySet()));
    String self = userOf(isControllerOpen ? config.interBrokerListenerName().value() : controllerListener());
    String builder = properties.getProperty(BUILDER, "");
    List<String> later = Plugins.LATER_USERS.getOrDefault(builder, List.of());
    Map<String, String> users = new TreeMap<>();
    List<String> listeners = new ArrayList<>();
    List<String> advertised = new ArrayList<>();
    if (!isControllerOpen) users.put(controllerListener(), self);
    ports.all().forEach((name, port) -> {
      if (name.equals(controllerListener())) {
        listeners.add(address(name, port));
        return;
      }
      int hidden = Ports.next();
      String first = userOf(name);
      users.put(name, first);
      listeners.add(address(name, hidden));
      advertised.add(address(name, port));
      try {
        proxies.add(new LoginProxy(port, hidden, () -> later.isEmpty() ? first : userOf(name, builder)));
      } catch (IOException error) {
        throw new IllegalStateException(error);
      }
    });
    properties.remove("inter.broker.listener.name");
    if (!advertised.isEmpty()) {
      String inner = address("INNER", Ports.next());
      users.put("INNER", self);
      listeners.add(inner);
      advertised.add(inner);
      properties.put("inter.broker.listener.name", "INNER");
      properties.remove("security.inter.broker.protocol");
      properties.put("advertised.listeners", String.join(",", advertised));
    }
    properties.put("listeners", String.join(",", listeners));
    String open = isControllerOpen ? controllerListener() + ":PLAINTEXT," : "";
    properties.put(PROTOCOL_MAP, open + String.join(":SASL_PLAINTEXT,", users.keySet()) + ":SASL_PLAINTEXT");
    users.forEach((listener, user) -> properties.put(
        "listener.name." + listener.toLowerCase(Locale.ROOT) + ".plain.sasl.jaas.config",
        plainLogin(user, LoginProxy.PASSWORD) + accounts(List.of(user)) + accounts(later) + ";"));
    properties.put("sasl.enabled.mechanisms", "PLAIN");
    properties.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    properties.put("sasl.mechanism.controller.protocol", "PLAIN");
    if (!isControllerOpen) logInToController(self, LoginProxy.PASSWORD);
    properties.keySet().removeIf(name -> name.toString().endsWith(BUILDER));
  }

  private static String accounts(List<String> users) {
    return String.join("", users.stream().map(user -> " user_" + user + "=\"" + LoginProxy.PASSWORD + "\"").toList());
  }

  private String userOf(String listener) {
    String prefix = "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
    return userOf(listener, properties.getProperty(prefix + BUILDER, properties.getProperty(BUILDER)));
  }

  private static String userOf(String listener, String builderClass) {
    if (builderClass == null) return KafkaPrincipal.ANONYMOUS.getName();
    try {
      var builder = (KafkaPrincipalBuilder) Class.forName(builderClass).getConstructor().newInstance();
      var principal = builder.build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener));
      if (principal.getPrincipalType().equals(KafkaPrincipal.USER_TYPE)) return principal.getName();
      throw new NeedsJava("principal builder, for principals of the type " + principal.getPrincipalType());
    } catch (ReflectiveOperationException | RuntimeException error) {
      throw new NeedsJava("principal builder (" + error + ")");
    }
  }

  private void logInToController(String user, String password) {
    controllerLogin.put("security.protocol", "SASL_PLAINTEXT");
    controllerLogin.put("sasl.mechanism", "PLAIN");
    controllerLogin.put("sasl.jaas.config", plainLogin(user, password) + ";");
  }

  private String controllerListener() {
    return config.controllerListenerNames().get(0);
  }

  private static String plainLogin(String user, String password) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\""
        .formatted(user, password);
  }

  private static String address(String listener, int port) {
    return listener + "://localhost:" + port;
  }
}
