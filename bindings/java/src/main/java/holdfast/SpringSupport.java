package holdfast;

import holdfast.spring.ClusterBeans;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Gives the application context of a {@link HoldfastTest} its cluster. The context owns the cluster,
 * because Spring reuses contexts for later classes. Spring finds this class through spring.factories.
 */
final class SpringSupport implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> configs) {
    HoldfastTest test = TestContextAnnotationUtils.findMergedAnnotation(testClass, HoldfastTest.class);
    return test == null ? null : new Customizer(test);
  }

  static Cluster cluster(ExtensionContext context) {
    return ClusterBeans.clusterOf(SpringExtension.getApplicationContext(context));
  }

  /** Returns whether Spring injects the parameter. JUnit rejects a parameter that has two resolvers. */
  static boolean resolves(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }

  /** Part of the key of Spring's cache, so only classes with equal annotations share a context. */
  private record Customizer(HoldfastTest test) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration config) {
      ConfigurableEnvironment environment = context.getEnvironment();
      Cluster cluster = Cluster.start(Options.of(test, environment::resolveRequiredPlaceholders));
      var topics = Stream.of(test.topics()).map(environment::resolveRequiredPlaceholders).map(Options::nameOf).toList();
      new ClusterBeans(cluster, topics, 1).addTo(context);
      var properties = new SpringProperties(cluster);
      properties.applyTo(environment.getPropertySources());
      // Other customizers and @PropertySource add their sources later.
      context.addBeanFactoryPostProcessor(beans -> properties.applyTo(environment.getPropertySources()));
    }
  }
}
