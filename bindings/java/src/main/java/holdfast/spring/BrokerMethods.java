package holdfast.spring;

import holdfast.Cluster;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.util.ReflectionUtils;

/**
 * The methods of {@link EmbeddedKafkaBroker}. A proxy calls them by name, because that type is a class before
 * Spring Kafka 3.1, and an interface since.
 */
final class BrokerMethods {
  private static final Duration ASSIGNMENT_TIMEOUT = Duration.ofMinutes(1);

  private final Cluster cluster;
  private final int partitions;
  private final Set<String> topics = ConcurrentHashMap.newKeySet();

  private BrokerMethods(ClusterBeans beans) {
    cluster = beans.cluster();
    partitions = beans.partitions();
    topics.addAll(beans.topics());
  }

  static Object proxy(ClusterBeans beans) {
    var factory = new ProxyFactory();
    if (EmbeddedKafkaBroker.class.isInterface()) factory.addInterface(EmbeddedKafkaBroker.class);
    else factory.setTargetClass(EmbeddedKafkaBroker.class);
    factory.addAdvice((MethodInterceptor) new BrokerMethods(beans)::invoke);
    return factory.getProxy();
  }

  private Object invoke(MethodInvocation call) throws Throwable {
    String name = call.getMethod().getName();
    Method own = ReflectionUtils.findMethod(BrokerMethods.class, name, call.getMethod().getParameterTypes());
    if (own != null) return AopUtils.invokeJoinpointUsingReflection(this, own, call.getArguments());
    throw new UnsupportedOperationException("Holdfast's EmbeddedKafkaBroker does not support " + name
        + "(). Configure the brokers in the annotation, and stop or restart them through holdfast.Cluster.");
  }

  /** Does nothing, because the cluster is already running. */
  void afterPropertiesSet() {}

  void destroy() {
    cluster.close();
  }

  String getBrokersAsString() {
    return cluster.bootstrapServers();
  }

  int getPartitionsPerTopic() {
    return partitions;
  }

  Set<String> getTopics() {
    return new HashSet<>(topics);
  }

  void addTopics(String... names) {
    addTopics(newTopics(names));
  }

  void addTopics(NewTopic... added) {
    for (Exception error : addTopicsWithResults(added).values()) {
      if (error != null) throw new KafkaException(error);
    }
  }

  Map<String, Exception> addTopicsWithResults(String... names) {
    return addTopicsWithResults(newTopics(names));
  }

  /** Returns the error of each topic, which is null if the topic was created. */
  Map<String, Exception> addTopicsWithResults(NewTopic... added) {
    var errors = new HashMap<String, Exception>();
    doWithAdmin(admin -> admin.createTopics(List.of(added)).values().forEach((name, result) -> {
      topics.add(name);
      try {
        result.get();
        errors.put(name, null);
      } catch (ExecutionException error) {
        errors.put(name, error);
      } catch (InterruptedException error) {
        throw new InterruptException(error);
      }
    }));
    return errors;
  }

  void doWithAdmin(java.util.function.Consumer<AdminClient> work) {
    try (AdminClient admin = AdminClient.create(cluster.clientProperties())) {
      work.accept(admin);
    }
  }

  <T> T doWithAdminFunction(Function<AdminClient, T> work) {
    try (AdminClient admin = AdminClient.create(cluster.clientProperties())) {
      return work.apply(admin);
    }
  }

  void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
    consumeFromAllEmbeddedTopics(consumer, false);
  }

  void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean fromEnd) {
    consumeFromEmbeddedTopics(consumer, fromEnd, topics.toArray(String[]::new));
  }

  void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String name) {
    consumeFromEmbeddedTopics(consumer, false, name);
  }

  void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean fromEnd, String name) {
    consumeFromEmbeddedTopics(consumer, fromEnd, name);
  }

  void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
    consumeFromEmbeddedTopics(consumer, false, names);
  }

  void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean fromEnd, String... names) {
    if (!topics.containsAll(List.of(names))) {
      throw new IllegalStateException("Some of " + List.of(names) + " are not in embedded topic list " + topics + ".");
    }
    var joined = new Joined();
    consumer.subscribe(List.of(names), joined);
    Instant deadline = Instant.now().plus(ASSIGNMENT_TIMEOUT);
    while (!joined.isDone) {
      if (Instant.now().isAfter(deadline)) throw new IllegalStateException("The consumer got no assignment within a minute.");
      consumer.poll(Duration.ofMillis(20));
    }
    if (fromEnd) consumer.seekToEnd(consumer.assignment());
    else consumer.seekToBeginning(consumer.assignment());
    // A seek is lazy, and would otherwise skip the records that the test writes next.
    consumer.assignment().forEach(consumer::position);
  }

  private NewTopic[] newTopics(String... names) {
    short replicas = (short) cluster.bootstrapServers().split(",").length;
    return Stream.of(names).distinct().map(name -> new NewTopic(name, partitions, replicas)).toArray(NewTopic[]::new);
  }

  /** Notices an assignment, even an empty one. */
  private static final class Joined implements ConsumerRebalanceListener {
    private boolean isDone;

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
      isDone = true;
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}
  }
}
