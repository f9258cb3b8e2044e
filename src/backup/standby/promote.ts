import { newUuid } from "../../cluster/engines/meta-properties.js";
import { DiskError, type DiskLock } from "../../core/ports/index.js";
import type { MetadataRecord } from "../../core/protocol/metadata-records.js";
import type { InitialVoters } from "../../core/server/format.js";
import { readMetaProperties } from "../../core/storage/directories/meta-properties.js";
import { Failure } from "../../runtime/failure.js";
import { Damage } from "../repository.js";
import { withReserve } from "../room.js";
import { type Choice, chosenRound, incompleteMoment, noMoment } from "../rounds/choice.js";
import { type EndMark, momentText, type Round, type Stored, seal } from "../rounds/round.js";
import { Timeline } from "../rounds/timeline.js";
import type { Service } from "../service.js";
import { removeTree, withFile } from "../staging/disk-steps.js";
import { directoriesOf, publish, stagingOf } from "../staging/staged-node.js";
import { handoverFileOf, notStandbyFailure } from "./follow.js";
import { type Site, Standby, savedStateOf } from "./standby.js";

const POLL_MS = 250;
/** Time that a round may take to arrive, in ms. It is also the shortest wait, because clocks differ. */
const ROUND_MS = 6000;

export interface PromoteOptions extends Pick<Choice, "at" | "allowIncomplete"> {
  /** Whether to promote although rounds may still arrive. */
  readonly force?: boolean;
  readonly initialVoters: InitialVoters | null;
  /** SCRAM credentials to add or replace. */
  readonly users?: readonly MetadataRecord[];
}

/** Turns a standby into a node. The first node chooses the moment for all. It can be repeated after a crash. */
export async function promoteStandby(site: Site, service: Service, options: PromoteOptions): Promise<EndMark> {
  const { layout, rounds } = site;
  const { disk } = site.ports;
  const timeline = await Timeline.read(rounds.repository);
  const { mark } = timeline.head;
  const directories = directoriesOf(layout);
  if (
    mark !== null &&
    directories.every(
      (path) => disk.exists(path) && readMetaProperties(disk, path)?.clusterId === mark.restoredClusterId,
    )
  ) {
    for (const directory of directories) await removeTree(disk, stagingOf(directory));
    return mark;
  }
  if (savedStateOf(site) === null) {
    const advice = "Run `holdfast backup follow` first, or use `holdfast backup restore` on all nodes.";
    throw mark === null ? new Failure(`${layout.logDirs[0]} is not a standby.`, advice) : notStandbyFailure(site, mark);
  }
  const locks: DiskLock[] = [];
  try {
    // A promotion that is refused leaves `follow` running.
    if (mark === null) await chooseMoment(timeline, options, savedStateOf(site)?.reached ?? null);
    if (mark === null && options.force !== true) await requireSilence(timeline, service);
    for (const directory of directories) locks.push(await takeOver(site, directory, service));
    const state = savedStateOf(site);
    if (state === null) throw new Failure("Another command has promoted this node in the meantime.");
    if (mark !== null && state.isFinished) {
      await publish(disk, layout, state.logs, site.restrict);
      return mark;
    }
    const standby = await Standby.open(site);
    const agreed = mark ?? (await endBackup(standby, timeline, options));
    if (options.at !== undefined && agreed.takenAt > options.at) {
      const text = `Another node has promoted the moment ${momentText(agreed.takenAt)}, which is after --at.`;
      throw new Failure(text, "Leave out --at, or use `holdfast backup restore --at` on all nodes.");
    }
    const reachedMs = standby.reached?.takenAt ?? 0;
    if (reachedMs > agreed.takenAt)
      service.say(`This standby goes back from ${momentText(reachedMs)} to the moment that was promoted.`);
    await standby.promote(agreed, options.initialVoters, options.users);
    return agreed;
  } catch (error) {
    throw await timeline.explain(error);
  } finally {
    for (const lock of locks) lock.release();
  }
}

async function chooseMoment(
  timeline: Timeline,
  options: PromoteOptions,
  reached: Standby["reached"],
): Promise<Stored<Round>> {
  const round = await chosenRound(timeline, options);
  if (round === null) throw noMoment(timeline, options);
  if (options.at === undefined && reached !== null && reached.takenAt > round.takenAt) {
    throw new Failure(
      `This standby is at ${momentText(reached.takenAt)}, but ${timeline.rounds.repository.store.location} lacks the rounds after ${momentText(round.takenAt)}.`,
      `Use a place that has them. --at ${momentText(round.takenAt)} discards the standby's later records, so copy its directories first.`,
    );
  }
  if (round.flaw !== null && options.allowIncomplete !== true)
    throw incompleteMoment(timeline, round.takenAt, round.flaw);
  return round;
}

/** Waits until the next round is overdue. Throws a `Failure` if it arrives. */
async function requireSilence({ head, rounds }: Timeline, service: Service): Promise<void> {
  if (head.round === null || head.round.nextMs === null) return;
  const { takenAt, nextMs } = head.round;
  const waitMs = ROUND_MS + Math.min(nextMs, Math.max(0, takenAt + nextMs - service.time.wallMs()));
  service.say(
    `Waiting ${Math.ceil(waitMs / 1000)} s to see whether the old cluster is still backed up. --force skips this.`,
  );
  for (const endMs = service.monotonicMs() + waitMs; service.monotonicMs() < endMs; await service.pause(POLL_MS)) {
    const found = await rounds.find(head.number + 1);
    if (found instanceof Damage) continue;
    if (found.kind === "round") throw aliveFailure();
    return;
  }
}

function aliveFailure(): Failure {
  return new Failure(
    "The old cluster is still running: new rounds are arriving. Nothing was promoted.",
    "Stop its clients, and then `holdfast backup run`. --force promotes regardless, and loses what the clients write from now on.",
  );
}

async function takeOver(site: Site, directory: string, service: Service): Promise<DiskLock> {
  const { disk } = site.ports;
  for (; ; await service.pause(POLL_MS)) {
    try {
      return disk.lock(directory);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== "ELOCKED") throw error;
    }
    withFile(disk, handoverFileOf(site), () => undefined);
    service.warn("lock", "Waiting for `holdfast backup follow` to hand over the directories.");
  }
}

/** Returns the end mark, which is another node's if that was faster. */
async function endBackup(standby: Standby, first: Timeline, options: PromoteOptions): Promise<EndMark> {
  const { rounds } = first;
  const timeline = await Timeline.read(rounds.repository);
  if (timeline.head.mark !== null) return timeline.head.mark;
  const round = await chooseMoment(timeline, options, standby.reached);
  // The mark is final, so it must name a moment that can be read.
  await standby.advance(round);
  const { clusterId, takenAt } = round;
  for (let { number } = (options.force ? timeline : first).head; ; ) {
    const mark: EndMark = {
      kind: "end",
      number: ++number,
      clusterId,
      takenAt,
      round: round.number,
      restoredClusterId: newUuid(),
    };
    await withReserve(rounds.repository.store, () => rounds.append(number, seal(mark)));
    const found = await rounds.find(number);
    if (found instanceof Damage) throw found;
    if (found.kind === "end") return found;
    if (options.force !== true) throw aliveFailure();
  }
}
