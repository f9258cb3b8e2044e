package holdfast;

import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link HoldfastTest}. A nested class without the annotation uses the enclosing class's cluster. */
final class HoldfastExtension
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback, ParameterResolver {
  private static final String SPRING = "org.springframework.test.context.junit.jupiter.SpringExtension";

  /** A cluster that JUnit stops with its class. Older versions of JUnit only close a CloseableResource. */
  private record Owned(Cluster cluster) implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      cluster.close();
    }
  }

  private record Saved(Cluster cluster, Snapshot snapshot) {}

  @Override
  public void beforeAll(ExtensionContext context) {
    // A cluster that outlives the class must also lose what @BeforeAll wrote.
    if (usesSpring(context) || annotated(context) != context) save(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    reset(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    save(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    reset(context);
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

  private static void save(ExtensionContext context) {
    Cluster cluster = cluster(context);
    if (annotation(annotated(context)).orElseThrow().reset()) {
      store(context).put(Saved.class, new Saved(cluster, cluster.snapshot()));
    }
  }

  private static void reset(ExtensionContext context) {
    Saved saved = store(context).remove(Saved.class, Saved.class);
    if (saved == null) return;
    try {
      // The restore comes first, because a cluster with damaged data may never heal.
      saved.cluster().restore(saved.snapshot());
      saved.cluster().healAll();
      saved.snapshot().release();
    } catch (HoldfastException error) {
      // Spring's @DirtiesContext may have stopped the cluster already.
      if (!error.code().equals("STOPPED")) throw error;
    }
  }

  private static Cluster cluster(ExtensionContext context) {
    if (usesSpring(context)) return SpringSupport.cluster(context);
    ExtensionContext owner = annotated(context);
    Options options = Options.of(annotation(owner).orElseThrow());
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

  /** Compares names, because Spring may not be on the class path. */
  private static boolean usesSpring(ExtensionContext context) {
    boolean isDeclared = AnnotationSupport.findRepeatableAnnotations(context.getElement(), ExtendWith.class).stream()
        .flatMap(extensions -> Arrays.stream(extensions.value()))
        .anyMatch(extension -> extension.getName().equals(SPRING));
    return isDeclared || context.getParent().map(HoldfastExtension::usesSpring).orElse(false);
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(HoldfastExtension.class));
  }
}
