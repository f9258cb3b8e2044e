import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads the shapes of logs with Apache Kafka's consumers. readers.ts describes the arguments and the output. */
public class ReadShapes {
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    for (int i = 1; i < args.length; i++) {
      String[] job = args[i].split(" ");
      new Thread(args[0].equals("java-share") ? () -> readShared(job) : () -> read(job)).start();
    }
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  private static void read(String[] job) {
    boolean hasGroup = !job[3].equals("-");
    Map<String, Object> config = new HashMap<>(Map.of(
        "bootstrap.servers", job[1],
        "isolation.level", "read_" + job[2],
        "max.partition.fetch.bytes", job[4],
        "auto.offset.reset", "earliest"));
    if (hasGroup) config.put("group.id", job[3]);
    var starts = starts(job);
    var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    if (hasGroup) {
      consumer.subscribe(starts.keySet().stream().map(TopicPartition::topic).toList());
    } else {
      consumer.assign(starts.keySet());
      starts.forEach((partition, offset) -> {
        if (offset >= 0) consumer.seek(partition, offset);
      });
    }
    while (true) show(job, consumer.poll(Duration.ofSeconds(1)));
  }

  private static void readShared(String[] job) {
    Map<String, Object> config = Map.of("bootstrap.servers", job[1], "group.id", job[3]);
    var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(starts(job).keySet().stream().map(TopicPartition::topic).toList());
    while (true) show(job, consumer.poll(Duration.ofSeconds(1)));
  }

  private static Map<TopicPartition, Long> starts(String[] job) {
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (int i = 5; i < job.length; i++) {
      String[] start = job[i].split(":");
      starts.put(new TopicPartition(start[0], 0), Long.parseLong(start[1]));
    }
    return starts;
  }

  private static void show(String[] job, ConsumerRecords<byte[], byte[]> records) {
    for (var record : records) {
      System.out.println(
          String.join(" ", job[0], record.topic(), "" + record.offset(), hex(record.key()), hex(record.value())));
    }
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? "" : HexFormat.of().formatHex(bytes);
  }
}
