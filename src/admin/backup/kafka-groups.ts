import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { type FetchedPositions, fetchPositions, type Position } from "./kafka-positions.ts";

const RESPONSE_TIMEOUT_MS = 4_000;
/** Apache Kafka's default, for a cluster that does not show its `__consumer_offsets`. */
const ASSUMED_PARTITIONS = 50;
/** The errors of a broker that does not have a group's state. */
const NOT_HERE: readonly number[] = [
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
];

/** Where a cluster keeps its groups. */
export interface GroupPlaces {
  readonly brokers: readonly number[];
  /** The number of partitions of `__consumer_offsets`, or why the metadata lacks that topic. */
  readonly partitions: number | "absent" | "denied";
}

export interface GroupReading {
  /** The positions, in a fixed order. A group without an answer has those of its last one. */
  readonly positions: readonly Position[];
  /** The names of all listed groups, and of the share groups among them. */
  readonly groups: readonly string[];
  readonly shares: readonly string[];
  /** Why groups or positions may be missing, as a clause; null if all coordinators have answered. */
  readonly flaw: string | null;
}

/** One broker's answer. */
interface Listing {
  readonly link: BrokerLink;
  readonly groups: readonly { readonly groupId: string; readonly protocolType: string }[];
  /** The probes whose coordinator the broker was not, before or after it listed its groups. */
  readonly refused: ReadonlySet<string>;
}

/**
 * Reads the groups of another Kafka. A broker lists only the groups that it has loaded, and without an error. So the
 * lists count only if each part of the groups has a coordinator, which shows when it is asked about a *probe*: an
 * unused name that belongs to that part.
 */
export class GroupReader {
  private readonly admin: Admin;
  private readonly onVanished: (groups: readonly string[]) => void;
  /** The last positions of each group that has any. */
  private readonly known = new Map<string, readonly Position[]>();
  /** False once the probes were denied, so that they do not fill the brokers' logs. */
  private mayProbe = true;

  /** `onVanished` is called with the groups whose coordinator no longer has any of their positions. */
  constructor(admin: Admin, onVanished: (groups: readonly string[]) => void) {
    this.admin = admin;
    this.onVanished = onVanished;
  }

  /** With `isStable`, a position that a transaction is changing has offset −1. */
  async read(places: GroupPlaces, isStable: boolean): Promise<GroupReading> {
    const probes = probesFor(typeof places.partitions === "number" ? places.partitions : ASSUMED_PARTITIONS);
    const answers = await Promise.all(places.brokers.map((broker) => this.list(broker, probes)));
    const listings = answers.filter((each) => typeof each !== "string");
    const listed = listings.flatMap(({ link, groups }) => groups.map((group) => ({ ...group, link })));
    const shares = listed.filter(({ protocolType }) => protocolType === "share").map(({ groupId }) => groupId);
    const byGroup = Map.groupBy(listed, ({ groupId }) => groupId);
    const names = [...new Set([...byGroup.keys(), ...this.known.keys()])].sort();
    const wanted = names.filter((group) => this.known.has(group) || !shares.includes(group));
    const fetched = await Promise.all(
      // A list that lacks a group does not prove that it is gone.
      wanted.map((group) => askCoordinators(byGroup.get(group) ?? listings, group, isStable)),
    );
    const positions = wanted.flatMap((group, at) => {
      const found = fetched[at];
      return typeof found === "string" ? (this.known.get(group) ?? []) : found;
    });
    if (!isStable) this.remember(wanted, fetched);
    const isUnused = places.partitions === "absent" && names.length === 0;
    const flaws = [...answers, isUnused ? null : this.uncovered(places, probes, listings), ...fetched];
    const flaw = flaws.find((each) => typeof each === "string") ?? null;
    return { positions, groups: [...byGroup.keys()], shares: shares.sort(), flaw };
  }

  /** Returns the partitions without a coordinator, as a clause; null if there are none. */
  private uncovered(
    { partitions }: GroupPlaces,
    probes: readonly string[],
    listings: readonly Listing[],
  ): string | null {
    const { topic } = GROUP_COORDINATOR;
    const names = probes.flatMap((probe, partition) =>
      listings.every(({ refused }) => refused.has(probe)) ? `${topic}-${partition}` : [],
    );
    if (names.length === 0) return null;
    if (typeof partitions === "number") return `the groups in ${abbreviate(names)} had no coordinator`;
    return `some groups may have had no coordinator${partitions === "denied" ? `, and this user may not describe ${topic}` : ""}`;
  }

  private remember(groups: readonly string[], fetched: readonly (readonly Position[] | string)[]): void {
    const vanished: string[] = [];
    for (const [at, found] of fetched.entries()) {
      if (typeof found === "string") continue;
      if (found.length > 0) this.known.set(groups[at], found);
      else if (this.known.delete(groups[at])) vanished.push(groups[at]);
    }
    if (vanished.length > 0) this.onVanished(vanished);
  }

  /** Returns a broker's groups, or why it has not listed them. */
  private async list(broker: number, probes: readonly string[]): Promise<Listing | string> {
    const what = `broker ${broker} did not list its groups`;
    try {
      const link = await this.admin.broker(broker);
      const before = await this.refusedBy(link, probes);
      const { errorCode, groups } = await link.call(Apis.ListGroups, {}, RESPONSE_TIMEOUT_MS);
      if (errorCode !== ErrorCode.NONE) return `${what} (${errorName(errorCode)})`;
      return { link, groups, refused: new Set([...before, ...(await this.refusedBy(link, probes))]) };
    } catch (error) {
      if (error instanceof Failure) return `${what} (${error.code})`;
      throw error;
    }
  }

  private async refusedBy(link: BrokerLink, probes: readonly string[]): Promise<string[]> {
    if (!this.mayProbe || link.versionOf(Apis.DescribeGroups) === null) return [];
    const { groups } = await link.call(Apis.DescribeGroups, { groups: probes }, RESPONSE_TIMEOUT_MS);
    if (groups.some(({ errorCode }) => errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED)) this.mayProbe = false;
    return groups.filter(({ errorCode }) => NOT_HERE.includes(errorCode)).map(({ groupId }) => groupId);
  }
}

/** Returns a group's positions, or why they are unknown. `candidates` are the brokers that may be its coordinator. */
async function askCoordinators(
  candidates: readonly { readonly link: BrokerLink }[],
  group: string,
  isStable: boolean,
): Promise<readonly Position[] | string> {
  const what = `the positions of the group ${group}`;
  let all: FetchedPositions[];
  try {
    all = await Promise.all(candidates.map(({ link }) => fetchPositions(link, group, isStable)));
  } catch (error) {
    if (error instanceof Failure) return `${what} were not read (${error.code})`;
    throw error;
  }
  const [first = { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, positions: [] }, ...others] = all.filter(
    ({ errorCode }) => !NOT_HERE.includes(errorCode),
  );
  if (first.errorCode !== ErrorCode.NONE) return `${what} were not read (${errorName(first.errorCode)})`;
  const isAgreed = others.every((other) => JSON.stringify(other) === JSON.stringify(first));
  return isAgreed ? first.positions : `${what} differed between two brokers`;
}

/** Returns a name for each partition of `__consumer_offsets`, in their order. */
function probesFor(count: number): string[] {
  const probes = new Array<string>(count);
  for (let found = 0, number = 0; found < count; number++) {
    const name = `holdfast-backup-probe-${number}`;
    const partition = GROUP_COORDINATOR.partitionOf(name, count);
    if (probes[partition] === undefined) [probes[partition], found] = [name, found + 1];
  }
  return probes;
}
