package holdfast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@HoldfastTest(brokers = 1, topics = "${app.topic}:2")
@SpringJUnitConfig
@TestPropertySource(properties = "app.topic=orders")
@DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_EACH_TEST_METHOD)
class DirtyContextTest {
  @Configuration
  static class Empty {}

  @BeforeAll
  static void setUp(Cluster cluster) {
    cluster.produce("orders", "lost");
  }

  /** test/bindings/java.test.ts checks the warning. */
  @Test
  void aNewContextHasANewClusterWithTheResolvedTopic(Cluster cluster) {
    assertEquals(List.of(), cluster.records("orders"));
  }
}
