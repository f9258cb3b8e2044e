import { type Task, TaskRunner } from "../../core/base/tasks.ts";
import { readNote } from "../../core/metadata/undo-notes.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { MissingRecords } from "../../core/undo/missing.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { RESTORED_PREFIX } from "../checkers/partition-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { Excuse } from "../judge/excuses.ts";
import type { Scenario } from "../scenario.ts";
import { type BrokerLink, clientFor } from "../workload/client.ts";
import { type FullRead, readInFull } from "../workload/full-read.ts";
import { TaskClient } from "../workload/task-client.ts";
import { checkErased } from "./erasure.ts";
import { UndoLoad } from "./undo-load.ts";

type Order = NonNullable<RequestOf<typeof Apis.DescribeCluster>["undo"]>;
type Result = Pick<NonNullable<ResponseOf<typeof Apis.DescribeCluster>["undo"]>, "undecidedTransactions" | "missing">;

const MISTAKES = ["delete topic", "delete topic", "delete records", "lower retention"] as const;
/** Faults that can take all kept copies, which are not replicated again, or end the window. */
const DESTRUCTIVE = /power-loss|full|damage|wipe|empty-disk|old-|first-copy|rot|disk-errors|skip-time/;
/** Time before a mistake in which such a fault may still have an effect, in ms. */
const AFTERMATH_MS = 10_000;
/** Time before the end of the faults after which no round begins, in ms. */
const LAST_ROUND_MS = 6000;
/** One mistake in this many is followed by a purge of its topic instead of an undo. */
const ROUNDS_PER_PURGE = 4;
const MAX_REFUSALS = 10;
const DESTROYED: Excuse = "not undone, and a fault may have destroyed the kept copies";

/** Returns the scenario with mistakes and undos. It has no restore of the cluster, which would replace their client. */
export function withUndo(scenario: Scenario): Scenario {
  return { ...scenario, restore: undefined, hasUndo: true };
}

/**
 * Returns whether an operator who has heard all brokers uses `--accept-loss`. The judge still needs a reason for each
 * missing record. A topic that was deleted right after its replicas crashed is whole, but no copy is verified.
 */
export function mayAcceptLoss(missing: readonly MissingRecords[], isDeleted: boolean, refusals: number): boolean {
  if (missing.length === 0) return false;
  return isDeleted ? refusals >= MAX_REFUSALS && missing.every(({ ranges }) => ranges.length === 0) : refusals > 0;
}

/** A topic that suffers one mistake. */
interface Round {
  readonly topic: string;
  readonly partitions: number;
  readonly load: UndoLoad;
  readonly beganMs: number;
  step: string;
  /** Whether a node was damaged during the round. */
  sawDamage: boolean;
}

/** Makes one mistake after another on topics under load, and undoes or purges each (invariants 61, 62 and 64). */
export class UndoRun {
  private readonly world: CheckedCluster;
  private readonly tasks = new TaskRunner(null);
  /** The markers of the purged topics. */
  private readonly purged: string[] = [];
  private round: Round | null = null;

  constructor(world: CheckedCluster) {
    this.world = world;
  }

  private get nowMs(): number {
    return this.world.simulation.nowUs / 1000;
  }

  start(): void {
    const { world } = this;
    const process = world.simulation.startProcess(world.clientMachines[0], "undo");
    const [admin, plain, transactional] = ["undo", "undo-plain", "undo-transactions"].map(
      (name) => new TaskClient(clientFor(world, process, name, [])),
    );
    const watch = (): void => {
      if (this.round !== null) this.round.sawDamage ||= world.nodes.some(({ damaged }) => damaged);
      this.endAllowedWait();
      world.later(50_000, watch);
    };
    watch();
    world.simulation.runAs(process, () => this.tasks.run(this.run(admin, plain, transactional), () => {}));
  }

  /** Brings the dead nodes back if a restore waits for their copies. It must then finish. */
  private endAllowedWait(): void {
    const { world, round } = this;
    const dead = world.nodes.filter(({ isDead }) => isDead);
    if (round === null || !waitsForDeadNode(round.step, dead.length, this.nowMs - world.scenario.chaosToMs)) return;
    world.count("excused: an undo waited for a dead node");
    for (const node of dead) {
      node.isDead = false;
      world.startNode(node);
    }
  }

  /** Whether the last round is still in progress, and may finish. */
  get isBusy(): boolean {
    return this.round !== null && !this.isDisturbed(this.round);
  }

  finish(): void {
    if (this.isBusy) throw new Violation(62, `${this.round?.topic} is stuck after healing: ${this.round?.step}`);
    if (this.round !== null) this.world.judge.dismiss(this.round.topic, DESTROYED);
    for (const marker of this.purged) checkErased(this.world, marker);
  }

  private isDisturbed({ beganMs, sawDamage }: Round): boolean {
    const isDestructive = ({ kind, atMs }: Scenario["faults"][number]): boolean =>
      DESTRUCTIVE.test(kind) && atMs > beganMs - AFTERMATH_MS && atMs <= this.nowMs;
    const { faults, tiers } = this.world.scenario;
    const losesObjects = tiers?.faults.some(
      ({ kind }) => kind === "lost" || kind === "copied" || kind === "taken over",
    );
    return sawDamage || faults.some(isDestructive) || losesObjects === true;
  }

