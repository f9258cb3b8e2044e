package kafka.server;

import org.apache.kafka.metadata.MetadataCache;

/**
 * Replaces Kafka's trait while the harness is compiled, so that `BrokerServer` need not declare its many methods.
 * Tests run with the real trait.
 */
public interface KafkaBroker {
  /** Declared so that the compiler adds the bridge method for this return type. */
  MetadataCache metadataCache();
}
