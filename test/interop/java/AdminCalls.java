import java.io.FileReader;
import java.io.Reader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Calls every method of the Admin client on a secured broker, and prints a line "CALL: RESULT" for
 * each call. The last line lists the methods that were not called. Usage: CLIENT_PROPERTIES
 */
@SuppressWarnings({"deprecation", "removal"})
public final class AdminCalls {
  private static final TopicPartition ORDERS_0 = new TopicPartition("orders", 0);
  private static final TopicPartition ORDERS_1 = new TopicPartition("orders", 1);
  private static final TopicPartition ABSENT_0 = new TopicPartition("absent", 0);
  private static final TopicPartition CLICKS_0 = new TopicPartition("clicks", 0);
  private static final ConfigResource ORDERS = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
  private static final KafkaPrincipal ALICE = new KafkaPrincipal("User", "alice");
  private static final Duration POLL = Duration.ofMillis(50);
  private static final int RECORDS = 5;

  private static final Properties settings = new Properties();
  private static final Set<Method> called = new HashSet<>();
  private static Admin admin;
  private static int barriers;

  public static void main(String[] args) throws Exception {
    try (Reader file = new FileReader(args[0])) {
      settings.load(file);
    }
    Admin real = Admin.create(settings);
    InvocationHandler recorder =
        (proxy, method, values) -> {
          called.add(method);
          try {
            return method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, values) : method.invoke(real, values);
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        };
    admin = (Admin) Proxy.newProxyInstance(Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, recorder);
    topics();
    cluster();
    configs();
    records();
    replicas();
    consumerGroups();
    shareGroups();
    streamsGroups();
    transactions();
    quotas();
    users();
    acls();
    tokens();
    deletion();
    client();
    System.out.println("not called: " + notCalled());
  }

  /** A default method only passes default options to another one, unless it is the only method of its name. */
  private static List<String> notCalled() {
    List<String> names = called.stream().map(Method::getName).toList();
    return Arrays.stream(Admin.class.getMethods())
        .filter(method -> !Modifier.isStatic(method.getModifiers()))
        .filter(method -> method.isDefault() ? !names.contains(method.getName()) : !called.contains(method))
        .map(Method::toString)
        .sorted()
        .toList();
  }

  private static void topics() throws Exception {
    NewTopic orders = new NewTopic("orders", 1, (short) 1).configs(Map.of("retention.ms", "-1"));
    CreateTopicsResult created = admin.createTopics(List.of(orders, new NewTopic("spare", Map.of(0, List.of(1)))));
    change("createTopics", created);
    show("createTopics, details", List.of(created.topicId("orders"), created.numPartitions("orders"), created.replicationFactor("orders")));
    show("createTopics, configs", created.config("orders").get().entries().stream().map(AdminCalls::brief).toList());
    show("createTopics, invalid", admin.createTopics(List.of(
        orders,
        new NewTopic("a b", 1, (short) 1),
        new NewTopic("wide", 1, (short) 2),
        new NewTopic("empty", 0, (short) 1),
        new NewTopic("elsewhere", Map.of(0, List.of(7))),
        new NewTopic("odd", 1, (short) 1).configs(Map.of("retention.ms", "soon")))));
    show("createTopics, validateOnly", admin.createTopics(List.of(new NewTopic("trial", 1, (short) 1)), new CreateTopicsOptions().validateOnly(true)));
    change("createPartitions", admin.createPartitions(Map.of(
        "orders", NewPartitions.increaseTo(2), "spare", NewPartitions.increaseTo(1), "absent", NewPartitions.increaseTo(2))));
    show("createPartitions, unknown broker", admin.createPartitions(Map.of("spare", NewPartitions.increaseTo(2, List.of(List.of(7))))));
    show("listTopics", admin.listTopics(new ListTopicsOptions().listInternal(true)).listings());
    DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    show("describeTopics", admin.describeTopics(List.of("orders", "absent", "a b"), options));
    show("describeTopics, in pages", admin.describeTopics(List.of("orders", "spare"), new DescribeTopicsOptions().partitionSizeLimitPerResponse(1)));
    show("describeTopics, by id", admin.describeTopics(TopicCollection.ofTopicIds(List.of(created.topicId("spare").get())), options));
    show("describeTopics, unknown id", admin.describeTopics(TopicCollection.ofTopicIds(List.of(new Uuid(7, 7)))));
  }

