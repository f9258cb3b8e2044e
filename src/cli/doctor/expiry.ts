import { statSync } from "node:fs";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { ImageConfigs } from "../../core/metadata/image-configs.ts";
import type { Ports } from "../../core/ports/index.ts";
import { maxTimestamp } from "../../core/protocol/records/batch.ts";
import { wouldExpireMuch } from "../../core/server/broker/adoption.ts";
import { segmentFiles } from "../../core/server/recovery/log-walk.ts";
import { scanSegment } from "../../core/server/recovery/segment-scan.ts";
import { listStoredLogs } from "../../core/server/recovery/stored-logs.ts";
import { sizeAndAgeOf } from "../../core/storage/deletion/retention-limits.ts";
import { readBytes, readVersionStamp } from "../../core/storage/directories/meta-properties.ts";
import { finding, located, type MoveFinding } from "./verdict.ts";

const TIME_ENTRY_BYTES = 12;

/** Reports the topics of which this node's configs would delete much. Throws DiskError. */
export function checkExpiry(ports: Ports, config: NodeConfig, image: MetadataImage): MoveFinding[] {
  const { disk, clock } = ports;
  const configs = new ImageConfigs(config);
  const directories = config.logDirs.filter((path) => disk.exists(path));
  const topics = new Set<string>();
  for (const { topic, path } of directories.flatMap((each) => listStoredLogs(disk, each))) {
    if (topics.has(topic) || !image.topics.byName.has(topic) || !disk.exists(path)) continue;
    const segments = segmentFiles(disk, path).flatMap((file) => {
      // Apache Kafka may still be running, and delete a segment.
      const stats = statSync(file, { throwIfNoEntry: false });
      if (stats === undefined) return [];
      return { size: stats.size, ageMs: () => clock.wallMs() - (newestTimestamp(ports, file) ?? stats.mtimeMs) };
    });
    if (wouldExpireMuch(segments, sizeAndAgeOf(configs.valuesOf(topic, image).log))) topics.add(topic);
  }
  if (topics.size === 0) return [finding("note", "retention", "No partition is far beyond its limits.")];
  const isHeld =
    configs.isRetentionHeld(image) || directories.some((path) => readVersionStamp(disk, path)?.isAdopting ?? true);
  const outcome = isHeld
    ? "Otherwise Holdfast holds retention until you run `holdfast retention release`."
    : "Or set holdfast.retention.hold=true, because only the first start on a directory holds retention by itself.";
  return [...topics].flatMap((topic) => {
    const { retentionMs, retentionBytes } = configs.valuesOf(topic, image).log;
    const detail = `retention.ms=${retentionMs} and retention.bytes=${retentionBytes} would delete much that Apache Kafka was keeping.`;
    return located(`topic ${topic}`, [
      finding(
        isHeld ? "warning" : "obstacle",
        "retention",
        detail,
        `Give the node the limits that Apache Kafka had. ${outcome}`,
      ),
    ]);
  });
}

/** Returns null if no record has a timestamp. The time index of a closed segment ends with the newest. */
function newestTimestamp(ports: Ports, segment: string): number | null {
  const index = Buffer.from(readBytes(ports.disk, segment.replace(/log$/, "timeindex")) ?? []);
  const indexed = index.length < TIME_ENTRY_BYTES ? 0 : Number(index.readBigInt64BE(index.length - TIME_ENTRY_BYTES));
  if (indexed > 0) return indexed;
  let newest = -1;
  for (const { batch } of scanSegment(ports, segment))
    if (batch !== null) newest = Math.max(newest, maxTimestamp(batch, 0));
  return newest < 0 ? null : newest;
}
