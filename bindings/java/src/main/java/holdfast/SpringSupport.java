package holdfast;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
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
  private static final String BEAN = "holdfastCluster";

  @Override
  public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> configs) {
    HoldfastTest test = TestContextAnnotationUtils.findMergedAnnotation(testClass, HoldfastTest.class);
    return test == null ? null : new Customizer(test);
  }

  static Cluster cluster(ExtensionContext context) {
    return SpringExtension.getApplicationContext(context).getBean(BEAN, Cluster.class);
  }

  /** Returns whether Spring injects the parameter. JUnit rejects a parameter that has two resolvers. */
  static boolean resolves(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }

  /** Part of the key of Spring's cache, so only classes with equal annotations share a context. */
  private record Customizer(HoldfastTest test) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration config) {
      Cluster cluster = Cluster.start(Options.of(test, context.getEnvironment()::resolveRequiredPlaceholders));
      var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
      beans.registerSingleton(BEAN, cluster);
      // The first bean is destroyed last, so the application's clients can close cleanly.
      beans.registerDisposableBean(BEAN, cluster::close);
      var properties = new HashMap<String, Object>();
      Map<String, Object> client = cluster.clientProperties();
      properties.put("spring.kafka.bootstrap-servers", client.remove("bootstrap.servers"));
      properties.put("holdfast.registry-url", cluster.registryUrl());
      client.forEach((name, value) -> properties.put("spring.kafka.properties." + name, value));
      context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("holdfast", properties));
    }
  }
}
