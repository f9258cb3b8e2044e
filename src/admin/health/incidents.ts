// Sorts a cluster's problems into causes and their effects, for `status` and the console.

import { type Cause, type Finding, ruleOf } from "../../core/server/health/findings.ts";
import { ABSENCES, OUTAGES, SUSPICIONS } from "./summary.ts";

export interface Incident {
  /** Findings of one kind, such as one for each broker that is down. */
  readonly causes: readonly Finding[];
  readonly effects: readonly Finding[];
}

/** Signs that a node is out of service. They are causes only if no fault of that node explains them. */
const SYMPTOMS: readonly string[] = [...ABSENCES, "broker-behind", "controller-missing"];
/** Faults that take a node out of service. */
const DISABLING: readonly string[] = [
  "history-diverged",
  "disk-hung",
  "disk-slow",
  "directory-offline",
  "replica-damaged",
  "metadata-damaged",
  "disk-full",
  "link-broken",
  "cut-off",
] satisfies Cause[];

/** Groups the problems among the ordered findings. The incident that affects partitions comes first. */
export function findIncidents(findings: readonly Finding[]): Incident[] {
  const problems = findings.filter(({ level }) => level === "problem");
  const faultBehind = (symptom: Finding): Finding =>
    problems.find(({ cause, node }) => node === symptom.node && DISABLING.includes(cause)) ?? symptom;
  const symptom = problems.find(({ cause }) => SYMPTOMS.includes(cause));
  const worst = problems.find(({ cause }) => OUTAGES.includes(cause));
  // A broker that is merely behind explains neither a missing controller nor a missing leader.
  const isExplained = symptom !== undefined && (ABSENCES.includes(symptom.cause) || !worst?.cause.startsWith("no-"));
  const main = isExplained ? faultBehind(symptom) : worst;
  const rootOf = (each: Finding): Finding => {
    if (OUTAGES.includes(each.cause)) return main ?? each;
    if (SYMPTOMS.includes(each.cause)) return faultBehind(each);
    if (!SUSPICIONS.includes(each.cause) || DISABLING.includes(each.cause)) return each;
    const absence = problems.find(({ cause, node }) => node === each.node && ABSENCES.includes(cause));
    return absence === undefined ? each : faultBehind(absence);
  };
  const incidents = new Map<string, { causes: Finding[]; effects: Finding[] }>();
  if (main !== undefined) incidents.set(kindOf(main), { causes: [], effects: [] });
  for (const each of problems) {
    const root = rootOf(each);
    const incident = incidents.get(kindOf(root)) ?? { causes: [], effects: [] };
    incidents.set(kindOf(root), incident);
    (root === each ? incident.causes : incident.effects).push(each);
  }
  return [...incidents.values()];
}

/** A broker that dies while there is no controller is never fenced, but is just as absent. */
export function kindOf({ cause }: Finding): string {
  return ABSENCES.includes(cause) ? ABSENCES[0] : cause;
}

/** A headline and the next step for each cause. WHO stands for the brokers at fault, and [a|b] for singular and plural. */
const TEXTS: Partial<Record<Cause, readonly [headline: string, next: string]>> = {
  "records-lost": ["Acknowledged records are lost", "Produce the lost records again, or restore a backup."],
  "history-diverged": ["WHO cannot rejoin", "Stop the producers, and copy the disk of WHO before you change anything."],
  "disk-hung": ["WHO [has a disk that hangs|have disks that hang]", "Check `dmesg` and the volume on WHO."],
  "disk-slow": ["WHO [has a slow disk|have slow disks]", "Check with `iostat -x 1` what uses the disk on WHO."],
  "directory-offline": ["WHO [has|have] a failed directory", "Repair the disk, and restart WHO."],
  "replica-damaged": [
    "WHO [has|have] damaged replicas",
    "Keep all brokers running. If the damage stays, run `holdfast recover`.",
  ],
  "metadata-damaged": [
    "WHO [has|have] damaged metadata",
    "Keep all nodes running. If the damage stays, run `holdfast recover`.",
  ],
  "disk-full": [
    "WHO [is|are] out of disk space",
    "Free space on WHO: enlarge the disk, or delete records and purge their undo. Never delete files by hand.",
  ],
  "heap-full": [
    "WHO [is|are] out of memory",
    "Stop the program that keeps adding this state, and clean up, or give WHO more memory.",
  ],
  "no-controller": ["There is no controller", "Start a majority of the controllers, and let them reach each other."],
  "no-leader": [
    "Partitions have no leader",
    "If that lasts, run `holdfast recover`, which asks before it changes anything.",
  ],
  "broker-missing": [
    "WHO [is|are] down",
    "Start WHO. If [it is|they are] running, check the log and the network. Stop no other broker.",
  ],
  "broker-unreachable": [
    "WHO [does|do] not respond",
    "Start WHO. If [it is|they are] running, check the network and `advertised.listeners`.",
  ],
  "link-broken": ["Nodes cannot reach each other", "Check the firewalls, routes and names between these nodes."],
  "leader-unreachable": ["Followers cannot reach WHO", "Check `advertised.listeners` and the firewall of WHO."],
  "broker-behind": [
    "WHO [is|are] behind",
    "Wait, and stop no other broker. If that lasts, check the disk and network of WHO.",
  ],
  "controller-missing": [
    "A controller is missing",
    "Start that controller, and stop no other. If it runs on a new disk in a dynamic quorum, remove its voter and add it again.",
  ],
  "cut-off": ["WHO [is|are] cut off", "Check the network between WHO and the controllers."],
  "partitions-stalled": ["Writes are stalled", "Check the disk and network of WHO."],
  "store-failing": [
    "The remote store is failing",
    "Repair its mount, credentials or network. The brokers retry by themselves.",
  ],
  "certificate-expired": ["A certificate has expired", "Replace it on every node before you restart any."],
};

export function describeIncident({ causes }: Incident): { headline: string; next: string } {
  const { cause } = causes[0];
  const ids = [...new Set(causes.flatMap(({ node }) => node ?? []))].sort((a, b) => a - b).map(String);
  const who =
    ids.length === 0 ? "a broker" : `broker${ids.length > 1 ? "s" : ""} ${new Intl.ListFormat("en-GB").format(ids)}`;
  const fallback = ["The cluster needs attention", `See ${ruleOf(cause)?.alert ?? cause} in the runbook.`];
  const [headline, next] = (TEXTS[cause as Cause] ?? fallback).map((text) =>
    text
      .replace("WHO", who)
      .replace(/\[(.*?)\|(.*?)\]/g, ids.length > 1 ? "$2" : "$1")
      .replace(/^./, (first) => first.toUpperCase()),
  );
  return { headline, next };
}

/** Returns a short text for any finding that names no topic. Without a headline, it is the alert's name in words. */
export function headlineOf(finding: Finding): string {
  if (Object.hasOwn(TEXTS, finding.cause)) return describeIncident({ causes: [finding], effects: [] }).headline;
  const name = ruleOf(finding.cause)?.alert ?? finding.cause;
  return name.replace(/\B[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}
