import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/**
 * Counts words with Kafka Streams, exactly once. It uses a topic of lines, a repartition topic of
 * words, a store with its changelog, and a topic of counts.
 *
 * <pre>
 * BOOTSTRAP APPLICATION LINES COUNTS DIRECTORY classic|streams   runs until standard input ends, then prints "done"
 * </pre>
 *
 * For each occurrence of a word, writes the word's new count in decimal. A word that occurs three
 * times thus has the counts 1, 2 and 3.
 */
public final class WordCount {
  public static void main(String[] args) throws Exception {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[0]);
    properties.put("application.id", args[1]);
    properties.put("state.dir", args[4]);
    properties.put("processing.guarantee", "exactly_once_v2");
    // Without a cache, every change of a count is written, not only the last one.
    properties.put("statestore.cache.max.bytes", "0");
    // A static member gets its partitions back immediately after a restart, without waiting for the
    // old session to expire.
    if (args[5].equals("classic")) properties.put("group.instance.id", "one");
    else {
      // Streams groups have no static members.
      properties.put("group.protocol", "streams");
      properties.put("num.stream.threads", "2");
    }
    properties.put("auto.offset.reset", "earliest");

    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(args[2], Consumed.with(Serdes.ByteArray(), Serdes.String()))
        .flatMapValues(line -> List.of(line.trim().split(" +")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count()
        .toStream()
        .mapValues(count -> Long.toString(count))
        .to(args[3], Produced.with(Serdes.String(), Serdes.String()));

    try (KafkaStreams streams = new KafkaStreams(builder.build(), properties)) {
      streams.setUncaughtExceptionHandler(error -> {
        System.out.println("failed " + error);
        return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
      });
      streams.start();
      while (System.in.read() >= 0) {}
    }
    System.out.println("done");
    System.out.flush();
  }
}
