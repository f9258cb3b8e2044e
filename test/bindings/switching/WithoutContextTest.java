package switched;

import static org.junit.jupiter.api.Assertions.*;

import holdfast.Cluster;
import holdfast.spring.*;
import java.util.Set;
import org.apache.kafka.common.errors.TopicExistsException;
import org.junit.jupiter.api.*;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

@EmbeddedKafka(value = 3, partitions = 1, topics = "orders")
@TestMethodOrder(MethodOrderer.MethodName.class)
class WithoutContextTest {
  static final EmbeddedKafkaBroker BROKER = EmbeddedKafkaCondition.getBroker();

  @Test
  void addedTopicsAreListed(EmbeddedKafkaBroker broker, Cluster cluster) {
    broker.addTopics("invoices");
    assertInstanceOf(TopicExistsException.class, broker.addTopicsWithResults("orders").get("orders").getCause());
    assertEquals(Set.of("orders", "invoices"), BROKER.getTopics());
    assertThrows(UnsupportedOperationException.class, () -> broker.kafkaPorts(0));
    cluster.produce("orders", "tea");
  }

  @Test
  void recordsOutliveTheirTestAndTheirLeader(Cluster cluster) {
    cluster.leader("orders").kill();
    assertEquals("tea", cluster.waitForRecord("orders").text());
  }
}
