// Formats numbers, sizes and durations for the pages.

import { formatBytes } from "../core/base/text.ts";

export { formatBytes };

export function count(value: number): string {
  return value < 0 ? "–" : value.toLocaleString("en");
}

/** Formats a number with its noun, such as "1 topic" or "2 topics". */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

const TIME_UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

/**
 * Formats a time span in the largest unit that gives a value of at least two, to keep the rounding
 * error small.
 */
export function formatDuration(ms: number): string {
  if (ms < 1000) return "less than a second";
  const [name, size] = TIME_UNITS.find(([, each]) => ms >= 2 * each) ?? TIME_UNITS[3];
  return counted(Math.round(ms / size), name);
}

/** Length in ms of the unit that ends a config's name. */
const CONFIG_UNITS: Readonly<Record<string, number>> = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 };
const SIZE_CONFIG = /\.bytes(\.|$)|\.(buffer|fetch|segment|batch|message)\.size$|\.memory$/;

/**
 * Returns a config's duration or size in a readable unit, such as "7 days". Returns null for other
 * configs, and for values that mean something special.
 */
export function configQuantity(name: string, text: string | null): string | null {
  const unitMs = CONFIG_UNITS[name.slice(name.lastIndexOf(".") + 1)];
  if ((unitMs === undefined && !SIZE_CONFIG.test(name)) || !/^-?\d+$/.test(text ?? "")) return null;
  const value = Number(text);
  if (value > Number.MAX_SAFE_INTEGER || (value === -1 && name.includes("retention."))) return "unlimited";
  if (value <= 0) return null;
  if (unitMs === undefined) return `${formatBytes(value)}${name.endsWith(".per.second") ? "/s" : ""}`;
  const ms = value * unitMs;
  const [unit, size] = TIME_UNITS.find(([, each]) => ms % each === 0) ?? ["millisecond", 1];
  return size <= 1000 && ms > 600_000 ? `about ${formatDuration(ms)}` : counted(ms / size, unit);
}

/** Formats the offsets from `from` up to, but not including, `to`. Returns null if there are none. */
export function formatOffsets(from: number, to: number): string | null {
  if (from < 0 || to <= from) return null;
  return to === from + 1 ? count(from) : `${count(from)}–${count(to - 1)}`;
}
