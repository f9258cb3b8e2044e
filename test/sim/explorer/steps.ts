import { holdersOf } from "../../../src/core/metadata/partition.ts";
import { BROKERS, type Request } from "./controller.ts";
import type { Standing, Stop } from "./rules.ts";
import { type Records, startsWith, type World } from "./world.ts";

export interface Bounds {
  readonly records: number;
  /** Maximum number of `faults` in one history. */
  readonly faults: number;
  /** Whether messages between brokers and the controller may be delayed. */
  readonly hasDelays?: boolean;
  /** Whether followers may fetch before they have synced their records, and report that later. */
  readonly fetchesAhead?: boolean;
  /** Maximum number of an operator's requests in one history. */
  readonly operations?: number;
  /** Adds something that the bad disk does, and that the promise does not cover. */
  readonly beyond?: "reverts after a clean stop" | "forgets as the only holder" | "goes back to a later epoch";
  /** Leaves out the steps whose text matches, so that the others can go deeper. */
  readonly without?: RegExp;
}

export type Step = readonly [text: string, apply: (world: World) => void];

export const REBALANCE = "the preferred leader is elected";
const GROUPS: readonly (readonly number[])[] = [[1], [2], [3], [1, 2], [1, 3], [2, 3], [1, 2, 3]];

/** Yields the steps that may happen any number of times. They include whatever the one bad disk does at a start. */
export function* freeSteps(world: World, bounds: Bounds): Iterable<Step> {
  const { fenced } = world.metadata;
  for (const id of BROKERS) {
    const { stop, leadership, isDelayed, view, log } = world.replica(id);
    if (stop !== null) {
      yield* starts(world, bounds, id, stop);
      continue;
    }
    if (leadership !== null && world.produced < bounds.records) yield [`${id} appends`, (next) => next.produce(id)];
    if (world.canFetch(id)) {
      yield [`${id} fetches`, (next) => next.fetch(id, 1)];
      if (world.replica(world.viewOf(id).leader).log.length > log.length)
        yield [`${id} fetches, and gets no record`, (next) => next.fetch(id, 0)];
      if (bounds.fetchesAhead) yield* stepsAhead(world, id);
    }
    if (isDelayed) {
      const catchUp = (next: World): void => {
        next.change(id, { isDelayed: false });
        if (view !== null) next.applyMetadata(id, view);
      };
      yield [`${id} catches up with the metadata`, catchUp];
      if (leadership?.proposal != null) yield [`the proposal of ${id} arrives`, (next) => next.deliverProposal(id)];
      if (!fenced.includes(id)) yield [`a heartbeat of ${id} arrives`, (next) => next.heartbeat(id)];
    } else if (fenced.includes(id)) yield [`${id} is unfenced`, (next) => next.heartbeat(id)];
  }
  const isIntact = (id: number): boolean => world.isServing(id) && world.replica(id).lostEnd < 0;
  if (BROKERS.filter(isIntact).length >= wrongQuorum(world))
    yield ["the more complete replica is elected", (next) => next.send({ kind: "elect" })];
  for (const ids of GROUPS)
    if (ids.every((id) => !fenced.includes(id) && !world.isServing(id)))
      yield [`the controller fences ${ids}`, (next) => next.send({ kind: "fence", ids })];
  if (world.operations < (bounds.operations ?? 0)) yield* operations(world);
}

function* stepsAhead(world: World, id: number): Iterable<Step> {
  const { unsynced } = world.replica(id);
  yield [`${id} fetches ahead`, (next) => next.fetch(id, 1, true)];
  if (unsynced > 0) yield [`${id} syncs a record`, (next) => next.change(id, { unsynced: unsynced - 1 })];
  if (world.matchedEnd(id) >= 0) yield [`${id} reports what is durable`, (next) => next.reportDurable(id)];
}

/** Returns the number of intact replicas that may elect by a wrong rule. */
function wrongQuorum({ rules, metadata }: World): number {
  if (rules.electsFromAnyTwo) return 2;
  const counts = rules.countsWithCurrentMinIsr && holdersOf(metadata.partition).length === 0;
  return counts ? BROKERS.length - metadata.minIsr + 1 : Number.POSITIVE_INFINITY;
}

