package holdfast;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.KafkaApis;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.loading.ClassReloadingStrategy;
import net.bytebuddy.matcher.ElementMatchers;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.BrokerRegistrationReply;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.AclDeleteResult.AclBindingDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.test.TestUtils;
import org.mockito.MockMakers;
import org.mockito.Mockito;
import scala.Option;

/**
 * Stand-ins for the objects of a Java broker that Kafka's test utilities wait on. They answer from the node's files,
 * or send it a request. Any other method throws {@link NeedsJava}.
 */
@SuppressWarnings("unchecked")
public final class StandIns {
  private final Node node;

  interface Answer {
    Object to(Object[] arguments) throws Exception;
  }

  public StandIns(Node node) {
    this.node = node;
  }

  public SocketServer socketServer() {
    return standIn(SocketServer.class, Map.of(
        "boundPort", args -> node.port(((ListenerName) args[0]).value()),
        "connectionCount", args -> (int) new NodeMetrics(node).get(NodeMetrics.SOCKET_SERVER + "connection_count"),
        "connectionQuotas", args -> new Quotas(node).connections(),
        "config", args -> node.config));
  }

  public MetadataLoader loader() {
    return standIn(MetadataLoader.class, Map.of("lastAppliedOffset", args -> node.metadata.endOffset() - 1));
  }

  public KafkaRaftManager<?> raftManager() {
    var log = standIn(RaftLog.class, Map.of("endOffset", args -> new LogOffsetMetadata(node.metadata.endOffset())));
    return standIn(KafkaRaftManager.class, Map.of(
        "raftLog", args -> log,
        "client", args -> raftClient(),
        "shutdown", args -> stop()));
  }

  private KafkaRaftClient<?> raftClient() {
    requireListed("KafkaRaftManager.client");
    return standIn(KafkaRaftClient.class, Map.of(
        "leaderAndEpoch", args -> election(),
        "shutdown", args -> CompletableFuture.completedFuture(stop())));
  }

  private Void stop() {
    node.stop();
    return null;
  }

  public KafkaApis apis() {
    return standIn(KafkaApis.class, Map.of(
        "authorizerPlugin", args -> authorizer(),
        "metadataCache", args -> cache(),
        "quotas", args -> new Quotas(node).managers(),
        "brokerId", args -> node.config.nodeId(),
        "isConsumerGroupProtocolEnabled", args ->
            node.config.getList("group.coordinator.rebalance.protocols").contains("consumer")
                && cache().features().finalizedFeatures().getOrDefault("group.version", (short) 0) > 0));
  }

  public GroupCoordinator groupCoordinator() {
    var configs = new Properties();
    configs.put("cleanup.policy", "compact");
    configs.put("compression.type", "producer");
    configs.put("segment.bytes", node.config.getInt("offsets.topic.segment.bytes").toString());
    return standIn(GroupCoordinator.class, Map.of("groupMetadataTopicConfigs", args -> configs));
  }

  public Controller controller() {
    Class<? extends Controller> type = Scope.current().hasAllStandIns() ? QuorumController.class : Controller.class;
    return standIn(type, Map.of(
        "nodeId", args -> node.config.nodeId(),
        "registerBroker", args -> CompletableFuture.completedFuture(
            new BrokerRegistrationReply(new Requests(node).register((BrokerRegistrationRequestData) args[1]))),
        "isActive", args -> node.isRunning() && election().isLeader(node.config.nodeId()),
        "incrementalAlterConfigs", args -> CompletableFuture.completedFuture(
            alterConfigs((Map<ConfigResource, Map<String, Entry<OpType, String>>>) args[1])),
        "findAllTopicIds", args -> CompletableFuture.completedFuture(new HashMap<>(cache().topicNamesToIds())),
        "findTopicIds", args -> {
          var ids = new HashMap<String, ResultOrError<Uuid>>();
          for (String name : (Collection<String>) args[1]) ids.put(name, new ResultOrError<>(cache().getTopicId(name)));
          return CompletableFuture.completedFuture(ids);
        },
        "waitForReadyBrokers", args -> {
          TestUtils.waitForCondition(() -> unfencedBrokers() >= (Integer) args[0], 60_000, "The brokers are not ready");
          return CompletableFuture.completedFuture(null);
        }));
  }

