import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Measures how fast share consumers with the client's default configs receive and accept records.
 *
 * <pre>
 * BOOTSTRAP TOPIC GROUP CONSUMERS RECORDS   prints the records per second, without the first tenth of the records
 * </pre>
 */
public final class ShareRate {
  private static final AtomicLong received = new AtomicLong();
  private static volatile long fromNanos;
  private static volatile long untilNanos;

  public static void main(String[] args) throws Exception {
    int consumers = Integer.parseInt(args[3]);
    long records = Long.parseLong(args[4]);
    ExecutorService threads = Executors.newFixedThreadPool(consumers);
    List<Future<?>> running = new ArrayList<>();
    for (int i = 0; i < consumers; i++) running.add(threads.submit(() -> consume(args, records)));
    threads.shutdown();
    for (Future<?> each : running) each.get();
    System.out.println((records - records / 10) * 1e9 / (untilNanos - fromNanos));
  }

  private static void consume(String[] args, long records) {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[0]);
    properties.put("group.id", args[2]);
    properties.put("key.deserializer", ByteArrayDeserializer.class.getName());
    properties.put("value.deserializer", ByteArrayDeserializer.class.getName());
    try (KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(properties)) {
      consumer.subscribe(List.of(args[1]));
      while (received.get() < records) {
        int count = 0;
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          if (record.deliveryCount().orElseThrow() == 1) count++;
        }
        long before = received.getAndAdd(count);
        if (before < records / 10 && before + count >= records / 10) fromNanos = System.nanoTime();
        if (before < records && before + count >= records) untilNanos = System.nanoTime();
      }
    }
  }
}
