// Each scenario feeds records, waits for the worst moment, and injects one fault.

import { awakeMs } from "../../runtime/time/awake-time.js";
import { PARTITIONS, render } from "../inputs/templates.js";
import type { Input } from "../ledger.js";
import type { HeldWrite } from "../outputs/output.js";
import type { ScenarioName } from "../report.js";
import { RECORDS } from "../trial/baseline.js";
import { HAS_SIGNALS } from "../trial/program.js";
import type { Trial } from "../trial/trial.js";

/** What a scenario did. */
export interface Injection {
  /** Description of the fault, as a sentence. */
  readonly when: string;
  /** The reason why the fault could not be injected as planned. */
  readonly missed?: string;
  /** The records that the program had declared handled, but that had no output when the fault struck. */
  readonly promised?: readonly Input[];
  /** The records that were written in an aborted transaction. */
  readonly aborted?: readonly Input[];
  /** The committed offsets when the program was stopped, by partition. */
  readonly committed?: ReadonlyMap<number, number>;
}

/** Time for a second request to follow a held one, in ms. */
const SECOND_BATCH_MS = 700;
/** Time within which an automatic commit arrives, in ms. The usual interval is 5 s. */
const AUTO_COMMIT_MS = 6500;
/** Time within which a program that reads standard input confirms a record too early, in ms. */
const CONFIRMATION_MS = 1500;
/** Time for a leader to append a request that it can never acknowledge, in ms. */
const APPEND_MS = 400;
const GRACEFUL_STOP_MS = 10_000;
/** Time for a resumed instance to do damage, in ms. */
const ZOMBIE_MS = 2500;
/** Time for the last requests of a frozen program to arrive, in ms. */
const ARRIVAL_MS = 100;
/** Number of records that reach each key once. */
const FIRST_WAVE = 4;
/** Maximum number of records that keep a program busy until it commits. */
const MAX_BUSY_RECORDS = 240;

const NO_WRITE = { when: "", missed: "The program wrote nothing that could be held." };

