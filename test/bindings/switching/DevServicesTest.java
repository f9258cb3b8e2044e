package switched;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.Cluster;
import holdfast.quarkus.KafkaCompanionResource;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.kafka.InjectKafkaCompanion;
import io.smallrye.reactive.messaging.kafka.companion.KafkaCompanion;
import org.eclipse.microprofile.config.ConfigProvider;
import org.eclipse.microprofile.reactive.messaging.*;
import org.junit.jupiter.api.Test;

@QuarkusTest
@QuarkusTestResource(KafkaCompanionResource.class)
class DevServicesTest {
  @Channel("orders") Emitter<String> orders;
  @InjectKafkaCompanion KafkaCompanion companion;
  Cluster cluster;

  @Test
  void aChannelWritesToTheTopicOfDevServices() {
    orders.send("tea").toCompletableFuture().join();
    assertEquals("tea", cluster.waitForRecord("orders").text());
    assertEquals(3, companion.topics().describe("orders").get("orders").partitions().size());
    assertEquals(0, cluster.leader("orders").id());
    assertEquals(false, ConfigProvider.getConfig().getValue("quarkus.kafka.devservices.enabled", Boolean.class));
  }
}