  private *run(admin: TaskClient, plain: TaskClient, transactional: TaskClient): Task {
    const { random } = admin.client.ports;
    for (let number = 0; this.nowMs < this.world.scenario.chaosToMs - LAST_ROUND_MS; number++) {
      const [topic, partitions] = [`oops-${number}`, 1 + random.below(2)];
      const load = new UndoLoad(topic, partitions);
      const round = { topic, partitions, load, beganMs: this.nowMs, step: "create", sawDamage: false };
      this.round = round;
      const topicId = yield* this.create(admin, topic, partitions);
      const writers = [load.writePlain(plain), load.writeTransactions(transactional)];
      let writing = writers.length;
      for (const writer of writers) this.tasks.run(writer, () => writing--);
      yield* admin.pause(500 + random.below(2500));
      const mistake = MISTAKES[random.below(MISTAKES.length)];
      round.step = mistake;
      this.world.note(`MISTAKE: ${mistake} of ${topic}`);
      if (mistake === "delete topic") yield* this.deleteTopic(admin, round);
      else if (mistake === "delete records") yield* this.deleteRecords(admin, round, topicId);
      else yield* this.lowerRetention(admin, round);
      this.world.count(`mistake: ${mistake}`);
      yield* admin.pause(random.below(500));
      round.step = "stop the load";
      load.isStopped = true;
      while (writing > 0) yield* admin.pause();
      if (number % ROUNDS_PER_PURGE === this.world.scenario.seed % ROUNDS_PER_PURGE)
        yield* this.purge(admin, round, topicId);
      else {
        const isUndone = yield* this.undo(admin, round, topicId, mistake === "delete topic");
        this.world.count(isUndone ? `undone: ${mistake}` : `not undone: ${mistake}`);
      }
      this.round = null;
    }
  }

  private *create(admin: TaskClient, name: string, numPartitions: number): Task<string> {
    const { world } = this;
    // One broker's wrong default must not matter.
    const configs = [{ name: "retention.ms", value: "-1" }, ...(world.scenario.tiers?.configs ?? [])];
    const body = {
      timeoutMs: 1000,
      topics: [{ name, numPartitions, replicationFactor: this.world.replicationFactor, configs }],
    };
    return yield* admin.until(function* () {
      yield* admin.call(admin.client.anyLink(), Apis.CreateTopics, 7, body);
      return world.checker.committed?.topics.byName.get(name)?.id ?? null;
    });
  }

  private deleteTopic(admin: TaskClient, { topic: name }: Round): Task<true> {
    const { world } = this;
    return admin.until(function* () {
      yield* admin.call(admin.client.anyLink(), Apis.DeleteTopics, 6, { timeoutMs: 1000, topics: [{ name }] });
      return world.checker.committed?.topics.byName.has(name) === false;
    });
  }

