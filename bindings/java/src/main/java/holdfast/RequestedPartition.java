package holdfast;

/** A partition that a request names. The offset is the one that it commits or fetches, and null for other APIs. */
public record RequestedPartition(String topic, int partition, Long offset) {}
