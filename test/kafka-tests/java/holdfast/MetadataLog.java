package holdfast;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.KRaftVersion;

/** Kafka's own metadata cache, filled by replaying the metadata log that a Holdfast node writes. */
public final class MetadataLog {
  /** A node writes a record before it applies it, and the file does not show when that happens. */
  private static final long APPLY_MS = 120;

  private final KRaftMetadataCache cache;
  private final Path segment;
  private MetadataImage image = MetadataImage.EMPTY;
  private int position;
  private long endOffset;

  MetadataLog(KafkaConfig config) {
    cache = new KRaftMetadataCache(config.nodeId(), () -> KRaftVersion.KRAFT_VERSION_0);
    segment = Path.of(config.metadataLogDir(), "__cluster_metadata-0", "00000000000000000000.log");
  }

  public synchronized long endOffset() {
    cache();
    return endOffset;
  }

  public synchronized KRaftMetadataCache cache() {
    try {
      if (Files.exists(segment) && Files.size(segment) > position) replay(Files.readAllBytes(segment));
      return cache;
    } catch (IOException | InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  private void replay(byte[] bytes) throws InterruptedException {
    var delta = new MetadataDelta.Builder().setImage(image).build();
    boolean hasChanged = false;
    var unread = ByteBuffer.wrap(bytes, position, bytes.length - position).slice();
    for (var batch : MemoryRecords.readableRecords(unread).batches()) {
      position += batch.sizeInBytes();
      endOffset = batch.nextOffset();
      if (batch.isControlBatch()) continue;
      for (var record : batch) {
        var value = new ByteBufferAccessor(record.value());
        var message = MetadataRecordSerde.INSTANCE.read(value, record.valueSize()).message();
        if (message.getClass().getSimpleName().matches(".*TransactionRecord|NoOpRecord")) continue;
        delta.replay(message);
        hasChanged = true;
      }
    }
    if (!hasChanged) return;
    image = delta.apply(new MetadataProvenance(endOffset - 1, 0, 0, true));
    Thread.sleep(APPLY_MS);
    cache.setImage(image);
  }
}
