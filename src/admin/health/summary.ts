import { CAUSE_NAMES, type Cause, type Finding, LEVELS } from "../../core/server/health/findings.ts";

/** The size of the cluster, as far as this user can see it. */
export interface Extent {
  readonly brokers: number;
  readonly partitions: number;
  /** Whether this user lacks rights, and so may see only some of the topics. */
  readonly isRestricted: boolean;
  /** Whether a move is adding replicas, which are not in the ISR yet. */
  readonly isMoving: boolean;
}

/** Causes that describe the partitions, worst first. The summary has only the worst. */
export const OUTAGES: readonly string[] = [
  "no-controller",
  "no-leader",
  "under-min-isr",
  "under-replicated",
] satisfies Cause[];
export const ABSENCES: readonly string[] = ["broker-missing", "broker-unreachable"] satisfies Cause[];
/** Causes that brokers report about a peer that does not keep up, including a peer that is simply down. */
export const SUSPICIONS: readonly string[] = [
  "partitions-stalled",
  "leader-unreachable",
  "link-broken",
] satisfies Cause[];
/** Causes of which the summary has every finding. Of the others, it has the first. */
const COMPLETE: readonly string[] = [...ABSENCES, "broker-behind", "disk-full", "controller-missing"];

/** Returns the findings without duplicates, the most important first. */
export function ordered(findings: readonly Finding[]): Finding[] {
  const unique = new Map(findings.map((each) => [`${each.cause} ${each.message}`, each]));
  const rank = ({ cause }: Finding): number => CAUSE_NAMES.indexOf(cause as Cause);
  return [...unique.values()].sort(
    (a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level) || rank(a) - rank(b) || (a.node ?? 0) - (b.node ?? 0),
  );
}

/** Returns the ordered findings that the summary neither states nor implies. */
export function beyondSummary(findings: readonly Finding[]): Finding[] {
  return findings.filter((each) => !OUTAGES.includes(each.cause) && !isSummarized(each, findings));
}

function isSummarized(each: Finding, all: readonly Finding[]): boolean {
  if (each.level !== "problem") return false;
  const rivals = OUTAGES.includes(each.cause) ? OUTAGES : [each.cause];
  return COMPLETE.includes(each.cause) || all.find(({ cause }) => rivals.includes(cause)) === each;
}

/** Returns one line with the problems among the ordered findings, and with what is still in order. */
export function summarize(findings: readonly Finding[], extent: Extent): string {
  const has = (causes: readonly string[]): boolean => findings.some(({ cause }) => causes.includes(cause));
  const sentences = mergeBrokers(findings.filter((each) => isSummarized(each, findings)));
  if (has(OUTAGES)) return sentences.join(" ");
  const rest = inSyncText(extent);
  const up = extent.brokers === 1 ? "The broker is up" : `All ${extent.brokers} brokers are up`;
  return [...sentences, has(ABSENCES) ? `${rest[0].toUpperCase()}${rest.slice(1)}.` : `${up}; ${rest}.`].join(" ");
}

/** Returns the messages, with those that begin with "Broker N has" and continue alike joined into one. */
export function mergeBrokers(findings: readonly Finding[]): string[] {
  const groups = new Map<string, Finding[]>();
  for (const each of findings) {
    const rest = each.message.replace(`Broker ${each.node} has `, "");
    groups.set(rest, [...(groups.get(rest) ?? []), each]);
  }
  return [...groups].map(([rest, group]) =>
    group.length === 1 ? group[0].message : `Brokers ${group.map(({ node }) => node).join(", ")} have ${rest}`,
  );
}

function inSyncText({ partitions, isRestricted, isMoving }: Extent): string {
  if (partitions === 0) return isRestricted ? "no topic is visible to this user" : "there are no topics yet";
  const visible = isRestricted ? " visible to this user" : "";
  if (isMoving) return `no partition${visible} lacks a replica`;
  return partitions === 1
    ? `the only partition${visible} has its full ISR`
    : `all ${partitions} partitions${visible} have their full ISR`;
}
