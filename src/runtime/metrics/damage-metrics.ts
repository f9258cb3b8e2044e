import type { HoldfastNode } from "../../core/server/node.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics about damage, repairs, and set-aside and kept data. */
export function exposeDamage(node: HoldfastNode, into: Exposition): void {
  const { logs, raft } = node;
  if (logs === null || raft === null) return;
  const replicas = node.partitions().flatMap(({ log }) => log ?? []);
  const holes = replicas.reduce((sum, log) => sum + log.holes.all.length, 0);
  const damaged = replicas.filter((log) => log.damage !== null || log.holes.all.length > 0).length;
  const { repairStats: stats, isClockTrusted, kept, retained } = logs.context;
  const { setAsideData } = logs;
  const setAsideBytes = setAsideData.reduce((sum, { bytes }) => sum + bytes, 0);
  const isVoterShort = raft.standing.state === "short" || raft.standing.state === "amnesiac";
  into.gauge("holdfast_damaged_replicas", "Replicas that lack records or have bad batches.", damaged);
  into.gauge("holdfast_holes", "Bad or missing ranges inside logs that are not repaired yet.", holes);
  into.counter("holdfast_holes_found_total", "Bad or missing ranges that were found inside logs.", stats.holesFound);
  into.counter("holdfast_holes_repaired_total", "Ranges that were fetched from another replica.", stats.holesRepaired);
  into.counter("holdfast_repaired_bytes_total", "Bytes that were fetched to repair such ranges.", stats.repairedBytes);
  into.counter("holdfast_logs_damaged_total", "Logs whose end was found missing or damaged.", stats.logsDamaged);
  into.counter("holdfast_logs_refetched_total", "Damaged logs that have caught up again.", stats.logsRefetched);
  into.counter("holdfast_indexes_rebuilt_total", "Damaged indexes that were rebuilt.", stats.indexesRebuilt);
  into.counter("holdfast_scrubbed_bytes_total", "Bytes that the scrubber has checked.", stats.scrubbedBytes);
  into.counter("holdfast_scrub_passes_total", "Complete passes of the scrubber over all logs.", stats.scrubPasses);
  into.gauge("holdfast_set_aside_folders", "Folders with records that were set aside.", setAsideData.length);
  into.gauge("holdfast_set_aside_bytes", "Size of the set-aside records, in bytes.", setAsideBytes);
  into.gauge("holdfast_undo_kept_bytes", "Size of the data that is kept on disk for an undo, in bytes.", kept.bytes);
  into.counter(
    "holdfast_undo_gave_way_bytes_total",
    "Kept bytes that were erased early to make room.",
    retained.gaveWay.bytes,
  );
  into.gauge(
    "holdfast_metadata_log_damaged",
    "1 while this node lacks metadata that it may have had.",
    isVoterShort ? 1 : 0,
  );
  into.gauge(
    "holdfast_clock_distrusted",
    "1 while this broker's clock is ahead of the others, so that it deletes nothing by age.",
    isClockTrusted ? 0 : 1,
  );
}
