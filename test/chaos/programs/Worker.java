import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sample share consumers whose next poll accepts their records. test/chaos/share.test.ts has the verdicts. */
public class Worker {
  public static void main(String[] args) {
    try {
      run(args[0]);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private static void run(String variant) throws Exception {
    Map<String, Object> writing = Map.of("bootstrap.servers", System.getenv("KAFKA_BROKERS"));
    Map<String, Object> reading = new HashMap<>(writing);
    reading.put("group.id", "workers");
    var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaShareConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (true) {
      List<Future<?>> sends = new ArrayList<>();
      for (var order : consumer.poll(Duration.ofSeconds(1))) {
        if (order.value() != null && order.value().startsWith("{\"id\""))
          sends.add(producer.send(new ProducerRecord<>("invoices", order.key(), order.value())));
      }
      if (!variant.equals("does-not-wait")) for (var send : sends) send.get();
    }
  }
}
