import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { brokerDefinitions } from "../../../src/core/config/catalogue.ts";
import type { Api } from "../../../src/core/protocol/apis.ts";
import type { Configs } from "../story/options.ts";
import { type ApiCount, Client } from "./client.ts";
import { brokerConfigs, quotas, telemetry, topicConfigs } from "./conversations/configs.ts";
import { describeEverything, describeGroups } from "./conversations/descriptions.ts";
import { classicGroup, consumerGroup, simpleConsumer, streamsGroup } from "./conversations/groups.ts";
import {
  anotherBroker,
  anotherController,
  election,
  features,
  forwarding,
  observer,
  voterChanges,
} from "./conversations/nodes.ts";
import { produceAndRead, transaction } from "./conversations/records.ts";
import { acls, delegationTokens, logIn, users } from "./conversations/security.ts";
import { shareGroup, shareState } from "./conversations/shares.ts";
import { extremeTopic, setUp, topicLifecycle, undo } from "./conversations/topics.ts";
import { abbreviate, configExtremes } from "./edge-values.ts";
import { InputTarget, isAccepted, PORTS } from "./input-target.ts";

type Conversation = (c: Client) => void;

const FREQUENT: readonly Conversation[] = [
  transaction,
  classicGroup,
  consumerGroup,
  streamsGroup,
  shareGroup,
  simpleConsumer,
];
const CLIENTS: readonly Conversation[] = [
  ...FREQUENT,
  ...FREQUENT,
  ...[produceAndRead, shareState, topicConfigs, brokerConfigs, extremeTopic, topicLifecycle, undo],
  ...[telemetry, quotas, acls, users, delegationTokens, forwarding, observer],
];
/** These come last, because they can take a cluster out of service, for example by unregistering its brokers. */
const NODES: readonly Conversation[] = [anotherBroker, anotherController, features, voterChanges];

const DAY_MS = 86_400_000;
/** Real time after which a seed counts as an endless loop. A seed takes a few seconds. */
const HANG_MS = 300_000;

/** Configs that must match the formatted directories. */
const FORMATTED = ["node.id", "log.dirs", "metadata.log.dir", "process.roles"];
/** Each extreme of each config in a node's file, in a fixed random order. */
const FILE_EXTREMES: readonly Configs[] = new SeededRandom(1).shuffle(
  [...brokerDefinitions.values()]
    .filter(({ name, isIgnored }) => !isIgnored && !FORMATTED.includes(name))
    .flatMap((definition) => configExtremes(definition).map((value) => ({ [definition.name]: value }))),
);
const EXTREMES_PER_SEED = 9;
/** Number of consecutive seeds that try all extremes. */
export const SEEDS_FOR_ALL_CONFIGS: number = 2 * Math.ceil(FILE_EXTREMES.length / EXTREMES_PER_SEED);

/** Returns the extremes in the nodes' files. Only odd seeds have any. */
function fileConfigs(seed: number, nodes: number): Configs {
  let configs: Configs = {};
  for (let i = 0; i < EXTREMES_PER_SEED * (seed % 2); i++) {
    const more = { ...configs, ...FILE_EXTREMES[(((seed - 1) / 2) * EXTREMES_PER_SEED + i) % FILE_EXTREMES.length] };
    // Stopping the node is the purpose of this timeout.
    const givesUp = Number(more["initial.broker.registration.timeout.ms"]) <= 1;
    if (!givesUp && isAccepted(more, nodes)) configs = more;
  }
  return configs;
}

/** Runs a seed, and adds its requests to `counts`. Throws if a node stops, hangs or contains an error. */
export function runSeed(seed: number, counts: Map<Api, ApiCount>): Client {
  const nodes = seed % 5 === 0 ? 3 : 1;
  const configs = fileConfigs(seed, nodes);
  const target = new InputTarget(seed, nodes, configs);
  const client = new Client(target, new SeededRandom(seed), counts);
  const unwatch = target.watchEncoding();
  try {
    runInNewContext("run()", { run: () => runStory(client) }, { timeout: HANG_MS, displayErrors: false });
  } catch (cause) {
    const lines = [
      `Seed ${seed} failed: ${String(cause).slice(0, 500)}`,
      `To repeat it: HOLDFAST_INPUT_SEED=${seed} npm test -- test/sim/inputs/seeds`,
      ...Object.entries(configs).map(([name, value]) => `${name} = ${abbreviate(value)}`),
      ...client.history.slice(-12),
    ];
    throw new Error(lines.join("\n"), { cause });
  } finally {
    unwatch();
  }
  return client;
}

/** Returns the client of a cluster that is ready for conversations. */
export function start(nodes = 1, configs: Configs = {}, seed = 1): Client {
  const target = new InputTarget(seed, nodes, configs);
  assert.ok(target.startAndWait(), "the nodes become ready");
  const client = new Client(target, new SeededRandom(seed), new Map());
  setUp(client);
  return client;
}

function runStory(c: Client): void {
  const { target, random } = c;
  // Some extremes, such as a timeout of 0, keep a node from ever becoming ready.
  if (!target.startAndWait()) return;
  hold(c, [setUp], 0);
  for (let round = 0; round < 3; round++) hold(c, CLIENTS);
  hold(c, [describeGroups]);
  age(c, random.pick([60_000, 2 * DAY_MS]));
  restart(c);
  hold(c, [describeEverything], 0);
  hold(c, CLIENTS);
  hold(c, [...NODES, ...NODES]);
  hold(c, [election, election, election]);
  age(c, random.pick([8 * DAY_MS, 400 * DAY_MS]));
  restart(c);
  hold(c, [describeEverything], 0);
}

/** Holds the conversations in a random order. */
function hold(c: Client, conversations: readonly Conversation[], mutationRate?: number): void {
  for (const conversation of c.random.shuffle([...conversations])) {
    if (c.target.isExhausted) return;
    c.mutationRate = mutationRate ?? c.random.pick([0.5, 0.8, 0.93]);
    c.clientId = c.random.chance(0.7) ? "client" : c.random.pick([null, c.name("client")]);
    c.brokerPort = PORTS.broker;
    if (c.random.chance(c.mutationRate / 8)) logIn(c);
    conversation(c);
  }
}

/** Lets cleaning, expiry, snapshots and uploads run. */
function age({ target, history }: Client, ms: number): void {
  history.push(`skip ${ms} ms`);
  target.skipAndWait(ms);
  target.wait(2500);
}

function restart(c: Client): void {
  const { cluster, target, random } = c;
  c.history.push("restart");
  c.disconnect();
  if (random.chance(0.5)) target.shutDownAll();
  for (const id of cluster.ids) cluster.kill(id);
  target.startAndWait();
  target.wait(500);
}