export const SCENARIOS: Record<Exclude<ScenarioName, "baseline">, (trial: Trial) => Promise<Injection>> = {
  async "first-batch-fails"(trial) {
    const { held, stop } = holdWrites(trial);
    await trial.feed(FIRST_WAVE);
    if (await trial.until(() => held.length > 0, trial.patienceMs)) {
      await trial.feed(RECORDS - FIRST_WAVE);
      // A second batch is not enough: it may be the rest of the first wave, which has other keys.
      await trial.until(() => false, trial.scaled(SECOND_BATCH_MS));
    }
    stop();
    if (held.length === 0) return NO_WRITE;
    const failed = overtakable(held) ?? held[0];
    const others = overtakable(held) === undefined ? "" : ", and accepted the next one";
    failed.fail("retriable");
    for (const write of held) write.release();
    return { when: `Broker ${failed.broker} rejected one batch with NOT_ENOUGH_REPLICAS${others}.` };
  },

  async "send-fails"(trial) {
    const { held, stop } = holdWrites(trial);
    await trial.feed(RECORDS);
    await trial.until(() => held.length > 0, trial.patienceMs);
    stop();
    if (held.length === 0) return NO_WRITE;
    const [{ broker, fail }, ...others] = held;
    fail("fatal");
    for (const write of others) write.release();
    return {
      when:
        broker === 0
          ? "The endpoint responded to one call with status 500."
          : `Broker ${broker} rejected one batch with UNKNOWN_SERVER_ERROR, which clients do not retry.`,
    };
  },

  async "kill-after-commit"(trial) {
    if (trial.output.hold === undefined) return killAfterCommitUnheld(trial);
    // A producer may still exit for an earlier failed send, and would take its unread input with it.
    if (trial.options.input === undefined) await trial.restart();
    const holdMs = await commitWaitMs(trial);
    const { held, stop } = holdWrites(trial, true);
    await trial.feed(RECORDS);
    if (!(await trial.until(() => held.length > 0, trial.patienceMs))) {
      stop();
      return NO_WRITE;
    }
    await untilBrokenPromise(trial, holdMs);
    const promised = trial.brokenPromises();
    await trial.restart(() => {
      stop();
      for (const write of held) write.drop();
    });
    const receiver = held[0].broker === 0 ? "the endpoint" : `broker ${held[0].broker}`;
    const moment = promised.length > 0 ? `just after ${promiseText(trial, promised)}, ` : "";
    return {
      when: `Your program was killed ${moment}while ${receiver} was slow to respond.`,
      promised,
      ...withoutCommits(trial),
    };
  },

  async "kill-before-commit"(trial) {
    const waitMs = await commitWaitMs(trial);
    const { held, stop } = trial.holdCommits();
    await trial.feed(RECORDS);
    await trial.until(() => held.length > 0, trial.commitDelayMs === null ? 0 : Math.max(waitMs, trial.patienceMs));
    if (held.length === 0) {
      stop();
      return { when: "", missed: noCommitsText(trial) };
    }
    await trial.restart(() => {
      stop();
      for (const request of held) request.drop();
    });
    const moment = trial.traffic.isShareConsumer
      ? "its acknowledgements reached the leader"
      : "its offset commit reached the coordinator";
    return { when: `Your program was killed just before ${moment}.` };
  },

  async "idle-restart"(trial) {
    const waitMs = await commitWaitMs(trial);
    const isCommitted = (): boolean => trial.ledger.inputs.every((input) => trial.isPromised(input));
    if (trial.commitDelayMs !== null) await trial.until(isCommitted, trial.scaled(waitMs));
    const { program } = trial;
    program.signal("SIGTERM");
    const hasStopped = await trial.idle(() => program.isGone, trial.scaled(GRACEFUL_STOP_MS));
    await trial.killAll();
    const committed = new Map(trial.traffic.committed);
    await trial.feed(RECORDS);
    await trial.start();
    const signals = hasStopped ? "SIGTERM" : "SIGTERM, and with SIGKILL when it did not exit";
    return {
      when: `Your idle program was stopped with ${signals}. Records arrived before it was started again.`,
      committed,
    };
  },

  async zombie(trial) {
    if (!HAS_SIGNALS) return { when: "", missed: "Windows cannot freeze a process." };
    const { ledger, traffic, program: zombie } = trial;
    const writes = holdWrites(trial);
    // A transaction that the zombie opened would block its successor until the transaction's timeout.
    const opening = trial.holdRequests({
      apis: ["AddPartitionsToTxn", "AddOffsetsToTxn", "Produce"],
      where: ({ transactionalId }) => transactionalId !== null,
    });
    const commits = trial.holdCommits();
    const holds = [writes, opening, commits];
    const release = (): void => {
      for (const { stop } of holds) stop();
      for (const { held } of holds) for (const each of held) each.release();
    };
    await trial.feed(RECORDS);
    const isWorking = (): boolean =>
      writes.held.length + opening.held.length > 0 ||
      commits.held.some(({ summary, request }) =>
        ledger.inputsOf("zombie").some((input) => traffic.covers(summary, request, input)),
      );
    await trial.until(() => {
      // A late commit of earlier records would keep the program from reaching the new ones.
      if (!isWorking()) for (const request of commits.held.splice(0)) request.release();
      return isWorking();
    }, trial.patienceMs);
    if (!isWorking() || trial.program !== zombie) {
      release();
      return NO_WRITE;
    }
    zombie.signal("SIGSTOP");
    await trial.idle(() => false, trial.scaled(ARRIVAL_MS));
    for (const { stop } of holds) stop();
    await trial.stage.expireMembers(traffic.memberIds);
    await trial.start();
    const successor = trial.program;
    const isFinished = (): boolean =>
      traffic.isReading && ledger.inputsOf("zombie").every((input) => ledger.isDone(input));
    await trial.until(() => isFinished() || successor.end !== null, trial.patienceMs);
    if (!isFinished()) {
      const problem = successor.end ?? `did not finish the records within ${Math.round(trial.patienceMs / 1000)} s`;
      await trial.restart(() => {
        for (const { held } of holds) for (const each of held) each.drop();
      });
      const missed = `The second instance ${problem}. If the program cannot run twice, skip this scenario.`;
      return { when: "Your program was frozen, and then killed.", missed };
    }
    const duplicates = ledger.watchDuplicates();
    zombie.signal("SIGCONT");
    release();
    await trial.until(() => duplicates().length > 0 || zombie.end !== null, trial.scaled(ZOMBIE_MS));
    await trial.restart();
    return { when: "Your program was frozen until a second instance had taken over its partitions, and then resumed." };
  },

  async "leader-dies"(trial) {
    const { cluster } = trial.stage;
    const commitMs = await commitWaitMs(trial);
    const writes = holdWrites(trial, true);
    await trial.feed(RECORDS);
    if (!(await trial.until(() => writes.held.length > 0, trial.patienceMs))) {
      writes.stop();
      return NO_WRITE;
    }
    const [{ broker: id }] = writes.held;
    // A follower's fetch that is already waiting would still get the records, so wait for the next ones.
    const fetches = trial.holdRequests({ apis: ["Fetch"], broker: id, isForBrokers: true });
    const isIsolated = await trial.idle(
      () => new Set(fetches.held.map(({ summary }) => summary.clientId)).size >= cluster.brokers.length - 1,
      trial.patienceMs,
    );
    writes.stop();
    for (const write of writes.held) write.release();
    if (trial.traffic.settings.acks === -1) await trial.idle(() => false, APPEND_MS);
    else await untilBrokenPromise(trial, commitMs);
    const promised = trial.brokenPromises();
    cluster.broker(id).kill();
    fetches.stop();
    const isReplaced = (): boolean => ![...trial.stage.leaders().values()].includes(id);
    await trial.idle(isReplaced, trial.patienceMs);
    cluster.broker(id).start();
    const when = `Broker ${id} died after it had received a batch, but before its followers had copied it.`;
    return isIsolated ? { when, promised } : { when, missed: `The followers of broker ${id} could not be held back.` };
  },

  async "aborted-input"(trial) {
    const aborted = await trial.feed(FIRST_WAVE, "abort");
    await trial.feed(FIRST_WAVE);
    return { when: `${aborted.length} records were written to the input in a transaction that was aborted.`, aborted };
  },

  async poison(trial) {
    const { input = "", key } = trial.options;
    const { client, encoding } = trial.stage;
    const records = [Uint8Array.of(0xff, 0xfe, 0x00, 0x80, 0x7b), null].flatMap((value) =>
      Array.from({ length: PARTITIONS }, (_, partition) => ({ partition, key: render(key, 0, 0), value })),
    );
    await client.produce(input, records, { keySchema: encoding.keySchema });
    await trial.feed(FIRST_WAVE);
    return { when: "Each partition got a record with invalid bytes and a record without a value (a tombstone)." };
  },
};

