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
  into.single("holdfast_damaged_replicas", damaged);
  into.single("holdfast_holes", holes);
  into.single("holdfast_holes_found_total", stats.holesFound);
  into.single("holdfast_holes_repaired_total", stats.holesRepaired);
  into.single("holdfast_repaired_bytes_total", stats.repairedBytes);
  into.single("holdfast_logs_damaged_total", stats.logsDamaged);
  into.single("holdfast_logs_refetched_total", stats.logsRefetched);
  into.single("holdfast_indexes_rebuilt_total", stats.indexesRebuilt);
  into.single("holdfast_scrubbed_bytes_total", stats.scrubbedBytes);
  into.single("holdfast_scrub_passes_total", stats.scrubPasses);
  into.single("holdfast_set_aside_folders", setAsideData.length);
  into.single("holdfast_set_aside_bytes", setAsideBytes);
  into.single("holdfast_undo_kept_bytes", kept.bytes);
  into.single("holdfast_undo_gave_way_bytes_total", retained.gaveWay.bytes);
  into.single("holdfast_metadata_log_damaged", isVoterShort ? 1 : 0);
  into.single("holdfast_clock_distrusted", isClockTrusted ? 0 : 1);
}