  private static void cluster() throws Exception {
    show("describeCluster", admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true).includeFencedBrokers(true)));
    show("describeMetadataQuorum", admin.describeMetadataQuorum());
    show("describeFeatures", admin.describeFeatures());
    UpdateFeaturesOptions trial = new UpdateFeaturesOptions().validateOnly(true);
    for (String update : List.of("group.version 0 SAFE_DOWNGRADE", "group.version 9 UPGRADE", "transaction.version 1 UPGRADE",
        "metadata.version 7 SAFE_DOWNGRADE", "metadata.version 7 UNSAFE_DOWNGRADE", "unknown.version 1 UPGRADE")) {
      String[] words = update.split(" ");
      FeatureUpdate level = new FeatureUpdate(Short.parseShort(words[1]), FeatureUpdate.UpgradeType.valueOf(words[2]));
      show("updateFeatures, " + update, admin.updateFeatures(Map.of(words[0], level), trial));
    }
    show("unregisterBroker, unknown", admin.unregisterBroker(7));
    show("unregisterController, unknown", admin.unregisterController(7));
    show("unregisterController, active", admin.unregisterController(1));
    Set<RaftVoterEndpoint> endpoints = Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.1", Integer.parseInt(settings.getProperty("bootstrap.servers").split(":")[1])));
    show("addRaftVoter, static quorum", admin.addRaftVoter(7, new Uuid(7, 7), endpoints));
    show("addRaftVoter, other cluster", admin.addRaftVoter(7, new Uuid(7, 7), endpoints, new AddRaftVoterOptions().setClusterId(Optional.of("other"))));
    show("removeRaftVoter, static quorum", admin.removeRaftVoter(7, new Uuid(7, 7)));
  }

  private static void configs() throws Exception {
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    ConfigResource brokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, "workers");
    ConfigResource metrics = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "slow");
    ConfigResource absent = new ConfigResource(ConfigResource.Type.TOPIC, "absent");
    ConfigResource logger = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
    change("incrementalAlterConfigs", admin.incrementalAlterConfigs(Map.of(
        ORDERS, List.of(set("segment.ms", "3600000"), new AlterConfigOp(new ConfigEntry("leader.replication.throttled.replicas", "0:1"), AlterConfigOp.OpType.APPEND)),
        broker, List.of(set("log.cleaner.backoff.ms", "20000")),
        brokers, List.of(set("log.cleaner.backoff.ms", "30000")),
        group, List.of(set("share.auto.offset.reset", "earliest")),
        metrics, List.of(set("interval.ms", "60000"), set("match", "client_id=nobody")),
        absent, List.of(set("segment.ms", "3600000")))));
    show("incrementalAlterConfigs, invalid", admin.incrementalAlterConfigs(Map.of(
        ORDERS, List.of(set("segment.ms", "soon")),
        broker, List.of(set("node.id", "2")),
        group, List.of(set("unknown", "1")),
        metrics, List.of(set("interval.ms", "1")),
        logger, List.of(set("unknown", "INFO")))));
    DescribeConfigsOptions options = new DescribeConfigsOptions().includeSynonyms(true);
    Map<ConfigResource, Config> configs = admin.describeConfigs(List.of(ORDERS, broker, brokers, group, metrics), options).all().get();
    for (String name : List.of("segment.ms", "leader.replication.throttled.replicas", "max.message.bytes")) {
      show("describeConfigs, topic, " + name, configs.get(ORDERS).get(name));
    }
    for (String name : List.of("log.cleaner.backoff.ms", "delegation.token.secret.key", "node.id")) {
      show("describeConfigs, broker, " + name, configs.get(broker).get(name));
    }
    show("describeConfigs, all brokers", configs.get(brokers).get("log.cleaner.backoff.ms"));
    show("describeConfigs, group", configs.get(group).entries().stream().map(AdminCalls::brief).toList());
    show("describeConfigs, client metrics", configs.get(metrics));
    show("describeConfigs, unknown topic", admin.describeConfigs(List.of(absent)));
    show("listConfigResources", admin.listConfigResources());
    show("listConfigResources, groups", admin.listConfigResources(Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions()));
    show("listClientMetricsResources", admin.listClientMetricsResources());
  }

  private static void records() throws Exception {
    try (KafkaProducer<String, String> producer = producer(Map.of())) {
      for (long timestamp : new long[] {1000, 2000, 5000, 3000, 4000}) {
        producer.send(new ProducerRecord<>("orders", 0, timestamp, "key", "tea")).get();
      }
    }
    show("deleteRecords", admin.deleteRecords(Map.of(ORDERS_0, RecordsToDelete.beforeOffset(1), ORDERS_1, RecordsToDelete.beforeOffset(9))));
    for (String spec : List.of("earliest", "latest", "maxTimestamp", "earliestLocal", "latestTiered", "earliestPendingUpload")) {
      OffsetSpec wanted = (OffsetSpec) OffsetSpec.class.getMethod(spec).invoke(null);
      show("listOffsets, " + spec, admin.listOffsets(Map.of(ORDERS_0, wanted, ORDERS_1, wanted)));
    }
    show("listOffsets, by time", admin.listOffsets(Map.of(ORDERS_0, OffsetSpec.forTimestamp(2500), ORDERS_1, OffsetSpec.forTimestamp(2500))));
    show("describeProducers", admin.describeProducers(List.of(ORDERS_0, ORDERS_1)));
  }

  private static void replicas() throws Exception {
    Map.Entry<String, LogDirDescription> directory = admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).entrySet().iterator().next();
    LogDirDescription description = directory.getValue();
    show("describeLogDirs", Arrays.asList(description.error(), description.isCordoned(), description.totalBytes().isPresent(), description.usableBytes().isPresent()));
    show("describeLogDirs, replicas", Map.of(ORDERS_0, description.replicaInfos().get(ORDERS_0), ORDERS_1, description.replicaInfos().get(ORDERS_1)));
    TopicPartitionReplica first = new TopicPartitionReplica("orders", 0, 1);
    TopicPartitionReplica second = new TopicPartitionReplica("orders", 1, 1);
    TopicPartitionReplica absent = new TopicPartitionReplica("absent", 0, 1);
    String path = directory.getKey();
    System.out.println("describeReplicaLogDirs: " + AdminResults.text(admin.describeReplicaLogDirs(List.of(first, absent))).replace(path, "DIRECTORY"));
    show("alterReplicaLogDirs", admin.alterReplicaLogDirs(Map.of(first, path, second, path + "-other", absent, path)));
    show("electLeaders, preferred", admin.electLeaders(ElectionType.PREFERRED, Set.of(ORDERS_0, ABSENT_0)).partitions());
    show("electLeaders, unclean", admin.electLeaders(ElectionType.UNCLEAN, Set.of(ORDERS_0)).partitions());
    show("electLeaders, all", admin.electLeaders(ElectionType.PREFERRED, null));
    change("alterPartitionReassignments", admin.alterPartitionReassignments(Map.of(
        ORDERS_0, Optional.of(new NewPartitionReassignment(List.of(1))),
        ORDERS_1, Optional.empty(),
        new TopicPartition("spare", 0), Optional.of(new NewPartitionReassignment(List.of(7))),
        ABSENT_0, Optional.of(new NewPartitionReassignment(List.of(1))))));
    show("listPartitionReassignments", admin.listPartitionReassignments());
    show("listPartitionReassignments, by partition", admin.listPartitionReassignments(Set.of(ORDERS_0, ABSENT_0)));
  }

  private static void consumerGroups() throws Exception {
    List<String> groups = List.of("classic", "consumer", "absent", "counter");
    Map<TopicPartition, OffsetAndMetadata> rewound = Map.of(ORDERS_0, new OffsetAndMetadata(2, Optional.of(0), "note"));
    KafkaConsumer<String, String> classic = member("classic");
    KafkaConsumer<String, String> consumer = member("consumer");
    try (classic; consumer) {
      until(() -> admin.describeConsumerGroups(List.of("consumer")).all().get().get("consumer").groupState() == GroupState.STABLE);
      show("describeConsumerGroups", admin.describeConsumerGroups(groups, new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true)));
      show("describeClassicGroups", admin.describeClassicGroups(groups, new DescribeClassicGroupsOptions().includeAuthorizedOperations(true)));
      show("listConsumerGroups", admin.listConsumerGroups());
      show("listGroups, stable consumers", admin.listGroups(new ListGroupsOptions().inGroupStates(Set.of(GroupState.STABLE)).withTypes(Set.of(GroupType.CONSUMER))));
      show("deleteConsumerGroups, with members", admin.deleteConsumerGroups(groups));
      for (String group : groups.subList(0, 3)) {
        show("listConsumerGroupOffsets, " + group, admin.listConsumerGroupOffsets(group).all());
        show("deleteConsumerGroupOffsets, subscribed, " + group, admin.deleteConsumerGroupOffsets(group, Set.of(ORDERS_0)));
      }
      for (String group : groups.subList(0, 2)) {
        show("alterConsumerGroupOffsets, with members, " + group, admin.alterConsumerGroupOffsets(group, rewound));
      }
    }
    // Static members stay in their groups when they are closed.
    for (String group : groups.subList(0, 2)) {
      for (String instance : List.of("unknown", "first")) {
        RemoveMembersFromConsumerGroupOptions members = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove(instance)));
        show("removeMembersFromConsumerGroup, " + group + ", " + instance, admin.removeMembersFromConsumerGroup(group, members));
      }
      show("alterConsumerGroupOffsets, " + group, admin.alterConsumerGroupOffsets(group, rewound));
      show("deleteConsumerGroupOffsets, " + group, admin.deleteConsumerGroupOffsets(group, Set.of(ORDERS_1)));
      ListConsumerGroupOffsetsSpec both = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(ORDERS_0, ORDERS_1));
      show("listConsumerGroupOffsets, changed, " + group, admin.listConsumerGroupOffsets(Map.of(group, both)).all());
    }
    show("alterConsumerGroupOffsets, new group", admin.alterConsumerGroupOffsets("simple", rewound));
    show("describeConsumerGroups, empty", admin.describeConsumerGroups(List.of("classic", "simple")));
    show("listGroups", admin.listGroups());
    show("deleteConsumerGroups", admin.deleteConsumerGroups(List.of("classic", "consumer")));
  }

  private static void shareGroups() throws Exception {
    Map<String, ListShareGroupOffsetsSpec> offsets = Map.of("workers", new ListShareGroupOffsetsSpec().topicPartitions(List.of(ORDERS_0)));
    try (KafkaShareConsumer<String, String> worker = new KafkaShareConsumer<>(with(Map.of("group.id", "workers", "client.id", "worker")), new StringDeserializer(), new StringDeserializer())) {
      worker.subscribe(List.of("orders"));
      for (int read = 1; read < RECORDS; ) read += worker.poll(POLL).count();
      worker.commitSync();
      until(() -> admin.describeShareGroups(List.of("workers")).all().get().get("workers").members().iterator().next().assignment().topicPartitions().size() == 2);
      // The epochs depend on how many heartbeats it took to initialize the partitions.
      String described = AdminResults.text(admin.describeShareGroups(List.of("workers", "absent", "simple"), new DescribeShareGroupsOptions().includeAuthorizedOperations(true)));
      System.out.println("describeShareGroups: " + described.replaceAll("Epoch\":\\d+", "Epoch\":\"set\""));
      show("listShareGroupOffsets", admin.listShareGroupOffsets(offsets));
      show("alterShareGroupOffsets, with members", admin.alterShareGroupOffsets("workers", Map.of(ORDERS_0, 2L)));
      show("deleteShareGroupOffsets, with members", admin.deleteShareGroupOffsets("workers", Set.of("orders")));
      show("deleteShareGroups, with members", admin.deleteShareGroups(List.of("workers", "absent")));
    }
    until(() -> admin.describeShareGroups(List.of("workers")).all().get().get("workers").members().isEmpty());
    show("alterShareGroupOffsets", admin.alterShareGroupOffsets("workers", Map.of(ORDERS_0, 2L)));
    show("listShareGroupOffsets, changed", admin.listShareGroupOffsets(offsets));
    show("deleteShareGroupOffsets", admin.deleteShareGroupOffsets("workers", Set.of("orders")));
    show("listShareGroupOffsets, deleted", admin.listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec(), "absent", new ListShareGroupOffsetsSpec())));
    show("listGroups, share groups", admin.listGroups(ListGroupsOptions.forShareGroups()));
    show("deleteShareGroups", admin.deleteShareGroups(List.of("workers")));
  }

  /** The test has prepared the groups "counter", which has a member, and "idle". Both read the topic "clicks". */
  private static void streamsGroups() throws Exception {
    List<String> groups = List.of("counter", "idle", "absent");
    show("describeStreamsGroups", admin.describeStreamsGroups(List.of("counter", "absent", "simple"), new DescribeStreamsGroupsOptions().includeAuthorizedOperations(true)));
    for (String group : groups.subList(0, 2)) {
      show("alterStreamsGroupOffsets, " + group, admin.alterStreamsGroupOffsets(group, Map.of(CLICKS_0, new OffsetAndMetadata(3))));
      show("listStreamsGroupOffsets, " + group, admin.listStreamsGroupOffsets(Map.of(group, new ListStreamsGroupOffsetsSpec())));
      show("deleteStreamsGroupOffsets, " + group, admin.deleteStreamsGroupOffsets(group, Set.of(CLICKS_0)));
    }
    show("deleteStreamsGroups", admin.deleteStreamsGroups(groups));
  }

  private static void transactions() throws Exception {
    List<KafkaProducer<String, String>> producers = List.of(beginTransaction("paying"), beginTransaction("hanging"), beginTransaction("stuck"));
    show("describeTransactions", admin.describeTransactions(List.of("paying")));
    show("describeTransactions, unknown", admin.describeTransactions(List.of("absent")));
    show("listTransactions", admin.listTransactions().allByBrokerId());
    show("listTransactions, by pattern", admin.listTransactions(new ListTransactionsOptions().filterOnTransactionalIdPattern("pay.*").filterStates(List.of(TransactionState.ONGOING))).all());
    show("listTransactions, invalid pattern", admin.listTransactions(new ListTransactionsOptions().filterOnTransactionalIdPattern("(")).all());
    show("listTransactions, by duration", admin.listTransactions(new ListTransactionsOptions().filterOnDuration(86_400_000)).all());
    show("describeProducers, in transactions", admin.describeProducers(List.of(ORDERS_1)));
    show("listOffsets, committed", admin.listOffsets(Map.of(ORDERS_1, OffsetSpec.latest()), new ListOffsetsOptions(IsolationLevel.READ_COMMITTED)));
    TransactionDescription hanging = admin.describeTransactions(List.of("hanging")).description("hanging").get();
    show("abortTransaction", admin.abortTransaction(new AbortTransactionSpec(ORDERS_1, hanging.producerId(), (short) (hanging.producerEpoch() + 1), 0)));
    show("abortTransaction, old epoch", admin.abortTransaction(new AbortTransactionSpec(ORDERS_1, hanging.producerId(), (short) hanging.producerEpoch(), 0)));
    FenceProducersResult fenced = admin.fenceProducers(List.of("paying", "new"));
    show("fenceProducers", fenced);
    show("fenceProducers, epochs", Map.of("paying", fenced.epochId("paying"), "new", fenced.epochId("new")));
    show("forceTerminateTransaction", admin.forceTerminateTransaction("stuck"));
    show("describeTransactions, ended", admin.describeTransactions(List.of("paying", "stuck", "new")));
    show("describeProducers, after transactions", admin.describeProducers(List.of(ORDERS_1)));
    for (KafkaProducer<String, String> producer : producers) producer.close(Duration.ZERO);
  }

  private static void quotas() throws Exception {
    change("alterClientQuotas", admin.alterClientQuotas(List.of(
        quota(Map.of("user", "alice"), "producer_byte_rate", 1e6),
        quota(Map.of("user", "alice", "client-id", "shop"), "request_percentage", 50),
        quota(Map.of("ip", "192.0.2.1"), "connection_creation_rate", 10),
        quota(Map.of("user", "bob"), "unknown", 1),
        quota(Map.of("client-id", "shop"), "consumer_byte_rate", -1))));
    show("describeClientQuotas", admin.describeClientQuotas(ClientQuotaFilter.all()));
    show("describeClientQuotas, strict", admin.describeClientQuotas(ClientQuotaFilter.containsOnly(List.of(ClientQuotaFilterComponent.ofEntity("user", "alice")))));
    show("describeClientQuotas, unknown type", admin.describeClientQuotas(ClientQuotaFilter.contains(List.of(ClientQuotaFilterComponent.ofEntityType("planet")))));
  }

  private static void users() throws Exception {
    change("alterUserScramCredentials", admin.alterUserScramCredentials(List.of(
        new UserScramCredentialUpsertion("alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192), "secret"),
        new UserScramCredentialUpsertion("hasty", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 1), "secret"),
        new UserScramCredentialDeletion("absent", ScramMechanism.SCRAM_SHA_512))));
    show("describeUserScramCredentials", admin.describeUserScramCredentials());
    DescribeUserScramCredentialsResult named = admin.describeUserScramCredentials(List.of("alice", "absent"));
    show("describeUserScramCredentials, by name", List.of(named.description("alice"), named.description("absent")));
    show("describeUserScramCredentials, twice", admin.describeUserScramCredentials(List.of("alice", "alice")).description("alice"));
  }

  private static void acls() throws Exception {
    change("createAcls", admin.createAcls(List.of(
        acl(ResourceType.TOPIC, "ord", PatternType.PREFIXED, "User:alice", AclOperation.READ),
        acl(ResourceType.GROUP, "billing", PatternType.LITERAL, "User:alice", AclOperation.READ),
        acl(ResourceType.CLUSTER, "other", PatternType.LITERAL, "User:alice", AclOperation.ALTER),
        acl(ResourceType.TOPIC, "orders", PatternType.LITERAL, "alice", AclOperation.READ))));
    show("describeAcls", admin.describeAcls(AclBindingFilter.ANY));
    show("describeAcls, matching", admin.describeAcls(new AclBindingFilter(new ResourcePatternFilter(ResourceType.TOPIC, "orders", PatternType.MATCH), AccessControlEntryFilter.ANY)));
    change("deleteAcls", admin.deleteAcls(List.of(new AclBindingFilter(new ResourcePatternFilter(ResourceType.GROUP, null, PatternType.ANY), AccessControlEntryFilter.ANY))));
  }

  private static void tokens() throws Exception {
    CreateDelegationTokenOptions options = new CreateDelegationTokenOptions().owner(ALICE).renewers(List.of(new KafkaPrincipal("User", "admin")));
    CreateDelegationTokenResult created = admin.createDelegationToken(options);
    change("createDelegationToken", created);
    DelegationToken token = created.delegationToken().get();
    show("createDelegationToken, renewed by a group", admin.createDelegationToken(new CreateDelegationTokenOptions().renewers(List.of(new KafkaPrincipal("Group", "all")))));
    show("describeDelegationToken", admin.describeDelegationToken());
    change("renewDelegationToken", admin.renewDelegationToken(token.hmac()));
    show("renewDelegationToken, unknown", admin.renewDelegationToken(new byte[64]));
    String jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=\"true\" username=\"%s\" password=\"%s\";";
    Properties login = with(Map.of("sasl.jaas.config", jaas.formatted(token.tokenInfo().tokenId(), token.hmacAsBase64String())));
    try (Admin holder = Admin.create(login)) {
      show("with a token, listTopics", holder.listTopics().names());
      show("with a token, deleteTopics", holder.deleteTopics(List.of("orders")));
      show("with a token, createDelegationToken", holder.createDelegationToken());
    }
    change("expireDelegationToken", admin.expireDelegationToken(token.hmac()));
    show("describeDelegationToken, none", admin.describeDelegationToken());
    try (Admin holder = Admin.create(login)) {
      show("with an expired token, listTopics", holder.listTopics().names());
    }
  }

  private static void deletion() throws Exception {
    Uuid id = admin.describeTopics(List.of("spare")).allTopicNames().get().get("spare").topicId();
    change("deleteTopics", admin.deleteTopics(List.of("orders", "absent")));
    change("deleteTopics, by id", admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))));
    show("deleteTopics, unknown id", admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))));
    show("listTopics, after deletion", admin.listTopics().names());
  }

  /** These methods need no broker. telemetry.test.ts covers what they lead to if telemetry is enabled. */
  private static void client() throws Exception {
    try (Metrics metrics = new Metrics()) {
      KafkaMetric metric = metrics.metrics().values().iterator().next();
      admin.registerMetricForSubscription(metric);
      admin.unregisterMetricFromSubscription(metric);
    }
    show("metrics", !admin.metrics().isEmpty());
    try {
      show("clientInstanceId", admin.clientInstanceId(Duration.ZERO));
    } catch (IllegalStateException disabled) {
      show("clientInstanceId", disabled);
    }
    admin.close();
  }

  private static void show(String call, Object result) throws Exception {
    System.out.println(call + ": " + AdminResults.text(result));
  }

  /** Like `show`, but also waits until the broker has the change, by waiting for a later one. */
  private static void change(String call, Object result) throws Exception {
    show(call, result);
    ConfigResource marker = new ConfigResource(ConfigResource.Type.TOPIC, "clicks");
    String value = String.valueOf(++barriers);
    admin.incrementalAlterConfigs(Map.of(marker, List.of(set("segment.jitter.ms", value)))).all().get();
    until(() -> admin.describeConfigs(List.of(marker)).all().get().get(marker).get("segment.jitter.ms").value().equals(value));
  }

  private static void until(Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
    while (!condition.call()) {
      if (System.nanoTime() > deadline) throw new IllegalStateException("The condition was not met in time.");
      Thread.sleep(POLL.toMillis());
    }
  }

  /** Returns a static member of the group that is named after its protocol. It has read and committed all records. */
  private static KafkaConsumer<String, String> member(String protocol) {
    Properties properties = with(Map.of("group.id", protocol, "group.protocol", protocol, "group.instance.id", "first", "client.id", protocol,
        "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
    KafkaConsumer<String, String> consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    // The first record has been deleted.
    for (int read = 1; read < RECORDS; ) read += consumer.poll(POLL).count();
    consumer.commitSync(Map.of(ORDERS_0, new OffsetAndMetadata(RECORDS), ORDERS_1, new OffsetAndMetadata(0)));
    return consumer;
  }

  private static KafkaProducer<String, String> beginTransaction(String id) throws Exception {
    KafkaProducer<String, String> producer = producer(Map.of("transactional.id", id, "transaction.timeout.ms", "900000"));
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 1, "key", id)).get();
    return producer;
  }

  private static KafkaProducer<String, String> producer(Map<String, String> extra) {
    return new KafkaProducer<>(with(extra), new StringSerializer(), new StringSerializer());
  }

  private static Properties with(Map<String, String> extra) {
    Properties properties = new Properties();
    properties.putAll(settings);
    properties.putAll(extra);
    return properties;
  }

  private static String brief(ConfigEntry entry) {
    return entry.name() + "=" + entry.value() + " from " + entry.source();
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }

  private static ClientQuotaAlteration quota(Map<String, String> entity, String key, double value) {
    return new ClientQuotaAlteration(new ClientQuotaEntity(new TreeMap<>(entity)), List.of(new ClientQuotaAlteration.Op(key, value)));
  }

  private static AclBinding acl(ResourceType type, String name, PatternType pattern, String principal, AclOperation operation) {
    return new AclBinding(new ResourcePattern(type, name, pattern), new AccessControlEntry(principal, "*", operation, AclPermissionType.ALLOW));
  }
}
