import { BACKUP_PLACE, NO_MOMENT, type PlaceReport, parsePlaceReport } from "../../base/backup-time.ts";
import { escapeControls } from "../../base/control-characters.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { durationText, type Finding, finding } from "./findings.ts";

const MAX_AGE = "holdfast.backup.max.age.ms";
/** A nightly backup may take two hours. */
const NIGHTLY_MAX_AGE_MS = 26 * 3_600_000;
/** A continuous backup reports only every minute or two. */
const CONTINUOUS_MAX_AGE_MS = 300_000;

/** What `create` or `run` has last reported about a place. Its `location` is empty if that is unknown. */
export interface BackupPlace extends PlaceReport {
  /** The configs with its reports. */
  readonly names: readonly string[];
  readonly ageMs: number;
}

export function backupPlaces(config: NodeConfig, image: MetadataImage, nowMs: number): BackupPlace[] {
  const values = new ImageConfigs(config).brokerValues(image);
  const timeMs = values.number("holdfast.backup.time.ms");
  const intervalMs = values.number("holdfast.backup.interval.ms");
  const reports = [...image.configs.of(ConfigResource.broker, "")].flatMap(([name, text]) => {
    const report = name.startsWith(BACKUP_PLACE) ? parsePlaceReport(text) : null;
    // An operator deletes the interval when no continuous backup is expected any more.
    return report === null || (report.intervalMs > 0 && intervalMs === 0) ? [] : { ...report, name };
  });
  // `run` covers the backups that `create` adds to its place, but not the reverse.
  const rank = ({ intervalMs, timeMs }: PlaceReport): number => (intervalMs > 0 ? Number.POSITIVE_INFINITY : timeMs);
  const byPlace = Map.groupBy(reports, ({ location }) => location);
  const places: Omit<BackupPlace, "ageMs">[] = [...byPlace.values()].map((own) => ({
    ...own.reduce((best, each) => (rank(each) > rank(best) ? each : best)),
    names: own.map(({ name }) => name).sort(),
  }));
  // Neither a promotion nor an earlier release names a place.
  if (places.length === 0 && timeMs > 0) places.push({ names: [], location: "", timeMs, intervalMs });
  // A time in the future proves no backup.
  return places.map((place) => ({ ...place, ageMs: Math.abs(nowMs - place.timeMs) }));
}

/** The messages are the same on all nodes, so that `status` shows each once. */
export function backupFindings(config: NodeConfig, image: MetadataImage, nowMs: number): Finding[] {
  const setMs = new ImageConfigs(config).brokerValues(image).number(MAX_AGE);
  if (setMs === 0) return [];
  const places = backupPlaces(config, image, nowMs);
  const overdue = (state: string, maxAgeMs: number, more = ""): Finding => {
    const message = `${state}: one is expected every ${durationText(maxAgeMs)}. Check the output of \`holdfast backup\`, or change ${MAX_AGE}.`;
    return finding("backup-old", null, message + more);
  };
  if (places.length === 0) return setMs > 0 ? [overdue("No complete backup has been reported", setMs)] : [];
  return places.flatMap(({ names, location, timeMs, intervalMs, ageMs }) => {
    const defaultMs = intervalMs > 0 ? Math.max(CONTINUOUS_MAX_AGE_MS, 3 * intervalMs) : NIGHTLY_MAX_AGE_MS;
    const maxAgeMs = setMs < 0 ? defaultMs : setMs;
    if (ageMs <= maxAgeMs) return [];
    if (location === "") return overdue("The last complete backup is overdue", maxAgeMs);
    const where = escapeControls(location).replaceAll("\n", "\\n");
    return overdue(
      timeMs === NO_MOMENT
        ? `${where} has lost objects, and has no complete backup`
        : `The last complete backup in ${where} is overdue`,
      maxAgeMs,
      ` If that backup location is no longer used, run \`holdfast config delete broker ${names.join(" ")}\`.`,
    );
  });
}
