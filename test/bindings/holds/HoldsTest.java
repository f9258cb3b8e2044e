package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.Cluster;
import holdfast.HeldRequest;
import holdfast.Hold;
import holdfast.HoldfastException;
import holdfast.HoldfastTest;
import holdfast.RequestedPartition;
import holdfast.Requests;
import holdfast.TopicRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@HoldfastTest(topics = "t", brokers = 1)
@Timeout(300)
class HoldsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @Test
  void heldSendsAreInspectedFailedDroppedAndReleased(Cluster cluster) throws Exception {
    var config = cluster.clientProperties();
    config.putAll(Map.of("client.id", "shop", "enable.idempotence", false));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        Hold hold = cluster.hold(Requests.of("Produce").topic("t").clientId("shop"))) {
      assertEquals("TIMEOUT", assertThrows(HoldfastException.class, () -> hold.next(Duration.ZERO)).code());
      var send = producer.send(new ProducerRecord<>("t", "tea"));
      HeldRequest failed = hold.next(MINUTE);
      assertEquals(List.of("Produce", -1, 1, "held"), List.of(failed.api(), failed.acks(), failed.broker(), failed.state()));
      assertNull(failed.group());
      assertEquals(List.of(new RequestedPartition("t", 0, null)), failed.partitions());
      assertEquals(List.of("tea"), failed.records().stream().map(TopicRecord::text).toList());
      failed.fail("POLICY_VIOLATION");
      assertInstanceOf(PolicyViolationException.class, assertThrows(ExecutionException.class, send::get).getCause());

      producer.send(new ProducerRecord<>("t", "coffee"));
      HeldRequest dropped = hold.next(MINUTE);
      dropped.drop();
      HeldRequest retried = hold.next(MINUTE);
      assertNotEquals(dropped.connection(), retried.connection());
      retried.release();
      producer.send(new ProducerRecord<>("t", "milk"));
      HeldRequest last = hold.next(MINUTE);
      hold.end();
      var states = Stream.of(failed, dropped, retried, last).map(HeldRequest::state).toList();
      assertEquals(List.of("failed", "dropped", "released", "released"), states);
    }
    assertEquals(List.of("coffee", "milk"), cluster.records("t").stream().map(TopicRecord::text).toList());
  }

  @Test
  void aMemberGetsANewGenerationAfterARebalance(Cluster cluster) {
    var config = cluster.clientProperties();
    config.putAll(Map.of("client.id", "shop", "group.id", "g", "heartbeat.interval.ms", 100));
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(50));
      var before = consumer.groupMetadata();
      cluster.rebalance("g");
      while (consumer.groupMetadata().generationId() == before.generationId()) consumer.poll(Duration.ofMillis(50));
      assertEquals(before.memberId(), cluster.expireMember("g", "shop"));
    }
  }
}
