import type { NodeConfig } from "../../config/node-config.js";
import type { MetadataImage } from "../../metadata/image.js";
import { ImageConfigs } from "../../metadata/image-configs.js";
import { durationText, type Finding, finding } from "./findings.js";

const MAX_AGE = "holdfast.backup.max.age.ms";
/** A nightly backup may take two hours. */
const NIGHTLY_MAX_AGE_MS = 26 * 3_600_000;
/** A continuous backup reports only once a minute. */
const CONTINUOUS_MAX_AGE_MS = 300_000;

/** Returns the age of the last complete backup, in ms; null if none has been reported. */
export function backupAgeMs(config: NodeConfig, image: MetadataImage, nowMs: number): number | null {
  const timeMs = new ImageConfigs(config).brokerValues(image).number("holdfast.backup.time.ms");
  return timeMs <= 0 ? null : Math.max(0, nowMs - timeMs);
}

/** The message is the same on all nodes, so that `status` shows it once. */
export function backupFindings(config: NodeConfig, image: MetadataImage, nowMs: number): Finding[] {
  const values = new ImageConfigs(config).brokerValues(image);
  const [timeMs, intervalMs, setMs] = [
    values.number("holdfast.backup.time.ms"),
    values.number("holdfast.backup.interval.ms"),
    values.number(MAX_AGE),
  ];
  const defaultMs = intervalMs > 0 ? Math.max(CONTINUOUS_MAX_AGE_MS, 3 * intervalMs) : NIGHTLY_MAX_AGE_MS;
  const maxAgeMs = setMs < 0 ? defaultMs : setMs;
  const isOld = timeMs > 0 ? nowMs - timeMs > maxAgeMs : setMs > 0;
  if (maxAgeMs === 0 || !isOld) return [];
  const state = timeMs > 0 ? "The last complete backup is overdue" : "No complete backup has been reported";
  const message = `${state}: one is expected every ${durationText(maxAgeMs)}. Check the output of \`holdfast backup\`, or change ${MAX_AGE}.`;
  return [finding("backup-old", null, message)];
}
