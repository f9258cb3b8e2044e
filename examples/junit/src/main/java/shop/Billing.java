package shop;

import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

class Billing {
  /** Writes an invoice for the next order, and then commits the order's offset. */
  static void billNextOrder(Map<String, Object> config) throws Exception {
    var group = new HashMap<>(config);
    group.putAll(Map.of("group.id", "billing", "auto.offset.reset", "earliest"));
    group.putAll(Map.of("enable.auto.commit", false, "max.poll.records", 1));
    try (var consumer = new KafkaConsumer<>(group, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of("orders"));
      var order = consumer.poll(Duration.ofMinutes(1)).iterator().next();
      producer.send(new ProducerRecord<>("invoices", "invoice for " + order.value())).get();
      consumer.commitSync();
    }
  }
}
