import type { Attribute, DataPoint } from "./otlp.ts";

/** Maximum length of a series' name and labels together. */
const MAX_SERIES_CHARS = 500;
const MAX_LABELS = 20;
/** Maximum number of series of one client. */
export const MAX_CLIENT_SERIES = 1000;
/** The broker sets these labels itself, and Prometheus sets the last two. */
const RESERVED_LABELS = ["client_id", "client_instance_id", "job", "instance"];

/** The latest value of a client's metric, with a name and labels that are valid in Prometheus. */
export interface Series {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly isCounter: boolean;
  readonly value: number;
}

export interface CollectedSeries {
  /** The series by their name and labels. */
  readonly series: ReadonlyMap<string, Series>;
  /** Whether a limit excluded any data points. */
  readonly isIncomplete: boolean;
}

/**
 * Returns at most `limit` series of the points whose names begin with one of `prefixes`. Changes are
 * added to the `previous` values.
 */
export function collectSeries(
  points: Iterable<DataPoint>,
  prefixes: readonly string[],
  previous: ReadonlyMap<string, Series>,
  limit: number,
): CollectedSeries {
  const series = new Map<string, Series>();
  let isIncomplete = false;
  let pointsLeft = 2 * MAX_CLIENT_SERIES;
  for (const point of points) {
    // Points that are not kept take time too.
    if (pointsLeft-- === 0) return { series, isIncomplete: true };
    // Java reports NaN for a metric without samples.
    if (!Number.isFinite(point.value)) continue;
    if (!prefixes.some((each) => each === "*" || point.name.startsWith(each))) continue;
    if (series.size >= limit) return { series, isIncomplete: true };
    if (isTooLarge(point)) {
      isIncomplete = true;
      continue;
    }
    const name = toName(point.name.replace(/^org\.apache\.kafka\./, ""));
    const labels = toLabels([...point.resource, ...point.attributes]);
    const key = JSON.stringify([name, labels]);
    const value = point.value + (point.isDelta ? (previous.get(key)?.value ?? 0) : 0);
    series.set(key, { name, labels, isCounter: point.isMonotonic, value });
  }
  return { series, isIncomplete };
}

function isTooLarge({ name, resource, attributes }: DataPoint): boolean {
  if (resource.length + attributes.length > MAX_LABELS) return true;
  return [name, ...resource, ...attributes].flat().reduce((sum, text) => sum + text.length, 0) > MAX_SERIES_CHARS;
}

/** Prometheus treats an empty label like a missing one, and reserves names that begin with two underscores. */
function toLabels(attributes: readonly Attribute[]): Record<string, string> {
  const labels = attributes
    .map(([key, value]) => [toName(key).replace(/^[\d_]+/, ""), value])
    .filter(([name, value]) => name !== "" && value !== "" && !RESERVED_LABELS.includes(name));
  return Object.fromEntries(labels.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)));
}

function toName(text: string): string {
  return text.replace(/\W/g, "_");
}
