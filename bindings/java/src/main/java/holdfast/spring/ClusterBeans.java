package holdfast.spring;

import holdfast.Cluster;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.util.ClassUtils;

/** A cluster as Spring's beans, with the topics and the number of partitions that its EmbeddedKafkaBroker reports. */
public record ClusterBeans(Cluster cluster, List<String> topics, int partitions) {
  private static final String CLUSTER = "holdfastCluster";
  private static final String BROKER = "embeddedKafka";

  /** Returns the cluster that was added to a context. */
  public static Cluster clusterOf(ApplicationContext context) {
    return context.getBean(CLUSTER, Cluster.class);
  }

  /** Adds the beans to a context before its refresh. The cluster then stops with the context. */
  public void addTo(ConfigurableApplicationContext context) {
    var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
    beans.registerSingleton(CLUSTER, cluster);
    // The first bean is destroyed last, so the application's clients can close cleanly.
    beans.registerDisposableBean(CLUSTER, cluster::close);
    var registry = new MapPropertySource(CLUSTER, Map.of("holdfast.registry-url", cluster.registryUrl()));
    context.getEnvironment().getPropertySources().addFirst(registry);
    if (ClassUtils.isPresent("org.springframework.kafka.test.EmbeddedKafkaBroker", context.getClassLoader())) {
      context.addBeanFactoryPostProcessor(this::addBrokerIfMissing);
    }
  }

  private void addBrokerIfMissing(ConfigurableListableBeanFactory beans) {
    if (beans.containsLocalBean(BROKER) || beans.getBeanNamesForType(EmbeddedKafkaBroker.class, true, false).length > 0) return;
    beans.registerSingleton(BROKER, BrokerMethods.proxy(this));
  }
}
