package holdfast;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.MetricName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** The metrics of a Java broker's socket server, read from the `/metrics` of a node that has an authorizer. */
public record LoginMetrics(Node node) {
  private static final Pattern SAMPLE = Pattern.compile("(?m)^kafka_server_socket_server_metrics_(\\w+) (\\S+)$");

  /** Returns a copy of the current values. */
  public Metrics metrics() {
    var metrics = new Metrics();
    read().forEach((name, value) ->
        metrics.addMetric(metrics.metricName(name, "socket-server-metrics"), (Measurable) (config, now) -> value));
    return metrics;
  }

  /** Java brokers of one test share a registry, which has the gauge of only one of them. */
  void registerGauge() {
    var name = new MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    KafkaYammerMetrics.defaultRegistry().newGauge(name, new Gauge<Double>() {
      @Override
      public Double value() {
        return read().get("expired-connections-killed-count");
      }
    });
  }

  private Map<String, Double> read() {
    String address = node.properties.get().getProperty(NodeProperties.HTTP);
    if (address == null) throw new NeedsJava("JMX metrics");
    try (var in = URI.create(address + "/metrics").toURL().openStream()) {
      var values = new HashMap<String, Double>();
      SAMPLE.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8)).results()
          .forEach(sample -> values.put(sample.group(1).replace('_', '-'), Double.valueOf(sample.group(2))));
      return values;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
