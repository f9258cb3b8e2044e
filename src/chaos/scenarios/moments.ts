// Holds a program's writes, and waits for the moments at which a fault does most harm.

import { awakeMs } from "../../runtime/time/awake-time.ts";
import { idsCarried } from "../dependencies/writes.ts";
import { type Input, placeOf } from "../ledger.ts";
import type { HeldWrite, Output } from "../outputs/output.ts";
import { RECORDS } from "../trial/baseline.ts";
import type { Trial } from "../trial/trial.ts";
import type { Injection } from "./injection.ts";

/** Time within which an automatic commit arrives, in ms. The usual interval is 5 s. */
const AUTO_COMMIT_MS = 6500;
/** Time within which a program that does not read a topic confirms a record too early, in ms. */
export const CONFIRMATION_MS = 1500;
/** Time for the last requests of a frozen program, or the last responses of a server, to arrive, in ms. */
export const ARRIVAL_MS = 100;
/** Number of records that reach each key once. */
export const FIRST_WAVE = 4;

/** An output or dependency, whose writes can perhaps be held. */
export type Receiver = Pick<Output, "hold">;

export interface HeldWrites {
  readonly held: HeldWrite[];
  /** Stops holding further writes. */
  stop(): void;
}

/** Holds the program's writes: all of them, or only those to the broker that receives the first. */
export function holdWrites(receiver: Receiver, isOneBroker = false): HeldWrites {
  const held: HeldWrite[] = [];
  const stop = receiver.hold?.((write) => {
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

/** Returns the output, whose writes pass until one of them has the output of a record at which the path aims. */
export function aimedOutput({ output, path, currentIds }: Trial): Receiver {
  const hold = output.hold?.bind(output);
  if (hold === undefined || path === null || path.output === 1) return output;
  return {
    hold(onHeld) {
      const counts = new Map<number, number>();
      return hold((write) => {
        for (const bytes of write.contents?.() ?? [])
          for (const id of idsCarried(bytes, currentIds)) counts.set(id, (counts.get(id) ?? 0) + 1);
        if (Math.max(...counts.values()) >= path.output) onHeld(write);
        else write.release();
      });
    },
  };
}

/** Returns the receiver of the program's results: its output, or else the dependencies, which hold its store. */
export function receiverOf(trial: Trial): Receiver {
  const { output, proxies } = trial;
  if (output.hold !== undefined || proxies.length === 0) return aimedOutput(trial);
  return {
    hold(onHeld) {
      const stops = proxies.map((proxy) => proxy.hold(onHeld));
      return () => {
        for (const stop of stops) stop();
      };
    },
  };
}

/** Returns the time within which the program commits, in ms. Waits for the first commit of a group to learn that. */
export async function commitWaitMs(trial: Trial): Promise<number> {
  if (!trial.isFromTopic) return CONFIRMATION_MS;
  if (trial.traffic.groups.size > 0 && !trial.hasAwaitedCommit)
    await trial.until(() => trial.commitDelayMs !== null, trial.patienceMs + AUTO_COMMIT_MS);
  trial.hasAwaitedCommit = true;
  return Math.max(AUTO_COMMIT_MS, (trial.commitDelayMs ?? 0) + CONFIRMATION_MS);
}

/** Gives the program time to commit all records so far. */
export async function untilCommitted(trial: Trial): Promise<void> {
  const waitMs = await commitWaitMs(trial);
  const isCommitted = (): boolean =>
    trial.ledger.inputs.every((input) => trial.ledger.expectedOf(input) === 0 || trial.isPromised(input));
  if (trial.commitDelayMs !== null) await trial.until(isCommitted, trial.scaled(waitMs));
}

/** Holds the commits of the records that are fed next. A late commit of another path would get the fault instead. */
export async function holdNextCommits(trial: Trial): Promise<ReturnType<Trial["holdCommits"]>> {
  if (trial.path !== null) await untilCommitted(trial);
  return trial.holdCommits();
}

/** Feeds records, and holds their commits. Returns once the first is held, or if the program sends none. */
export async function untilCommitHeld(trial: Trial): Promise<ReturnType<Trial["holdCommits"]>> {
  const waitMs = await commitWaitMs(trial);
  const commits = await holdNextCommits(trial);
  await trial.feed(RECORDS);
  await trial.until(
    () => commits.held.length > 0,
    trial.commitDelayMs === null ? 0 : Math.max(waitMs, trial.patienceMs),
  );
  return commits;
}

export function withoutCommits(trial: Trial): Pick<Injection, "missed"> {
  return trial.isFromTopic && trial.commitDelayMs === null ? { missed: noCommitsText(trial) } : {};
}

export function noCommitsText({ traffic }: Trial): string {
  return traffic.isShareConsumer ? "The program accepted no records." : "The program committed no offsets.";
}

/** Waits until the program declares a record handled that has no output, or until `isOver` is true. */
export async function untilBrokenPromise(trial: Trial, timeoutMs: number, isOver = () => false): Promise<void> {
  const isBroken = (): boolean => trial.brokenPromises().length > 0 || isOver();
  for (const deadline = awakeMs() + timeoutMs; await trial.until(isBroken, deadline - awakeMs());) {
    // The output may only have been outdated.
    await trial.refresh(true);
    if (isBroken() || awakeMs() >= deadline) return;
  }
}

export function promiseText({ options, traffic }: Trial, [input]: readonly Input[]): string {
  if (options.endpoint !== null) return `it responded to ${input.id} with 2xx`;
  if (input.topic === "") return `it printed ${input.id}`;
  if (traffic.isShareConsumer) return `it accepted offset ${input.offset} of ${placeOf(input)}`;
  return `it committed offset ${traffic.committed.get(placeOf(input))} of ${placeOf(input)}`;
}
