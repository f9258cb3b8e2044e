import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Apache Kafka's own client with its default configs, controlled by tests from another process.
 *
 * <pre>
 * produce BOOTSTRAP TOPIC PARTITIONS COUNT BYTES CODEC PER_SECOND   prints "ack PARTITION OFFSET SEQUENCE" for each acknowledged record;
 *                                                                   with "CODEC,CODEC,…", each codec gets an equal range of the partitions
 * read    BOOTSTRAP TOPIC PARTITIONS COUNT [SECONDS]                prints "record PARTITION OFFSET SEQUENCE" until COUNT records were read
 * committed …                                                       like read, with isolation.level=read_committed
 * transact BOOTSTRAP TOPIC PARTITIONS COUNT ID                      commits COUNT transactions with one record per partition, and then prints "ack …" for
 *                                                                   each record; before every third transaction, aborts an additional one
 * transform BOOTSTRAP FROM TO ID                                    copies committed records of FROM to the same partition of TO, and commits the offsets
 *                                                                   of group ID with them, until standard input ends
 * group   BOOTSTRAP TOPIC GROUP [PROTOCOL [SESSION_MS]]             joins the group, and prints "assigned PARTITION …" whenever its partitions change, and
 *                                                                   "record …", until standard input ends
 * share   BOOTSTRAP TOPIC GROUP accept|hold                         joins the share group, and prints "record … DELIVERY_COUNT", and "ack …" once a record
 *                                                                   is accepted; with "hold", keeps its first records without acknowledging them
 * </pre>
 *
 * A record's value is its sequence number in decimal, padded to BYTES. Its partition is the sequence
 * number modulo PARTITIONS.
 */
public final class Exchange {
  public static void main(String[] args) throws Exception {
    switch (args[0]) {
      case "produce" -> produce(args);
      case "read", "committed" -> read(args);
      case "transact" -> transact(args);
      case "transform" -> transform(args);
      case "group" -> group(args);
      case "share" -> share(args);
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  private static void produce(String[] args) throws Exception {
    String topic = args[2];
    int partitions = Integer.parseInt(args[3]);
    int count = Integer.parseInt(args[4]);
    int bytes = Integer.parseInt(args[5]);
    double perSecond = Double.parseDouble(args[7]);
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[1]);
    properties.put("key.serializer", ByteArraySerializer.class.getName());
    properties.put("value.serializer", ByteArraySerializer.class.getName());
    AtomicInteger failures = new AtomicInteger();
    List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    try {
      for (String codec : args[6].split(",")) {
        properties.put("compression.type", codec);
        producers.add(new KafkaProducer<>(properties));
      }
      long begin = System.nanoTime();
      for (int i = 0; i < count; i++) {
        if (perSecond > 0) {
          long due = begin + (long) (i * 1e9 / perSecond);
          long wait = due - System.nanoTime();
          if (wait > 0) Thread.sleep(wait / 1_000_000, (int) (wait % 1_000_000));
        }
        int sequence = i;
        byte[] value = value(sequence, bytes);
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, sequence % partitions, null, value);
        record.headers().add("sequence", Integer.toString(sequence).getBytes(StandardCharsets.UTF_8));
        producers.get(record.partition() * producers.size() / partitions).send(record, (metadata, error) -> {
          if (error != null) {
            failures.incrementAndGet();
            System.out.println("failed " + sequence + " " + error);
          } else {
            System.out.println("ack " + metadata.partition() + " " + metadata.offset() + " " + sequence + " " + System.currentTimeMillis());
          }
        });
      }
    } finally {
      producers.forEach(KafkaProducer::close);
    }
    System.out.println("done " + failures.get());
    System.out.flush();
  }

