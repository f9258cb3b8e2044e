package holdfast;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.parallel.ResourceLocksProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Locks a class's cluster. JUnit then runs all tests of the class in one thread, even those with
 * {@code @Execution(CONCURRENT)}, while classes with other clusters may run in parallel.
 */
final class ClusterLocks implements ResourceLocksProvider {
  @Override
  public Set<Lock> provideForClass(Class<?> testClass) {
    return provideForNestedClass(List.of(), testClass);
  }

  @Override
  public Set<Lock> provideForNestedClass(List<Class<?>> enclosing, Class<?> testClass) {
    boolean usesSpring =
        HoldfastExtension.declaresSpring(testClass) || enclosing.stream().anyMatch(HoldfastExtension::declaresSpring);
    // Spring may give classes with equal annotations the same context, and so the same cluster.
    return AnnotationSupport.findAnnotation(testClass, HoldfastTest.class)
        .map(test -> Set.of(new Lock("holdfast " + (usesSpring ? test : testClass))))
        .orElse(Set.of());
  }
}
