package kafka.server;

import holdfast.Node;
import holdfast.Ports;
import holdfast.Replicas;
import holdfast.StandIns;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.server.ServerSocketFactory;

/** Shadows Kafka's class. The broker and the controller of one node share one Holdfast process. */
public class SharedServer {
  final Node node;
  final StandIns standIns;
  final Replicas replicas;
  private final MetaPropertiesEnsemble ensemble;

  public SharedServer(
      KafkaConfig config,
      MetaPropertiesEnsemble ensemble,
      Time time,
      Metrics metrics,
      CompletableFuture<Map<Integer, InetSocketAddress>> voters,
      Collection<InetSocketAddress> bootstrapServers,
      FaultHandlerFactory faults,
      ServerSocketFactory sockets) {
    this.ensemble = ensemble;
    var released = new HashMap<String, Object>(config.originals());
    // Tests read this to choose the versions of their requests.
    released.put("unstable.api.versions.enable", "false");
    Ports ports = sockets instanceof Ports prebound ? prebound : new Ports();
    node = new Node(new KafkaConfig(released, false), ensemble, voters, ports);
    standIns = new StandIns(node);
    replicas = new Replicas(node);
  }

  public MetaPropertiesEnsemble metaPropsEnsemble() { return ensemble; }
  public String clusterId() { return ensemble.clusterId().orElseThrow(); }
  public KafkaConfig brokerConfig() { return node.config; }
  public KafkaConfig controllerConfig() { return node.config; }
  public MetadataLoader loader() { return node.isRunning() ? standIns.loader() : null; }
  public KafkaRaftManager<?> raftManager() { return standIns.raftManager(); }
  public void stopForBroker() {}
  public void stopForController() {}
}
