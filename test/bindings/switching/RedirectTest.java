package switched;

import static org.junit.jupiter.api.Assertions.*;

import holdfast.*;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.annotation.*;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.*;

@SpringBootTest(properties = {
  "spring.kafka.security.protocol=SASL_SSL",
  "spring.kafka.producer.bootstrapServers=${team}",
  "spring.kafka.producer.value-serializer=org.apache.kafka.common.serialization.ByteArraySerializer",
  "spring.kafka.consumer.bootstrap-servers[0]=${team}",
  "spring.kafka.consumer.auto-offset-reset=earliest",
  "spring.kafka.admin.properties[bootstrap.servers]=${team}",
  "spring.kafka.streams.application-id=shop",
  "spring.kafka.streams.state-dir=target/streams",
  "spring.kafka.streams.properties.main.consumer.bootstrap.servers=${team}",
  "spring.cloud.stream.binders.main.type=kafka",
  "spring.cloud.stream.binders.main.environment.spring.cloud.stream.kafka.binder.brokers=${team}",
  "spring.cloud.stream.kafka.binder.brokers=${team}",
})
@HoldfastTest(topics = {"orders", "checked", "invoices"}, brokers = 1, reset = false)
@DirtiesContext
class RedirectTest {
  static final Cluster TEAM = Cluster.start(Options.defaults().brokers(1).topics("orders"));

  @DynamicPropertySource
  static void nameTheTeamsCluster(DynamicPropertyRegistry registry) {
    registry.add("team", TEAM::bootstrapServers);
    registry.add("spring.kafka.streams.bootstrap-servers", TEAM::bootstrapServers);
  }

  @AfterAll
  static void stopTheTeamsCluster() {
    TEAM.close();
  }

  @Configuration
  @EnableAutoConfiguration
  @EnableKafkaStreams
  static class Shop {
    @Bean
    KStream<String, String> check(StreamsBuilder builder) {
      var orders = builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String()));
      orders.to("checked");
      return orders;
    }

    @KafkaListener(topics = "checked", groupId = "billing")
    @SendTo("invoices")
    byte[] bill(String order) {
      return ("invoice for " + order).getBytes();
    }
  }

  @Test
  void bindersStreamsListenersAndProducersUseTheTestsCluster(Cluster cluster, @Autowired StreamBridge bridge) {
    bridge.send("orders", "tea".getBytes());
    assertEquals("invoice for tea", cluster.waitForRecord("invoices", record -> true, Duration.ofMinutes(2)).text());
    assertEquals(List.of(), TEAM.records("orders"));
  }

  @Test
  void soDoTheAdminAndTheBroker(Cluster cluster, @Autowired KafkaAdmin admin, @Autowired EmbeddedKafkaBroker broker) {
    assertEquals(cluster.clusterId(), admin.clusterId());
    assertEquals(cluster.bootstrapServers(), broker.getBrokersAsString());
  }
}
