import { readdirSync } from "node:fs";
import { residentMegabytes } from "../../test/support/resident-memory.ts";
import { median } from "../../test/support/statistics.ts";

/** A shorter soak is not judged, because the heap is still growing to its working size. */
const MIN_JUDGED_MINUTES = 30;
/** Growth from the third quarter of a soak to the fourth that still counts as flat. */
const MAX_GROWTH = 0.05;

/** The resources of a broker between two rounds of a soak. */
export interface Sample {
  readonly minute: number;
  readonly residentMegabytes: number;
  readonly descriptors: number;
}

/** Requires Linux. */
export function sampleProcess(pid: number, minute: number): Sample {
  return {
    minute,
    residentMegabytes: Math.round(residentMegabytes(pid)),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
  };
}

/** Returns the highest resident size that a process has had. Requires Linux. */
export function peakMegabytes(pid: number): number {
  return Math.round(residentMegabytes(pid, "VmHWM"));
}

/** Returns a sentence for each resource that is not flat in the second half of a soak. */
export function findLeaks(samples: readonly Sample[]): string[] {
  const minutes = samples.at(-1)?.minute ?? 0;
  if (minutes < MIN_JUDGED_MINUTES) return [];
  const quarters = [3, 4].map((quarter) =>
    samples.filter(({ minute }) => Math.ceil((4 * minute) / minutes) === quarter),
  );
  const resources = [
    ["residentMegabytes", "MB of memory"],
    ["descriptors", "descriptors"],
  ] as const;
  return resources.flatMap(([field, unit]) => {
    const [third, fourth] = quarters.map((quarter) => median(quarter.map((sample) => sample[field])));
    if (fourth <= third * (1 + MAX_GROWTH)) return [];
    return [`The median grew from ${third} to ${fourth} ${unit} between the soak's last two quarters.`];
  });
}
