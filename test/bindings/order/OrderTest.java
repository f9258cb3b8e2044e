package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.Cluster;
import holdfast.HoldfastTest;
import holdfast.TopicRecord;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;

/** The user's hooks run inside ours, and so does the closing of {@code @AutoClose} fields. */
@HoldfastTest(brokers = 1, topics = "orders")
class OrderTest {
  /** A client that writes a record when it starts, and another when it stops. */
  private static final class Service implements AutoCloseable {
    private final KafkaProducer<String, String> producer;

    Service(Cluster cluster, String name) throws ExecutionException, InterruptedException {
      Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrapServers());
      producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
      send(name);
    }

    void send(String value) throws ExecutionException, InterruptedException {
      producer.send(new ProducerRecord<>("orders", value)).get();
    }

    @Override
    public void close() throws ExecutionException, InterruptedException {
      try (producer) {
        send("stops");
      }
    }
  }

  @AutoClose private static Service ofClass;
  @AutoClose private Service ofTest;

  @BeforeAll
  static void startClass(Cluster cluster) throws ExecutionException, InterruptedException {
    ofClass = new Service(cluster, "class");
  }

  @BeforeEach
  void startTest(Cluster cluster) throws ExecutionException, InterruptedException {
    ofTest = new Service(cluster, "test");
  }

  @RepeatedTest(2)
  void eachTestSeesOnlyItsOwnService(Cluster cluster) {
    assertEquals(List.of("class", "test"), values(cluster));
  }

  @AfterEach
  void endTest(Cluster cluster) throws ExecutionException, InterruptedException {
    ofTest.send("after");
    assertEquals(List.of("class", "test", "after"), values(cluster));
  }

  @AfterAll
  static void endClass(Cluster cluster) {
    assertEquals(List.of("class"), values(cluster));
  }

  private static List<String> values(Cluster cluster) {
    return cluster.records("orders").stream().map(TopicRecord::text).toList();
  }
}
