import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends records without keys at full speed, with the client's default configs. Its argument is RECORD_BYTES.
 * It reads commands from standard input, and prints one line of JSON for each:
 *
 * <pre>
 * start BOOTSTRAP TOPIC   starts the load
 * count                   prints the number of acknowledged records since the last count
 * stop                    ends the load, and discards the records that are not acknowledged yet
 * </pre>
 */
public final class ProducerRate {
  private final KafkaProducer<byte[], byte[]> producer;
  private final Thread thread;
  private final LongAdder acknowledged = new LongAdder();
  private volatile Exception failure;

  public static void main(String[] args) {
    try {
      byte[] value = new byte[Integer.parseInt(args[0])];
      ThreadLocalRandom.current().nextBytes(value);
      BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
      ProducerRate load = null;
      for (String line; (line = commands.readLine()) != null; ) {
        String[] words = line.split(" ");
        if (words[0].equals("start")) load = new ProducerRate(words[1], words[2], value);
        else if (words[0].equals("stop")) load.stop();
        System.out.println(words[0].equals("count") ? load.count() : "{}");
      }
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private ProducerRate(String bootstrap, String topic, byte[] value) {
    Map<String, Object> configs = Map.of("bootstrap.servers", bootstrap);
    producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    producer.partitionsFor(topic);
    thread = new Thread(() -> send(topic, value));
    thread.start();
  }

  private void send(String topic, byte[] value) {
    Callback onDone = (metadata, error) -> {
      if (error == null) acknowledged.increment();
      else failure = error;
    };
    try {
      while (failure == null && !Thread.interrupted()) producer.send(new ProducerRecord<>(topic, value), onDone);
    } catch (Exception error) {
      failure = error;
    }
  }

  private String count() throws Exception {
    if (failure != null) throw failure;
    return "{\"records\":" + acknowledged.sumThenReset() + "}";
  }

  private void stop() throws InterruptedException {
    thread.interrupt();
    thread.join();
    producer.close(Duration.ZERO);
  }
}
