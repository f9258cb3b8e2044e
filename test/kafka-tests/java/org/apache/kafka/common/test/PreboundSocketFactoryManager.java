package org.apache.kafka.common.test;

import holdfast.Ports;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.server.ServerSocketFactory;

/** Shadows Kafka's class, which binds sockets on all addresses and keeps them. This one only picks ports. */
public class PreboundSocketFactoryManager implements AutoCloseable {
  private final Map<Integer, Ports> nodes = new ConcurrentHashMap<>();

  public ServerSocketFactory getOrCreateSocketFactory(int node) {
    return portsOf(node);
  }

  public int getOrCreatePortForListener(int node, String listener) {
    return portsOf(node).assign(listener, 0);
  }

  @Override
  public void close() {}

  private Ports portsOf(int node) {
    return nodes.computeIfAbsent(node, id -> new Ports());
  }
}