/** Holds the program's writes: all of them, or only those to the broker that receives the first. */
function holdWrites(trial: Trial, isOneBroker = false): { held: HeldWrite[]; stop(): void } {
  const held: HeldWrite[] = [];
  const stop = trial.output.hold?.((write) => {
    if (isOneBroker && write.broker !== (held[0] ?? write).broker) write.release();
    else held.push(write);
  });
  let isStopped = false;
  return {
    held,
    stop() {
      if (!isStopped) stop?.();
      isStopped = true;
    },
  };
}

/** Returns the first write that another one follows on the same connection. */
function overtakable(held: readonly HeldWrite[]): HeldWrite | undefined {
  return held.find((write, at) => held.slice(at + 1).some(({ connection }) => connection === write.connection));
}

/** Returns the time within which the program commits, in ms. Waits for the first commit of a group to learn that. */
async function commitWaitMs(trial: Trial): Promise<number> {
  if (trial.options.input === undefined) return CONFIRMATION_MS;
  if (trial.traffic.groups.size > 0 && !trial.hasAwaitedCommit)
    await trial.until(() => trial.commitDelayMs !== null, trial.patienceMs + AUTO_COMMIT_MS);
  trial.hasAwaitedCommit = true;
  return Math.max(AUTO_COMMIT_MS, (trial.commitDelayMs ?? 0) + CONFIRMATION_MS);
}

