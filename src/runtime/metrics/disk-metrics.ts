import type { HoldfastNode } from "../../core/server/node.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics about disk space and durability. */
export function exposeDisks({ logs, config, acksAfterSync }: HoldfastNode, into: Exposition): void {
  if (logs === null) return;
  const disks = [...new Set([...config.logDirs, config.metadataLogDir])].flatMap((directory) => {
    const space = logs.spaceOf(directory);
    return space === null ? [] : [{ directory, ...space }];
  });
  into.family("holdfast_disk_free_bytes", "gauge", "Usable space on the disk of a data directory.");
  for (const { directory, usableBytes } of disks) into.sample(usableBytes, { directory });
  into.family("holdfast_disk_size_bytes", "gauge", "Size of the disk of a data directory.");
  for (const { directory, totalBytes } of disks) into.sample(totalBytes, { directory });
  into.family("holdfast_disk_free_inodes", "gauge", "Free inodes on the disk of a data directory, if it has a limit.");
  for (const { directory, inodes } of disks) if (inodes !== undefined) into.sample(inodes.free, { directory });
  const full = config.isBroker ? logs.fullDirectories() : [];
  into.family("holdfast_disk_nearly_full", "gauge", "1 while a data directory takes no records from producers.");
  for (const { directory } of disks) into.sample(Number(full.includes(directory)), { directory });
  into.family("holdfast_journal_commits_total", "counter", "Syncs of a log directory's journal.");
  for (const [directory, { commits }] of logs.context.journals) into.sample(commits, { directory });
  into.gauge("holdfast_ack_after_fsync", "1 if acknowledgements wait for fsync.", Number(acksAfterSync));
}