function* operations({ metadata, replicas, rules }: World): Iterable<Step> {
  const send = (request: Request) => (next: World) => {
    next.operations++;
    next.send(request);
    if (rules.countsWithCurrentMinIsr && request.kind === "configure") next.send({ kind: "clear" });
  };
  for (const minIsr of [1, 2, 3])
    if (minIsr !== metadata.minIsr) yield [`the minimum ISR becomes ${minIsr}`, send({ kind: "configure", minIsr })];
  for (const id of BROKERS)
    if (replicas[id - 1].stop !== null && metadata.evidence[id - 1] !== "unregistered")
      yield [`${id} is unregistered`, send({ kind: "unregister", id })];
}

/** Yields the steps whose number is bounded. */
export function* faults(world: World, { hasDelays }: Bounds): Iterable<Step> {
  for (const ids of GROUPS) {
    if (ids.some((id) => world.replica(id).stop !== null)) continue;
    const each = (apply: (next: World, id: number) => void) => (next: World) => {
      for (const id of ids) apply(next, id);
    };
    yield [`crash of ${ids}`, each((next, id) => next.stop(id, "crash"))];
    yield [`clean stop of ${ids}`, each((next, id) => next.stop(id, "clean"))];
    if (hasDelays) yield [`messages of ${ids} are delayed`, each((next, id) => next.change(id, { isDelayed: true }))];
  }
  for (const id of BROKERS) {
    if (world.replica(id).leadership?.proposal !== null) continue;
    const { isr } = world.viewOf(id);
    for (const ids of GROUPS)
      if (ids.includes(id) && ids.length < isr.length && ids.every((each) => isr.includes(each)))
        yield [`${id} shrinks the ISR to ${ids}`, (next) => next.propose(id, ids)];
  }
  yield [REBALANCE, (next) => next.send({ kind: "rebalance" })];
  yield ["another controller takes over", (next) => next.send({ kind: "failover" })];
}

function* starts(world: World, { beyond }: Bounds, id: number, stop: Stop): Iterable<Step> {
  const { log, unsynced } = world.replica(id);
  const standingAfter = (isSameBoot: boolean, isCopy = false): Standing =>
    world.rules.standingAfter({ stop, isSameBoot, isCopy });
  const start = (how: string, found: Records, standing: Standing, badDisk = world.badDisk): Step => [
    `${id} starts ${how}`,
    (next) => {
      next.badDisk = badDisk;
      next.start(id, found, standing);
    },
  ];
  const [rebooted, sameBoot] = [standingAfter(false), standingAfter(true)];
  const boots: [string, Standing][] = [["after a reboot", rebooted]];
  if (rebooted.isUnverified !== sameBoot.isUnverified || rebooted.knowsEpoch !== sameBoot.knowsEpoch)
    boots.push(["without a reboot", sameBoot]);
  // A broker with a good disk can crash between its registration and saving the new epoch.
  if (stop === "crash") boots.push(["without its epoch", { ...rebooted, knowsEpoch: false }]);
  for (const [how, standing] of boots) {
    yield start(how, log, standing);
    for (let lost = 1; lost <= unsynced; lost++) yield start(how, log.slice(0, -lost), standing);
  }
  if (world.badDisk !== 0 && world.badDisk !== id) return;
  const isOnlyHolder = holdersOf(world.metadata.partition).every((each) => each === id);
  const mayForget =
    stop === "clean"
      ? beyond === "reverts after a clean stop"
      : !isOnlyHolder || beyond === "forgets as the only holder";
  for (const found of earlierLogs(world, id, beyond === "goes back to a later epoch")) {
    yield start("on an old copy", found, standingAfter(false, true), id);
    if (startsWith(log, found)) yield start("and finds damage", found, { ...rebooted, isDamaged: true }, id);
    if (mayForget)
      for (const [how, standing] of boots) yield start(`${how}, on a disk that forgot`, found, standing, id);
  }
}

function* earlierLogs(world: World, id: number, mayBeLater: boolean): Iterable<Records> {
  const { log, abandoned } = world.replica(id);
  for (let end = 0; end < log.length; end++) yield log.slice(0, end);
  // A truncated record of a later epoch would win the comparison, which is a known limit.
  const isLater =
    (abandoned.at(-1) ?? -1) > (log.at(-1) ?? -1) || (abandoned.at(-1) ?? -1) > (world.committed.at(-1) ?? -1);
  if (!startsWith(log, abandoned) && (mayBeLater || !isLater)) yield abandoned;
}
