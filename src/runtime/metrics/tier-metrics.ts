import type { Tiers } from "../../core/tiers/tiers.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics of tiered storage. Only its leader reports a partition. Yields after each partition. */
export function* exposeTiers(tiers: Tiers, into: Exposition): Iterable<void> {
  const { stats } = tiers.parts.context;
  into.single("holdfast_remote_copied_bytes_total", stats.copiedBytes);
  into.single("holdfast_remote_fetched_bytes_total", stats.fetchedBytes);
  into.single("holdfast_remote_deleted_segments_total", stats.deletedSegments);
  into.single("holdfast_remote_task_errors_total", stats.taskErrors);
  into.single("holdfast_remote_read_errors_total", stats.readErrors);
  const unsavedMs = tiers.parts.context.ports.clock.monotonicMs() - tiers.saver.savedMs;
  into.family("holdfast_remote_state_age_seconds");
  into.sample(Math.round(unsavedMs) / 1000, {});
  const rows = [];
  for (const tiered of [...tiers.logs.values()]) {
    const { topic, partition, remote } = tiered.log;
    if (tiered.partition.isLeader && remote !== null) rows.push({ labels: { topic, partition }, ...tiered.usage() });
    yield;
  }
  into.family("holdfast_remote_bytes");
  for (const { labels, remoteBytes } of rows) into.sample(remoteBytes, labels);
  into.family("holdfast_remote_pending_bytes");
  for (const { labels, pendingBytes } of rows) into.sample(pendingBytes, labels);
  into.family("holdfast_remote_pending_seconds");
  for (const { labels, pendingMs } of rows) into.sample(pendingMs / 1000, labels);
}
