package holdfast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIf;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@TestMethodOrder(MethodOrderer.MethodName.class)
@HoldfastTest(brokers = 1, seedFile = "classpath:orders.json", properties = "num.partition=1")
class IsolationTest {
  private static Thread classThread;
  private final Cluster cluster;

  IsolationTest(Cluster cluster) {
    this.cluster = cluster;
    cluster.produce("orders", "constructor");
  }

  @BeforeAll
  static void setUp(Cluster cluster) {
    classThread = Thread.currentThread();
    cluster.produce("orders", "all");
  }

  boolean isConstructed() {
    return cluster != null;
  }

  /** JUnit calls the constructor of a skipped test, but none of the callbacks around the test. */
  @Test
  @DisabledIf("isConstructed")
  void aSkippedTestLeavesNothing() {}

  @RepeatedTest(2)
  void eachTestRunsAloneAndSeesOnlyItsConstructor() {
    assertSame(classThread, Thread.currentThread());
    assertEquals(
        List.of("seeded", "all", "constructor"), cluster.records("orders").stream().map(TopicRecord::text).toList());
    cluster.produce("orders", "test");
    Thread.currentThread().interrupt();
  }

  @Nested
  class Inner {
    @Test
    void aNestedTestDoesToo() {
      eachTestRunsAloneAndSeesOnlyItsConstructor();
    }
  }
}
