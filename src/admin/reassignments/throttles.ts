import {
  THROTTLE_CONFIGS,
  THROTTLE_SIDES,
  type ThrottleSide,
} from "../../core/replication/throttles/replication-throttles.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { unfencedBrokers } from "../client/metadata-views.ts";
import { alterConfigs, type ConfigChange, configEntries } from "../configs.ts";
import type { Reassignment } from "../reports.ts";
import { fetchReassignments } from "../topics/reassignments.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { describeTopics } from "../topics/topics.ts";
import { isThrottleOfMove, type ThrottleLists } from "./throttle-lists.ts";

/** Longest value that a config can have. */
const MAX_LIST_LENGTH = 32_767;

/** Returns the lists of those topics that have any. Null means all topics. Omits topics whose configs are hidden. */
export async function throttledTopics(
  admin: Admin,
  topics: readonly string[] | null,
): Promise<Map<string, ThrottleLists>> {
  const names = topics ?? (await describeTopics(admin, null)).map(({ name }) => name);
  const leaders = await topicConfigs(admin, names, THROTTLE_CONFIGS.leader.replicas);
  const followers = await topicConfigs(admin, names, THROTTLE_CONFIGS.follower.replicas);
  const lists = names.map((name): [string, ThrottleLists] => [
    name,
    { leader: leaders.get(name) ?? "", follower: followers.get(name) ?? "" },
  ]);
  return new Map(lists.filter(([, { leader, follower }]) => leader !== "" || follower !== ""));
}

/**
 * Limits each broker of the moves to `rate` bytes per second, with the configs that Apache Kafka's
 * tool sets. `moves` must include the running moves of their topics, because the lists are replaced.
 * A list of `*` is the operator's own, and stays. Returns the brokers that did not get the rate,
 * because only a running broker accepts changes to its configs.
 */
export async function throttleMoves(admin: Admin, moves: readonly Reassignment[], rate: number): Promise<number[]> {
  const copying = moves.filter(({ adding }) => adding.length > 0);
  const wanted = new Map<string, Record<ThrottleSide, string[]>>();
  for (const { topic, partition, replicas, adding } of copying) {
    const lists = wanted.get(topic) ?? { leader: [], follower: [] };
    wanted.set(topic, lists);
    for (const id of replicas) lists[adding.includes(id) ? "follower" : "leader"].push(`${partition}:${id}`);
  }
  const existing = await throttledTopics(admin, [...wanted.keys()]);
  const changes = [...wanted].map(([topic, lists]): [string, ConfigChange[]] => [
    topic,
    THROTTLE_SIDES.filter((side) => existing.get(topic)?.[side] !== "*").map((side) =>
      listChange(topic, side, lists[side]),
    ),
  ]);
  // Without the right to change a topic, no rate must be left behind.
  for (const [name, lists] of changes) await alterConfigs(admin, { type: "topic", name }, lists, true);
  const involved = [...new Set(copying.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b);
  const running = await runningBrokers(admin);
  for (const id of involved) if (running.includes(id)) await setRate(admin, id, String(rate));
  for (const [name, lists] of changes) await alterConfigs(admin, { type: "topic", name }, lists);
  return involved.filter((id) => !running.includes(id));
}

function listChange(topic: string, side: ThrottleSide, items: readonly string[]): ConfigChange {
  const change = { name: THROTTLE_CONFIGS[side].replicas, value: [...new Set(items)].join() };
  if (change.value.length <= MAX_LIST_LENGTH) return change;
  throw new Failure(
    `${items.length} replicas of ${topic} are too many to list in a throttle.`,
    `Throttle the whole topic with \`holdfast config alter topic/${topic} "${change.name}=*"\`, and try again.`,
  );
}

/** Removes the throttles of `topics`, or of all topics if that is null. Returns the topics that had one. */
export async function removeThrottles(admin: Admin, topics: readonly string[] | null): Promise<string[]> {
  return removeLists(admin, await throttledTopics(admin, topics), () => true);
}

/** Like `removeThrottles`, but spares the topics that are still being moved, and an operator's own lists. */
export async function releaseThrottles(admin: Admin, topics: readonly string[] | null): Promise<string[]> {
  const throttled = await throttledTopics(admin, topics);
  for (const [name, lists] of throttled) if (!isThrottleOfMove(lists)) throttled.delete(name);
  if (throttled.size > 0) for (const { topic } of await fetchReassignments(admin, null)) throttled.delete(topic);
  return removeLists(admin, throttled, (list) => list !== "*");
}

async function removeLists(
  admin: Admin,
  topics: ReadonlyMap<string, ThrottleLists>,
  isRemovable: (list: string) => boolean,
): Promise<string[]> {
  const removed = new Set<string>();
  for (const [name, lists] of topics) {
    const sides = THROTTLE_SIDES.filter((side) => isRemovable(lists[side]));
    if (sides.every((side) => lists[side] === "")) continue;
    await alterConfigs(
      admin,
      { type: "topic", name },
      sides.map((side) => ({ name: THROTTLE_CONFIGS[side].replicas, value: null })),
    );
    if (sides.length === THROTTLE_SIDES.length) removed.add(name);
  }
  // All topics share a broker's rate, so it stays while another topic is throttled.
  if (removed.size > 0 && [...(await throttledTopics(admin, null)).keys()].every((name) => removed.has(name)))
    for (const id of await runningBrokers(admin)) await setRate(admin, id, null);
  return [...removed];
}

/** A broker's throttles, in bytes per second; null if that side has none. */
export interface BrokerRates extends Readonly<Record<ThrottleSide, number | null>> {
  readonly broker: number;
}

/** Returns the rates of the running brokers that have any. */
export async function fetchRates(admin: Admin): Promise<BrokerRates[]> {
  const rates: BrokerRates[] = [];
  const names = THROTTLE_SIDES.map((side) => THROTTLE_CONFIGS[side].rate);
  const defaults = await configEntries(admin, { type: "broker", name: "" }, names);
  for (const broker of await runningBrokers(admin)) {
    const entries = [...(await configEntries(admin, { type: "broker", name: String(broker) }, names)), ...defaults];
    const [leader, follower] = names.map((name) => {
      const rate = Number(entries.find((entry) => entry.name === name)?.value ?? Number.NaN);
      return Number.isSafeInteger(rate) ? rate : null;
    });
    if (leader !== null || follower !== null) rates.push({ broker, leader, follower });
  }
  return rates;
}

function setRate(admin: Admin, id: number, value: string | null): Promise<void> {
  const changes = THROTTLE_SIDES.map((side) => ({ name: THROTTLE_CONFIGS[side].rate, value }));
  return alterConfigs(admin, { type: "broker", name: String(id) }, changes);
}

export async function runningBrokers(admin: Admin): Promise<number[]> {
  return unfencedBrokers(await admin.metadata([]))
    .map(({ nodeId }) => nodeId)
    .sort((a, b) => a - b);
}