  private *deleteRecords(admin: TaskClient, { topic: name }: Round, topicId: string): Task {
    const truth = this.world.checker.checkerOf(topicId, name, 0);
    const offset = admin.client.ports.random.below(truth.trueHighWatermark + 1);
    truth.deletableBelow = Math.max(truth.deletableBelow, offset);
    const body = { timeoutMs: 1000, topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }] };
    yield* admin.until(function* () {
      const response = yield* admin.call(yield* admin.leaderOf(name, 0), Apis.DeleteRecords, 2, body);
      return response?.topics[0].partitions[0].errorCode === 0 || truth.tainted;
    });
  }

  private *lowerRetention(admin: TaskClient, { topic }: Round): Task {
    // The local retention must not exceed the total one.
    const local = this.world.scenario.tiers === undefined ? [] : [{ name: "local.retention.ms", value: "1" }];
    for (const value of ["1", "-1"]) {
      const configs = [{ name: "retention.ms", value }, ...local].map((config) => ({ ...config, configOperation: 0 }));
      const body = { resources: [{ resourceType: 2, resourceName: topic, configs }] };
      yield* admin.until(function* () {
        const response = yield* admin.call(admin.client.anyLink(), Apis.IncrementalAlterConfigs, 1, body);
        return response?.responses[0].errorCode === 0;
      });
      if (value === "1") yield* admin.pause(1500);
    }
  }

  /** Deletes and purges the round's topic. It gives up when the faults end, so that the brokers have time to erase it. */
  private *purge(admin: TaskClient, round: Round, topicId: string): Task {
    const { world } = this;
    round.step = "purge";
    yield* this.deleteTopic(admin, round);
    world.judge.dismiss(round.topic, "its topic was deleted by request");
    for (; this.nowMs < world.scenario.chaosToMs; yield* admin.pause()) {
      const configs = world.checker.committed?.configs.byResource;
      if (configs !== undefined && readNote(configs, "purged", topicId) !== null) {
        world.note(`PURGED: ${round.topic}`);
        this.purged.push(round.load.marker);
        return;
      }
      yield* this.ask(admin, admin.client.anyLink(), { action: "purge", topicId });
    }
  }

  /** Restores what is kept of the round's topic, and checks it. Returns false if nothing could be restored. */
  private *undo(admin: TaskClient, round: Round, topicId: string, isDeleted: boolean): Task<boolean> {
    const { world } = this;
    const name = RESTORED_PREFIX + round.topic;
    round.step = "read what is left";
    const left = isDeleted ? [] : yield* readTopic(admin, round.topic, round.partitions);
    if (!isDeleted && left.every(({ start }) => start === 0)) return false;
    let replaces = admin.client.ports.random.below(3) === 0;
    if (replaces) yield* this.create(admin, name, 1);
    let mayAbort = false;
    for (let attempt = 0, refusals = 0; ; attempt++, yield* admin.pause()) {
      if (refusals >= MAX_REFUSALS && this.isDisturbed(round)) {
        world.judge.dismiss(round.topic, DESTROYED);
        return false;
      }
      round.step = "list";
      const listed = (yield* this.ask(admin, admin.client.anyLink(), { action: "list" }))?.undo;
      const entry = listed?.entries.find((each) => each.topicId === topicId);
      if (listed != null && entry === undefined) refusals++;
      if (entry === undefined) continue;
      const order = { action: "restore", attempt: `${name} ${attempt}`, id: entry.id, topicId, name, replaces };
      const acceptsLoss = listed?.missingBrokers.length === 0 && mayAcceptLoss(entry.missing, isDeleted, refusals);
      const result = yield* this.restore(admin, round, { ...order, acceptsLoss });
      if (result === "refused") refusals++;
      // An earlier attempt has finished, and more records were removed since.
      if (result === "exists") replaces = true;
      // An earlier attempt may have aborted a transaction.
      if (typeof result === "string") mayAbort = true;
      else {
        yield* this.check(admin, round, left, mayAbort || result.undecidedTransactions > 0);
        if (result.undecidedTransactions > 0) world.count("undone with an undecided transaction");
        if (result.missing.length > 0) world.count("undone with an accepted loss");
        if (replaces) world.count("undone in the place of another topic");
        return true;
      }
    }
  }

  private ask(admin: TaskClient, link: BrokerLink, undo: Order) {
    return admin.call(link, Apis.DescribeCluster, 2, { undo }, undo.action === "list" ? 6000 : 2000);
  }

  private *restore(admin: TaskClient, round: Round, order: Order): Task<Result | "exists" | "refused" | "silent"> {
    const link = admin.client.anyLink();
    for (; ; yield* admin.pause()) {
      const response = yield* this.ask(admin, link, order);
      if (response === null) return "silent";
      round.step = `restore: ${response.errorMessage ?? response.undo?.step}`;
      if (response.undo?.step === "done") return response.undo;
      if (response.errorCode === ErrorCode.NONE) continue;
      return response.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && !order.replaces ? "exists" : "refused";
    }
  }

  /** Checks that the restored topic has all records that are not in `left`, which is empty for a deleted topic. */
  private *check(admin: TaskClient, round: Round, left: readonly FullRead[], mayAbort: boolean): Task {
    const { topic, partitions } = round;
    round.step = "read";
    const name = RESTORED_PREFIX + topic;
    admin.topicIds.set(name, this.world.checker.committed?.topics.byName.get(name)?.id ?? "");
    const restored = yield* readTopic(admin, name, partitions);
    const records = restored.flatMap(({ committed }, index) => {
      const end = committed.at(-1)?.offset ?? -1;
      const rest = left[index]?.committed.filter(({ offset }) => offset > end) ?? [];
      this.world.count("restored records checked", committed.length);
      return [...committed, ...rest].map((record) => ({ ...record, partition: `${topic}-${index}` }));
    });
    const aborted = new Set(restored.flatMap((read) => read.aborted.map(({ value }) => value)));
    this.world.judge.onUndone(topic, records, ({ send, partition, offset }) => {
      if (aborted.has(send.value))
        return mayAbort ? "restored as aborted, because the undo may not have known its outcome" : null;
      // A deleted topic comes back whole or not at all. Removed records come back as one range, which damage may shorten.
      const { committed } = restored[partition.topic.partitions.indexOf(partition)];
      const isInside =
        offset !== null &&
        committed.some((each) => each.offset < offset) &&
        committed.some((each) => each.offset > offset);
      return left.length > 0 && !isInside && this.isDisturbed(round) ? DESTROYED : null;
    });
  }
}

function* readTopic(client: TaskClient, topic: string, partitions: number): Task<FullRead[]> {
  const reads: FullRead[] = [];
  for (let index = 0; index < partitions; index++) reads.push(yield* readInFull(client, topic, index));
  return reads;
}

/**
 * Returns whether a restore may wait in this step. If a topic was deleted while it had no leader, the survivors cannot
 * show that their copies are complete.
 */
export function waitsForDeadNode(step: string, deadNodes: number, healedMs: number): boolean {
  return deadNodes > 0 && healedMs > AFTERMATH_MS && step.includes("is known to have all acknowledged records");
}
