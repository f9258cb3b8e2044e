import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs Apache Kafka's producers and consumers on command. client-program.ts describes the commands. */
public class Clients {
  static final Map<String, KafkaProducer<String, String>> producers = new HashMap<>();
  static final Map<String, Reader> readers = new HashMap<>();

  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      var words = Arrays.stream(line.split(" ")).map(word -> URLDecoder.decode(word, StandardCharsets.UTF_8)).toList();
      try {
        run(words.get(0), words.get(1), words.subList(2, words.size()));
        System.out.println("done");
      } catch (Exception error) {
        System.out.println("failed " + describe(error));
      }
    }
    Runtime.getRuntime().halt(0);
  }

  static void run(String command, String name, List<String> words) throws Exception {
    switch (command) {
      case "producer" -> {
        var config = config(words);
        producers.put(name, new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()));
        if (config.containsKey("transactional.id")) producers.get(name).initTransactions();
      }
      case "consumer" -> {
        readers.put(name, new Reader(name, words.get(0), config(words.subList(1, words.size()))));
        readers.get(name).start();
      }
      case "send" -> {
        var sent = new ArrayList<Future<?>>();
        for (int i = 1; i < words.size(); i++)
          sent.add(producers.get(name).send(new ProducerRecord<>(words.get(0), i - 1, null, words.get(i))));
        for (var each : sent) each.get();
      }
      case "begin" -> producers.get(name).beginTransaction();
      case "commit" -> producers.get(name).commitTransaction();
      case "abort" -> producers.get(name).abortTransaction();
      case "close" -> {
        if (producers.containsKey(name)) producers.remove(name).close(Duration.ZERO);
        else readers.remove(name).finish();
      }
      default -> throw new IllegalArgumentException("Unknown command: " + command);
    }
  }

  static Map<String, Object> config(List<String> words) {
    var config = new HashMap<String, Object>();
    for (int i = 0; i < words.size(); i += 2) config.put(words.get(i), words.get(i + 1));
    return config;
  }

  static String describe(Throwable error) {
    return error.toString().replace('\n', ' ') + (error.getCause() == null ? "" : " / " + describe(error.getCause()));
  }

  static class Reader extends Thread {
    final String topic;
    final KafkaConsumer<String, String> consumer;
    volatile boolean isFinished;

    Reader(String name, String topic, Map<String, Object> config) {
      super(name);
      this.topic = topic;
      consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    @Override
    public void run() {
      consumer.subscribe(List.of(topic));
      while (!isFinished) {
        // With the consumer protocol, a long poll spins while the coordinator is unavailable.
        LockSupport.parkNanos(25_000_000);
        try {
          for (var record : consumer.poll(Duration.ofMillis(1)))
            System.out.println("record " + getName() + " " + record.value());
        } catch (RuntimeException error) {
          System.out.println("problem " + getName() + " " + describe(error));
        }
      }
      try {
        consumer.close(CloseOptions.timeout(Duration.ofSeconds(2)));
      } catch (RuntimeException error) {
        System.out.println("problem " + getName() + " " + describe(error));
      }
    }

    void finish() throws InterruptedException {
      isFinished = true;
      join();
    }
  }
}
