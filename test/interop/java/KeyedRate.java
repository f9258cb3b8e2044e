import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends records with random keys at full speed, with the client's default configs. Its arguments are
 * BOOTSTRAP and RECORD_BYTES. It reads commands from standard input, and prints one line for each:
 *
 * <pre>
 * start TOPIC PRODUCERS   writes a record to each partition, and then starts the load
 * count                   prints the acknowledged records and the requests since the start
 * stop                    ends the load, and discards the records that are not acknowledged yet
 * </pre>
 */
public final class KeyedRate {
  /**
   * Unacknowledged records of all producers together. One producer's buffer is full before that. Without
   * the limit, 50 producers would queue 1.6 GB, and their records would expire.
   */
  private static final int MAX_PENDING_RECORDS = 32_768;

  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final LongAdder acknowledged = new LongAdder();
  private volatile Exception failure;

  public static void main(String[] args) {
    try {
      byte[] value = new byte[Integer.parseInt(args[1])];
      ThreadLocalRandom.current().nextBytes(value);
      BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
      KeyedRate load = null;
      for (String line; (line = commands.readLine()) != null; ) {
        String[] words = line.split(" ");
        if (words[0].equals("start")) load = new KeyedRate(args[0], words[1], Integer.parseInt(words[2]), value);
        else if (words[0].equals("stop")) load.stop();
        System.out.println(words[0].equals("count") ? load.count() : "done");
      }
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private KeyedRate(String bootstrap, String topic, int count, byte[] value) throws Exception {
    for (int i = 0; i < count; i++) {
      Map<String, Object> configs = Map.of("bootstrap.servers", bootstrap);
      producers.add(new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer()));
      producers.get(i).partitionsFor(topic);
    }
    KafkaProducer<byte[], byte[]> first = producers.get(0);
    List<Future<?>> sent = new ArrayList<>();
    for (int partition = first.partitionsFor(topic).size() - 1; partition >= 0; partition--) {
      sent.add(first.send(new ProducerRecord<>(topic, partition, new byte[1], value)));
    }
    for (Future<?> each : sent) each.get();
    for (KafkaProducer<byte[], byte[]> producer : producers) {
      Thread thread = new Thread(() -> send(producer, topic, value, new Semaphore(MAX_PENDING_RECORDS / count)));
      threads.add(thread);
      thread.start();
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, String topic, byte[] value, Semaphore room) {
    Callback onDone = (metadata, error) -> {
      if (error == null) acknowledged.increment();
      else failure = error;
      room.release();
    };
    try {
      while (failure == null) {
        room.acquire();
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(ThreadLocalRandom.current().nextLong()).array();
        producer.send(new ProducerRecord<>(topic, key, value), onDone);
      }
    } catch (Exception error) {
      failure = error;
    }
  }

  private String count() throws Exception {
    if (failure != null) throw failure;
    double requests = 0;
    for (KafkaProducer<byte[], byte[]> producer : producers) {
      for (var entry : producer.metrics().entrySet()) {
        MetricName name = entry.getKey();
        if (name.group().equals("producer-metrics") && name.name().equals("request-total")) {
          requests += (Double) entry.getValue().metricValue();
        }
      }
    }
    return acknowledged.sum() + " " + (long) requests;
  }

  private void stop() throws InterruptedException {
    for (Thread thread : threads) thread.interrupt();
    for (Thread thread : threads) thread.join();
    for (KafkaProducer<byte[], byte[]> producer : producers) producer.close(Duration.ZERO);
  }
}