function withoutCommits(trial: Trial): Pick<Injection, "missed"> {
  return trial.options.input !== undefined && trial.commitDelayMs === null ? { missed: noCommitsText(trial) } : {};
}

function noCommitsText({ traffic }: Trial): string {
  return traffic.isShareConsumer ? "The program accepted no records." : "The program committed no offsets.";
}

/** Waits until the program declares a record handled that has no output. */
async function untilBrokenPromise(trial: Trial, timeoutMs: number): Promise<void> {
  const isBroken = (): boolean => trial.brokenPromises().length > 0;
  for (const deadline = awakeMs() + timeoutMs; await trial.until(isBroken, deadline - awakeMs()); ) {
    // The output may only have been outdated.
    await trial.refresh(true);
    if (isBroken() || awakeMs() >= deadline) return;
  }
}

/** Like `kill-after-commit`, for an output that cannot be held. Freezes the program at each commit, and reads the output. */
async function killAfterCommitUnheld(trial: Trial): Promise<Injection> {
  if (!HAS_SIGNALS) return { when: "", missed: "Windows cannot freeze a process." };
  const waitMs = await commitWaitMs(trial);
  const { held, stop } = trial.holdCommits(() => trial.program.signal("SIGSTOP"));
  const inputs = await trial.feed(RECORDS);
  // An automatic commit can only run ahead of a program that is busy, so keep it busy until it commits.
  const isRunningOut = (): boolean => inputs.filter((input) => !trial.ledger.isDone(input)).length < RECORDS / 2;
  while (trial.commitDelayMs !== null && held.length === 0 && inputs.length < MAX_BUSY_RECORDS) {
    if (!(await trial.until(() => held.length > 0 || isRunningOut(), trial.scaled(waitMs)))) break;
    if (held.length === 0) inputs.push(...(await trial.feed(RECORDS)));
  }
  const isOver = (): boolean => trial.brokenPromises().length > 0 || inputs.every((input) => trial.isPromised(input));
  while (!isOver() && (await trial.until(() => held.length > 0, trial.scaled(waitMs)))) {
    const commits = held.splice(0);
    for (const commit of commits) commit.release();
    await trial.idle(() => commits.every(({ request }) => request.isDone), trial.scaled(CONFIRMATION_MS));
    await trial.refresh(true);
    if (!isOver() && held.length === 0) trial.program.signal("SIGCONT");
  }
  const promised = trial.brokenPromises();
  await trial.restart(() => {
    stop();
    for (const commit of held) commit.drop();
  });
  if (!inputs.some((input) => trial.isPromised(input)))
    return { when: "Your program was killed.", missed: noCommitsText(trial) };
  const moment = promised.length > 0 ? promiseText(trial, promised) : "a commit";
  return { when: `Your program was killed just after ${moment}.`, promised };
}

function promiseText({ options, traffic }: Trial, [{ id, partition, offset }]: readonly Input[]): string {
  if (options.input === undefined) return `it printed ${id}`;
  if (traffic.isShareConsumer) return `it accepted offset ${offset} of ${options.input}-${partition}`;
  return `it committed offset ${traffic.committed.get(partition)} of ${options.input}-${partition}`;
}
