import type { HoldfastNode } from "../../core/server/node.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics about disk space and durability. */
export function exposeDisks({ logs, config, acksAfterSync }: HoldfastNode, into: Exposition): void {
  if (logs === null) return;
  const disks = [...new Set([...config.logDirs, config.metadataLogDir])].flatMap((directory) => {
    const space = logs.spaceOf(directory);
    return space === null ? [] : [{ directory, ...space }];
  });
  into.family("holdfast_disk_free_bytes");
  for (const { directory, usableBytes } of disks) into.sample(usableBytes, { directory });
  into.family("holdfast_disk_size_bytes");
  for (const { directory, totalBytes } of disks) into.sample(totalBytes, { directory });
  into.family("holdfast_disk_free_inodes");
  for (const { directory, inodes } of disks) if (inodes !== undefined) into.sample(inodes.free, { directory });
  const full = config.isBroker ? logs.fullDirectories() : [];
  into.family("holdfast_disk_nearly_full");
  for (const { directory } of disks) into.sample(Number(full.includes(directory)), { directory });
  into.family("holdfast_journal_commits_total");
  for (const [directory, { commits }] of logs.context.journals) into.sample(commits, { directory });
  into.single("holdfast_ack_after_fsync", Number(acksAfterSync));
}
