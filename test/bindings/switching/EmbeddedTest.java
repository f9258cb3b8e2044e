package switched;

import static org.junit.jupiter.api.Assertions.*;

import holdfast.Cluster;
import holdfast.spring.EmbeddedKafka;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.*;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

@SpringBootTest(properties = {
  "shop.topic=orders",
  "spring.kafka.producer.value-serializer=org.apache.kafka.common.serialization.StringSerializer",
})
@EmbeddedKafka(topics = "${shop.topic}", brokerProperties = {"log.dir=target/kafka", "listeners=PLAINTEXT://localhost:0"})
class EmbeddedTest {
  @Configuration
  @EnableAutoConfiguration
  static class Shop {}

  @Autowired EmbeddedKafkaBroker broker;
  @Autowired KafkaTemplate<Object, Object> template;

  @Test
  void theDefaultsAreThoseOfSpring(Cluster cluster, @Value("${spring.embedded.kafka.brokers}") String servers) {
    assertEquals(cluster.broker(0).address(), servers);
    assertEquals(servers, broker.getBrokersAsString());
    assertEquals(2, template.partitionsFor("orders").size());
    assertEquals(2, template.partitionsFor("created-on-use").size());
  }

  @Test
  void theTestUtilitiesReadFromTheEnd() throws Exception {
    template.send("orders", "tea").get();
    try (var consumer = new KafkaConsumer<Integer, String>(KafkaTestUtils.consumerProps("readers", "false", broker))) {
      broker.consumeFromAnEmbeddedTopic(consumer, true, "orders");
      template.send("orders", "coffee").get();
      assertEquals("coffee", KafkaTestUtils.getSingleRecord(consumer, "orders").value());
    }
  }
}
