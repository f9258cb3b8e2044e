package holdfast;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ReflectionSupport;

/** Implements {@link HoldfastTest}. A nested class without the annotation uses the enclosing class's cluster. */
final class HoldfastExtension
    implements BeforeAllCallback, BeforeEachCallback, BeforeTestExecutionCallback, InvocationInterceptor,
        ParameterResolver {
  private static final String PARALLEL = "junit.jupiter.execution.parallel.enabled";
  private static final String LOCKS_PROVIDER = "org.junit.jupiter.api.parallel.ResourceLocksProvider";
  private static final String SPRING = "org.springframework.test.context.junit.jupiter.SpringExtension";

  /** A cluster that JUnit stops with its class. Older versions of JUnit only close a CloseableResource. */
  private record Owned(Cluster cluster) implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      cluster.close();
    }
  }

  /** The cluster that a {@code @BeforeAll} method received. */
  private record Setup(Cluster cluster, AtomicBoolean isReported) {}

  @Override
  public void beforeAll(ExtensionContext context) {
    requireOneThread(context);
    if (usesSpring(context) || annotated(context) != context) save(context, context);
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    if (usesSpring(context) && call.getArguments().stream().anyMatch(Cluster.class::isInstance)) {
      store(context).put(Setup.class, new Setup(cluster(context), new AtomicBoolean()));
    }
    invocation.proceed();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    requireOneThread(context);
    save(context, context);
  }

  /** Saves again, because Spring's callback may have replaced the cluster after {@link #beforeEach}. */
  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    save(context, context);
    invocation.proceed();
  }

  @Override
  public void beforeTestExecution(ExtensionContext context) {
    save(context, context);
    warnIfSetupIsLost(context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    TimeLimit.run(invocation, context, "test");
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    TimeLimit.run(invocation, context, "testtemplate");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Cluster.class
        && !(usesSpring(context) && SpringSupport.resolves(parameter, context));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return cluster(context);
  }

  /** Ensures that the end of {@code scope} undoes all further changes to the cluster of {@code user}. */
  static void save(ExtensionContext scope, ExtensionContext user) {
    Cluster cluster = cluster(user);
    ExtensionContext owner = annotated(user);
    // A cluster that outlives a class must also lose what @BeforeAll wrote.
    boolean outlivesScope = usesSpring(user) || owner != scope;
    if (outlivesScope && annotation(owner).orElseThrow().reset()) changes(scope).track(cluster);
  }

  private static Changes changes(ExtensionContext context) {
    // A store also returns the values of its parents, so the key names the context.
    return store(context).getOrComputeIfAbsent(List.of(context.getUniqueId()), key -> new Changes(), Changes.class);
  }

  private static void warnIfSetupIsLost(ExtensionContext context) {
    Setup setup = store(context).get(Setup.class, Setup.class);
    if (setup == null || !setup.cluster().remote.process().isClosed() || setup.isReported().getAndSet(true)) return;
    Cluster.warn(context.getRequiredTestClass().getName() + ": Spring has replaced the application context and its"
        + " cluster, so the changes of @BeforeAll are lost. With @DirtiesContext, use @BeforeEach or a seed file.");
  }

  /** Throws if tests may overlap, which {@link ClusterLocks} prevents only from JUnit 5.12 on. */
  private static void requireOneThread(ExtensionContext context) {
    boolean isParallel = context.getConfigurationParameter(PARALLEL).map(Boolean::parseBoolean).orElse(false);
    if (!isParallel || ReflectionSupport.tryToLoadClass(LOCKS_PROVIDER).toOptional().isPresent()) return;
    if (context.getExecutionMode() == ExecutionMode.CONCURRENT && annotated(context) != context) {
      throw new ExtensionConfigurationException(
          "The tests of a @HoldfastTest share a cluster. Remove @Execution(CONCURRENT), or use JUnit 5.12 or newer.");
    }
  }

  private static Cluster cluster(ExtensionContext context) {
    if (usesSpring(context)) return SpringSupport.cluster(context);
    ExtensionContext owner = annotated(context);
    Options options = Options.of(annotation(owner).orElseThrow(), text -> text);
    return store(owner)
        .getOrComputeIfAbsent(owner.getUniqueId(), id -> new Owned(Cluster.start(options)), Owned.class)
        .cluster();
  }

  /** Returns the context of the innermost class that has the annotation. */
  private static ExtensionContext annotated(ExtensionContext context) {
    return annotation(context).isPresent() ? context : annotated(context.getParent().orElseThrow());
  }

  private static Optional<HoldfastTest> annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), HoldfastTest.class);
  }

  private static boolean usesSpring(ExtensionContext context) {
    return context.getElement().map(HoldfastExtension::declaresSpring).orElse(false)
        || context.getParent().map(HoldfastExtension::usesSpring).orElse(false);
  }

  /** Compares names, because Spring may not be on the class path. */
  static boolean declaresSpring(AnnotatedElement element) {
    return AnnotationSupport.findRepeatableAnnotations(element, ExtendWith.class).stream()
        .flatMap(extensions -> Arrays.stream(extensions.value()))
        .anyMatch(extension -> extension.getName().equals(SPRING));
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(HoldfastExtension.class));
  }
}
