package holdfast.spring;

import holdfast.Cluster;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Implements {@link EmbeddedKafka} for classes without an application context. It is a condition, because JUnit
 * evaluates conditions before a class's static fields ask for the broker.
 */
public final class EmbeddedKafkaCondition implements ExecutionCondition, ParameterResolver {
  private static final ThreadLocal<Started> CURRENT = new ThreadLocal<>();

  private record Started(Cluster cluster, Object broker, Started enclosing)
      implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      CURRENT.set(enclosing);
      cluster.close();
    }
  }

  /** Returns the broker of the class that this thread runs; null if there is none, or a context owns it. */
  public static EmbeddedKafkaBroker getBroker() {
    return CURRENT.get() == null ? null : (EmbeddedKafkaBroker) CURRENT.get().broker();
  }

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    var kafka = context.getElement().map(each -> AnnotatedElementUtils.findMergedAnnotation(each, EmbeddedKafka.class));
    if (kafka.isPresent() && !usesSpring(context)) {
      ClusterBeans beans = EmbeddedKafkaSupport.start(kafka.get(), text -> text);
      CURRENT.set(new Started(beans.cluster(), BrokerMethods.proxy(beans), CURRENT.get()));
      store(context).put(Started.class, CURRENT.get());
    }
    return ConditionEvaluationResult.enabled("@EmbeddedKafka disables no test");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    if (usesSpring(context)) return type == Cluster.class && !new SpringExtension().supportsParameter(parameter, context);
    return type == Cluster.class || type == EmbeddedKafkaBroker.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (usesSpring(context)) return ClusterBeans.clusterOf(SpringExtension.getApplicationContext(context));
    Started started = store(context).get(Started.class, Started.class);
    return parameter.getParameter().getType() == Cluster.class ? started.cluster() : started.broker();
  }

  private static boolean usesSpring(ExtensionContext context) {
    return context.getParent().map(EmbeddedKafkaCondition::usesSpring).orElse(false)
        || AnnotationSupport.findRepeatableAnnotations(context.getElement(), ExtendWith.class).stream()
            .flatMap(extensions -> Stream.of(extensions.value()))
            .anyMatch(SpringExtension.class::isAssignableFrom);
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(EmbeddedKafkaCondition.class));
  }
}
