package holdfast;

import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.server.ServerSocketFactory;

/** The ports of one node's listeners. Kafka's test kit passes them to the node as its socket factory. */
public final class Ports implements ServerSocketFactory {
  private static final AtomicInteger TAKEN = new AtomicInteger();
  private final Map<String, Integer> byListener = new ConcurrentHashMap<>();

  /**
   * Returns a free port. The run has its own network namespace, and the range lies below the ephemeral ports, so no
   * client takes a broker's port while the broker is down.
   */
  static int next() {
    return 20_000 + TAKEN.getAndIncrement() % 10_000;
  }

  /** Returns the listener's port. A new listener gets `wanted`, or a free port if that is 0. */
  public int assign(String listener, int wanted) {
    return byListener.computeIfAbsent(listener.toUpperCase(Locale.ROOT), name -> wanted == 0 ? next() : wanted);
  }

  public int of(String listener) {
    Integer port = byListener.get(listener.toUpperCase(Locale.ROOT));
    if (port == null) throw new KafkaException("The node has no listener " + listener);
    return port;
  }

  Map<String, Integer> all() {
    return byListener;
  }

  @Override
  public ServerSocketChannel openServerSocket(String listener, InetSocketAddress address, int backlog, int buffer) {
    throw new UnsupportedOperationException("Holdfast opens its own sockets");
  }
}
