import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sample programs with Apache Kafka's client. The argument selects a variant; test/chaos/java.long.test.ts has the verdicts. */
public class Billing {
  public static void main(String[] args) {
    try {
      run(args[0]);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private static void run(String variant) throws Exception {
    boolean transacts = variant.equals("transactions");
    Map<String, Object> writing = new HashMap<>(Map.of("bootstrap.servers", System.getenv("KAFKA_BROKERS")));
    Map<String, Object> reading = new HashMap<>(writing);
    reading.putAll(Map.of("group.id", "billing", "auto.offset.reset", "earliest", "enable.auto.commit", false));
    if (!variant.equals("read-uncommitted")) reading.put("isolation.level", "read_committed");
    if (variant.equals("acks-1")) writing.put("acks", "1");
    if (variant.equals("no-idempotence")) writing.put("enable.idempotence", false);
    if (transacts) writing.put("transactional.id", "billing-" + UUID.randomUUID());
    var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    if (transacts) producer.initTransactions();
    consumer.subscribe(List.of("orders"));
    while (true) {
      var orders = consumer.poll(Duration.ofSeconds(1));
      if (orders.isEmpty()) continue;
      if (transacts) producer.beginTransaction();
      List<Future<?>> sends = new ArrayList<>();
      for (var order : orders) {
        if (order.value() != null && order.value().startsWith("{\"id\""))
          sends.add(producer.send(new ProducerRecord<>("invoices", order.key(), order.value())));
      }
      // Only a producer that does not wait has several batches in flight.
      if (variant.equals("no-idempotence")) continue;
      producer.flush();
      if (!variant.equals("ignores-sends")) for (var send : sends) send.get();
      if (transacts) {
        producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
      } else consumer.commitSync();
    }
  }
}
