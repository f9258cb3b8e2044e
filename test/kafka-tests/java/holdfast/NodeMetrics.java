package holdfast;

import static holdfast.StandIns.standIn;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.Metric;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.junit.platform.commons.support.ReflectionSupport;

/** A Java broker's metrics, read from the `/metrics` of a node that has an authorizer or a test in stand-ins.txt. */
public record NodeMetrics(Node node) {
  static final String SOCKET_SERVER = "kafka_server_socket_server_metrics_";
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w\\S+) ([-\\d.e+]+)$");

  /** Returns the throttle times for a test in stand-ins.txt, and otherwise a copy of the socket server's values. */
  public Metrics metrics() {
    if (Scope.current().hasAllStandIns()) return ThrottleTimes.metrics();
    var metrics = new Metrics();
    read().forEach((sample, value) -> {
      if (!sample.startsWith(SOCKET_SERVER)) return;
      String name = sample.substring(SOCKET_SERVER.length()).replace('_', '-');
      metrics.addMetric(metrics.metricName(name, "socket-server-metrics"), (Measurable) (config, now) -> value);
    });
    return metrics;
  }

  /** Java nodes of one test share a registry, which has the metrics of only one of them. */
  void register() {
    var name = new MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    KafkaYammerMetrics.defaultRegistry().newGauge(name, new Gauge<Double>() {
      @Override
      public Double value() {
        return get(SOCKET_SERVER + "expired_connections_killed_count");
      }
    });
    if (node.bootstrap == null || !Scope.current().hasAllStandIns()) return;
    registerMeter(
        new MetricName("kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec"),
        () -> get("kafka_controller_controllerstats_uncleanleaderelections_total"));
  }

  /** Registers a meter until the test ends. The registry's public methods accept only meters that it counts itself. */
  static void registerMeter(MetricName name, DoubleSupplier count) {
    var registry = KafkaYammerMetrics.defaultRegistry();
    var meter = standIn(Meter.class, Map.of(
        "count", args -> (long) count.getAsDouble(),
        "processWith", args -> null,
        "stop", args -> null));
    var add = ReflectionSupport.findMethod(MetricsRegistry.class, "getOrAdd", MetricName.class, Metric.class);
    ReflectionSupport.invokeMethod(add.orElseThrow(), registry, name, meter);
    Scope.current().cleanups.add(() -> registry.removeMetric(name));
  }

  double get(String sample) {
    return read().get(sample);
  }

  private static InputStream open(String url) throws IOException {
    var connection = URI.create(url).toURL().openConnection();
    connection.setRequestProperty("Authorization", "Bearer " + NodeProperties.METRICS_TOKEN);
    return connection.getInputStream();
  }

  private Map<String, Double> read() {
    String address = node.properties.get().getProperty(NodeProperties.HTTP);
    if (address == null) throw new NeedsJava("JMX metrics");
    try (var in = open(address + "/metrics")) {
      var values = new HashMap<String, Double>();
      SAMPLE.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8)).results()
          .forEach(sample -> values.put(sample.group(1), Double.valueOf(sample.group(2))));
      return values;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
