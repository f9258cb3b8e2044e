package holdfast;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.util.BatchFileWriter;
import org.apache.kafka.server.common.MetadataVersion;

/** The first records of a test's cluster. Tests default to an unreleased metadata version, which is lowered. */
final class Bootstrap {
  private static final int CRC_AT = 17;
  /** A FeatureLevelRecord ends with its level and the number of its tagged fields. */
  private static final int LEVEL_FROM_END = 3;

  private Bootstrap() {}

  /** Writes the records that the test passed in memory. Those in the formatter's snapshot take precedence. */
  static void write(BootstrapMetadata records, Path directory) throws IOException {
    Path file = directory.resolve("bootstrap.checkpoint");
    Files.deleteIfExists(file);
    try (var writer = BatchFileWriter.open(file)) {
      writer.append(records.records());
    }
    lowerMetadataVersion(file);
    Path snapshot = directory.resolve("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint");
    if (Files.exists(snapshot)) lowerMetadataVersion(snapshot);
  }

  private static void lowerMetadataVersion(Path file) throws IOException {
    short latest = MetadataVersion.LATEST_PRODUCTION.featureLevel();
    byte[] bytes = Files.readAllBytes(file);
    int at = 0;
    for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
      for (var record : batch) {
        if (batch.isControlBatch()) continue;
        ByteBuffer value = record.value();
        var message = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(value), record.valueSize()).message();
        if (message instanceof FeatureLevelRecord feature
            && feature.name().equals(MetadataVersion.FEATURE_NAME)
            && feature.featureLevel() > latest) {
          value.putShort(value.limit() - LEVEL_FROM_END, latest);
        }
      }
      var crc = new CRC32C();
      crc.update(bytes, at + CRC_AT + 4, batch.sizeInBytes() - CRC_AT - 4);
      ByteBuffer.wrap(bytes).putInt(at + CRC_AT, (int) crc.getValue());
      at += batch.sizeInBytes();
    }
    Files.write(file, bytes);
  }
}