  private static void transact(String[] args) throws Exception {
    String topic = args[2];
    int partitions = Integer.parseInt(args[3]);
    int count = Integer.parseInt(args[4]);
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[1]);
    properties.put("transactional.id", args[5]);
    properties.put("key.serializer", ByteArraySerializer.class.getName());
    properties.put("value.serializer", ByteArraySerializer.class.getName());
    try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(properties)) {
      producer.initTransactions();
      for (int i = 0; i < count; i++) {
        if (i % 3 == 0) {
          producer.beginTransaction();
          sendRound(producer, topic, partitions, i);
          producer.abortTransaction();
        }
        while (!commitRound(producer, topic, partitions, i)) producer.abortTransaction();
      }
    }
    System.out.println("done");
    System.out.flush();
  }

  /** Writes and commits one transaction. Returns false if it must be aborted and repeated. */
  private static boolean commitRound(KafkaProducer<byte[], byte[]> producer, String topic, int partitions, int round) throws Exception {
    producer.beginTransaction();
    List<Future<RecordMetadata>> sent = sendRound(producer, topic, partitions, round);
    try {
      for (Future<RecordMetadata> each : sent) each.get();
    } catch (ExecutionException error) {
      return false;
    }
    retryAfterTimeout(producer::commitTransaction);
    for (int partition = 0; partition < partitions; partition++) {
      System.out.println("ack " + partition + " " + sent.get(partition).get().offset() + " " + (round * partitions + partition));
    }
    return true;
  }

  /** Repeats a step until it does not time out. */
  private static void retryAfterTimeout(Runnable step) {
    for (; ; ) {
      try {
        step.run();
        return;
      } catch (TimeoutException error) {
        // The step is repeated after a timeout.
      }
    }
  }

  private static void transform(String[] args) throws Exception {
    String to = args[3];
    Properties reading = new Properties();
    reading.put("bootstrap.servers", args[1]);
    reading.put("group.id", args[4]);
    // A static member gets its partitions back immediately after a restart, without waiting for the
    // old session to expire.
    reading.put("group.instance.id", args[4]);
    reading.put("enable.auto.commit", "false");
    reading.put("isolation.level", "read_committed");
    reading.put("auto.offset.reset", "earliest");
    reading.put("key.deserializer", ByteArrayDeserializer.class.getName());
    reading.put("value.deserializer", ByteArrayDeserializer.class.getName());
    Properties writing = new Properties();
    writing.put("bootstrap.servers", args[1]);
    writing.put("transactional.id", args[4]);
    writing.put("key.serializer", ByteArraySerializer.class.getName());
    writing.put("value.serializer", ByteArraySerializer.class.getName());
    AtomicBoolean isStopping = stopsWithInput();
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(reading);
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(writing)) {
      retryAfterTimeout(producer::initTransactions);
      consumer.subscribe(List.of(args[2]));
      while (!isStopping.get()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(200));
        if (records.isEmpty()) continue;
        try {
          producer.beginTransaction();
          for (ConsumerRecord<byte[], byte[]> each : records) {
            producer.send(new ProducerRecord<>(to, each.partition(), each.key(), each.value(), each.headers()));
          }
          producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
          retryAfterTimeout(producer::commitTransaction);
        } catch (ProducerFencedException error) {
          throw error;
        } catch (KafkaException error) {
          retryAfterTimeout(producer::abortTransaction);
          seekToCommitted(consumer);
        }
      }
    }
    System.out.println("done");
    System.out.flush();
  }

  private static void group(String[] args) throws Exception {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[1]);
    properties.put("group.id", args[3]);
    if (args.length > 4) properties.put("group.protocol", args[4]);
    // Only classic members choose their session timeout.
    if (args.length > 5) {
      properties.put("session.timeout.ms", args[5]);
      properties.put("heartbeat.interval.ms", "1000");
    }
    properties.put("auto.offset.reset", "earliest");
    properties.put("auto.commit.interval.ms", "500");
    properties.put("key.deserializer", ByteArrayDeserializer.class.getName());
    properties.put("value.deserializer", ByteArrayDeserializer.class.getName());
    AtomicBoolean isStopping = stopsWithInput();
    Set<TopicPartition> assigned = new TreeSet<>(Comparator.comparingInt(TopicPartition::partition));
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties)) {
      consumer.subscribe(List.of(args[2]));
      boolean isFirst = true;
      while (!isStopping.get()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(200));
        if (isFirst || !assigned.equals(consumer.assignment())) {
          isFirst = false;
          assigned.clear();
          assigned.addAll(consumer.assignment());
          StringBuilder line = new StringBuilder("assigned");
          for (TopicPartition partition : assigned) line.append(' ').append(partition.partition());
          System.out.println(line);
        }
        for (ConsumerRecord<byte[], byte[]> record : records) System.out.println("record " + describe(record));
        System.out.flush();
      }
    }
    System.out.println("done");
    System.out.flush();
  }

  private static void share(String[] args) throws Exception {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[1]);
    properties.put("group.id", args[3]);
    properties.put("share.acknowledgement.mode", "explicit");
    properties.put("max.poll.records", "5");
    properties.put("key.deserializer", ByteArrayDeserializer.class.getName());
    properties.put("value.deserializer", ByteArrayDeserializer.class.getName());
    AtomicBoolean isStopping = stopsWithInput();
    try (KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(properties)) {
      consumer.subscribe(List.of(args[2]));
      while (!isStopping.get()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(200));
        if (records.isEmpty()) continue;
        for (ConsumerRecord<byte[], byte[]> record : records) {
          System.out.println("record " + describe(record) + " " + record.deliveryCount().orElseThrow());
        }
        if (args[4].equals("hold")) {
          while (!isStopping.get()) Thread.sleep(50);
          break;
        }
        for (ConsumerRecord<byte[], byte[]> record : records) consumer.acknowledge(record, AcknowledgeType.ACCEPT);
        consumer.commitSync().forEach((partition, failure) -> {
          if (failure.isPresent()) return;
          for (ConsumerRecord<byte[], byte[]> record : records.records(partition.topicPartition())) {
            System.out.println("ack " + describe(record));
          }
        });
      }
    }
    System.out.println("done");
    System.out.flush();
  }

  /** Returns "PARTITION OFFSET SEQUENCE". */
  private static String describe(ConsumerRecord<byte[], byte[]> record) {
    String value = new String(record.value(), StandardCharsets.UTF_8);
    return record.partition() + " " + record.offset() + " " + value.substring(0, value.indexOf(' '));
  }

  /** Returns a flag that is set when standard input ends. */
  private static AtomicBoolean stopsWithInput() {
    AtomicBoolean isStopping = new AtomicBoolean();
    Thread watcher = new Thread(() -> {
      try {
        while (System.in.read() >= 0) {}
      } catch (IOException error) {
        // The parent process has ended.
      }
      isStopping.set(true);
    });
    watcher.setDaemon(true);
    watcher.start();
    return isStopping;
  }

  private static void seekToCommitted(KafkaConsumer<byte[], byte[]> consumer) {
    Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(consumer.assignment());
    for (TopicPartition partition : consumer.assignment()) {
      OffsetAndMetadata position = committed.get(partition);
      if (position == null) consumer.seekToBeginning(List.of(partition));
      else consumer.seek(partition, position);
    }
  }

  private static List<Future<RecordMetadata>> sendRound(KafkaProducer<byte[], byte[]> producer, String topic, int partitions, int round) {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int partition = 0; partition < partitions; partition++) {
      int sequence = round * partitions + partition;
      ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, partition, null, value(sequence, 50));
      record.headers().add("sequence", Integer.toString(sequence).getBytes(StandardCharsets.UTF_8));
      sent.add(producer.send(record));
    }
    return sent;
  }

  private static byte[] value(int sequence, int bytes) {
    StringBuilder text = new StringBuilder(bytes + 16).append(sequence).append(' ');
    while (text.length() < bytes) text.append("the same words again and again ");
    return text.substring(0, Math.max(bytes, Integer.toString(sequence).length() + 1)).getBytes(StandardCharsets.UTF_8);
  }

  private static void read(String[] args) {
    String topic = args[2];
    int partitions = Integer.parseInt(args[3]);
    int count = Integer.parseInt(args[4]);
    long limit = System.nanoTime() + 1_000_000_000L * (args.length > 5 ? Long.parseLong(args[5]) : 60);
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[1]);
    properties.put("auto.offset.reset", "earliest");
    if (args[0].equals("committed")) properties.put("isolation.level", "read_committed");
    properties.put("key.deserializer", ByteArrayDeserializer.class.getName());
    properties.put("value.deserializer", ByteArrayDeserializer.class.getName());
    List<TopicPartition> assignment = new ArrayList<>();
    for (int i = 0; i < partitions; i++) assignment.add(new TopicPartition(topic, i));
    int seen = 0;
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties)) {
      consumer.assign(assignment);
      // Polls once more after the last expected record, to detect duplicates.
      boolean isFinalPoll = false;
      while (System.nanoTime() < limit) {
        int before = seen;
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(500))) {
          String value = new String(record.value(), StandardCharsets.UTF_8);
          String sequence = value.substring(0, value.indexOf(' '));
          String header = new String(record.headers().lastHeader("sequence").value(), StandardCharsets.UTF_8);
          if (!header.equals(sequence)) System.out.println("mixed " + sequence + " " + header);
          System.out.println("record " + record.partition() + " " + record.offset() + " " + sequence);
          seen++;
        }
        if (seen >= count && (isFinalPoll && seen == before)) break;
        if (seen >= count) isFinalPoll = true;
      }
    }
    System.out.println("done " + seen);
    System.out.flush();
  }
}
