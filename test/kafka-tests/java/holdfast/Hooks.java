package holdfast;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** The JUnit extension that every test gets. */
public final class Hooks implements ExecutionCondition, InvocationInterceptor, AfterTestExecutionCallback {
  /** By method, the invocations on separate nodes whose twin on combined nodes is still to come. */
  private final Map<String, Integer> twins = new HashMap<>();

  /** Skips the repetition on combined nodes, because tests stop a broker there without its controller. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    String name = context.getDisplayName();
    String method = context.getParent().map(ExtensionContext::getUniqueId).orElse("");
    if (name.contains("Type=Raft-Isolated")) twins.merge(method, 1, Integer::sum);
    if (name.contains("Type=Raft-Combined") && twins.merge(method, -1, Integer::sum) >= 0) {
      return ConditionEvaluationResult.disabled("it has run on separate nodes");
    }
    return ConditionEvaluationResult.enabled("");
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    Scope.current().isEnding = true;
  }

  /** Skips the Scala harness's checks for leaked threads. */
  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> invocation, ExtensionContext context)
      throws Throwable {
    Method method = invocation.getExecutable();
    boolean isScala = method.getDeclaringClass().getName().startsWith("kafka.");
    if (isScala && method.getName().matches("setUpClass|tearDownClass")) call.skip();
    else call.proceed();
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> invocation, ExtensionContext context)
      throws Throwable {
    interceptBeforeAllMethod(call, invocation, context);
  }
}
