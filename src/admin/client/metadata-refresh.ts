/**
 * Metadata refresh interval, in ms. Readers and producers refresh metadata to discover new
 * partitions, new leaders and recreated topics.
 */
export const METADATA_REFRESH_MS = 5_000;
