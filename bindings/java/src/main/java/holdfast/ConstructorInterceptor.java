package holdfast;

import java.lang.reflect.Constructor;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Makes a test's constructor part of the changes that are undone. This needs the test's context,
 * whereas {@link HoldfastExtension} needs the class's context to resolve the constructor's parameter.
 */
final class ConstructorInterceptor implements InvocationInterceptor {
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public <T> T interceptTestClassConstructor(
      Invocation<T> invocation, ReflectiveInvocationContext<Constructor<T>> call, ExtensionContext context)
      throws Throwable {
    // The instance may enclose a nested class that has another cluster.
    ExtensionContext constructed = context;
    while (constructed.getRequiredTestClass() != call.getTargetClass()) {
      constructed = constructed.getParent().orElseThrow();
    }
    HoldfastExtension.save(context, constructed);
    return invocation.proceed();
  }
}