  public Option<Plugin<Authorizer>> authorizer() {
    if (node.properties.get().getProperty("authorizer.class.name", "").isEmpty()) return Option.empty();
    var authorizer = standIn(Authorizer.class, Map.of(
        "acls", args -> cache().currentImage().acls().acls().values().stream()
            .map(StandardAcl::toBinding).filter(((AclBindingFilter) args[0])::matches).toList(),
        "createAcls", args -> {
          try (var admin = Admin.create(node.properties.controllerClient())) {
            admin.createAcls((List<AclBinding>) args[1]).all().get();
          }
          return completedForEach(args[1], AclCreateResult.SUCCESS);
        },
        "deleteAcls", args -> {
          try (var admin = Admin.create(node.properties.controllerClient())) {
            // Tests wait until each broker has dropped the bindings that the result names.
            var deleted = admin.deleteAcls((List<AclBindingFilter>) args[1]).all().get();
            var results = deleted.stream().map(AclBindingDeleteResult::new).toList();
            return completedForEach(args[1], new AclDeleteResult(results));
          }
        }));
    return Option.apply(Plugin.wrapInstance(authorizer, null, "authorizer.class.name"));
  }

  /** Returns the leader that the node has stored in its election state. */
  private LeaderAndEpoch election() throws IOException {
    var file = new File(node.config.metadataLogDir(), "__cluster_metadata-0/quorum-state");
    var state = new ObjectMapper().readTree(file);
    int id = state.get("leaderId").asInt();
    return new LeaderAndEpoch(id < 0 ? OptionalInt.empty() : OptionalInt.of(id), state.get("leaderEpoch").asInt());
  }

  private Map<ConfigResource, ApiError> alterConfigs(Map<ConfigResource, Map<String, Entry<OpType, String>>> changes)
      throws ExecutionException, InterruptedException {
    var operations = new HashMap<ConfigResource, Collection<AlterConfigOp>>();
    changes.forEach((resource, configs) -> operations.put(resource, configs.entrySet().stream()
        .map(each -> new AlterConfigOp(
            new ConfigEntry(each.getKey(), each.getValue().getValue()), each.getValue().getKey()))
        .toList()));
    try (var admin = Admin.create(node.properties.controllerClient())) {
      admin.incrementalAlterConfigs(operations).all().get();
    }
    return changes.keySet().stream().collect(Collectors.toMap(resource -> resource, resource -> ApiError.NONE));
  }

  private long unfencedBrokers() {
    return cache().currentImage().cluster().brokers().values().stream().filter(broker -> !broker.fenced()).count();
  }

  private KRaftMetadataCache cache() {
    return node.metadata.cache();
  }

  private static List<?> completedForEach(Object requests, Object result) {
    return Collections.nCopies(((List<?>) requests).size(), CompletableFuture.completedFuture(result));
  }

  /** Throws unless stand-ins.txt lists the test. */
  static void requireListed(String what) {
    if (!Scope.current().hasAllStandIns()) throw new NeedsJava(what);
  }

  static void intercept(Class<?> type, String method, Class<?> advice) {
    new ByteBuddy()
        .redefine(type)
        .visit(Advice.to(advice).on(ElementMatchers.named(method)))
        .make()
        .load(type.getClassLoader(), ClassReloadingStrategy.fromInstalledAgent());
  }

  static <T> T standIn(Class<T> type, Map<String, Answer> answers) {
    String maker = Modifier.isFinal(type.getModifiers()) ? MockMakers.INLINE : MockMakers.SUBCLASS;
    return Mockito.mock(type, Mockito.withSettings().stubOnly().mockMaker(maker).defaultAnswer(call -> {
      String name = call.getMethod().getName();
      if (answers.containsKey(name)) return answers.get(name).to(call.getArguments());
      if (name.equals("toString")) return type.getSimpleName();
      // Scala compiles default arguments to such methods.
      if (name.contains("$default$")) return call.callRealMethod();
      throw new NeedsJava(type.getSimpleName() + "." + name);
    }));
  }
}
