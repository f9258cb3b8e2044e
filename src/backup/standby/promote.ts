import { isFromBackup } from "../../core/metadata/controller/activation.ts";
import { DiskError, type DiskLock } from "../../core/ports/index.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import { readBootstrap } from "../../core/server/bootstrap-file.ts";
import type { InitialVoters } from "../../core/server/format.ts";
import { makeDurableDirectory } from "../../core/storage/directories/durable-directory.ts";
import { readMetaProperties } from "../../core/storage/directories/meta-properties.ts";
import { Failure } from "../../runtime/failure.ts";
import { requireComplete } from "../completeness.ts";
import { Damage } from "../repository.ts";
import { requireNoData } from "../restore.ts";
import { type Choice, chosenRound } from "../rounds/choice.ts";
import { manifestOf } from "../rounds/moment.ts";
import { keyOfRound, momentText, type Round, type Stored } from "../rounds/round.ts";
import { Timeline } from "../rounds/timeline.ts";
import type { Service } from "../service.ts";
import { removeTree, withFile } from "../staging/disk-steps.ts";
import { directoriesOf, publish, stagingOf } from "../staging/staged-node.ts";
import { aliveFailure, Ending, type Promotion, unstoredMarkOf } from "./ending.ts";
import { handoverFileOf } from "./follow.ts";
import { PromotedNodes } from "./promoted-nodes.ts";
import { Review } from "./review.ts";
import { foundationFor, type Site, Standby, savedStateOf } from "./standby.ts";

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
export async function promoteStandby(site: Site, service: Service, options: PromoteOptions): Promise<Promotion> {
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
    requireNotFormatted(site);
    for (const directory of directories) await removeTree(disk, stagingOf(directory));
    return mark;
  }
  const promoted = new PromotedNodes(rounds.repository.store);
  const saved = savedStateOf(site);
  if (saved === null) {
    const advice =
      "Promote a node that has followed first, run `holdfast backup follow`, or use `holdfast backup restore` on all nodes.";
    if (mark === null) throw new Failure(`${layout.logDirs[0]} is not a standby.`, advice);
    await promoted.requireNewcomer(layout.nodeId, mark);
    requireEmpty(site);
  }
  const review = new Review(site, service, options);
  const locks: DiskLock[] = [];
  try {
    // A promotion that is refused leaves `follow` running.
    if (saved?.isFinished !== true) {
      const reached = saved?.reached ?? null;
      const round = await (mark === null ? chooseMoment(site, timeline, options, reached) : rounds.promoted(mark));
      review.judge((await foundationFor(site, reached, round)).image);
      await review.compareWith(promoted, options.force !== true);
      if (mark === null && options.force !== true) await requireSilence(timeline, service);
    }
    if (saved === null) for (const directory of directories) createDirectory(site, directory);
    for (const directory of directories) locks.push(await takeOver(site, directory, service));
    const state = savedStateOf(site);
    if (state === null && saved !== null) throw new Failure("Another command has promoted this node in the meantime.");
    if (state === null) requireEmpty(site);
    if (state?.isFinished) {
      const reached = state.reached ?? { number: 0, generation: "" };
      const own =
        mark?.round === reached.number ? mark : unstoredMarkOf(await rounds.read(reached), timeline.head.next);
      await publish(disk, layout, state.logs, site.restrict);
      return own;
    }
    const standby = await Standby.open(site);
    standby.onImage = (image) => review.judge(image);
    const agreed = mark ?? (await endBackup(site, standby, timeline, options));
    if (options.at !== undefined && agreed.takenAt > options.at) {
      const text = `Another node has promoted the restore point ${momentText(agreed.takenAt)}, which is after --at.`;
      throw new Failure(text, "Leave out --at, or use `holdfast backup restore --at` on all nodes.");
    }
    const reachedMs = standby.reached?.takenAt ?? 0;
    if (reachedMs > agreed.takenAt)
      service.say(`This standby goes back from ${momentText(reachedMs)} to the restore point that was promoted.`);
    await review.enter(promoted);
    await standby.promote(agreed, options.initialVoters, options.users);
    return agreed;
  } catch (error) {
    throw await timeline.explain(error);
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** Throws a `Failure` if the node has the new cluster's id from `format`, and so lacks its metadata. */
function requireNotFormatted({ layout, ports }: Site): void {
  try {
    const records = readBootstrap(layout.metadataLogDir, ports);
    if (records === null || isFromBackup(records)) return;
  } catch (error) {
    // The node reports a damaged file if it still needs it.
    if (error instanceof ProtocolError) return;
    throw error;
  }
  throw new Failure(
    `Node ${layout.nodeId} was formatted with the new cluster's id, and not promoted.`,
    "If it has never been started, empty its directories and promote it. Otherwise it copies from the other nodes.",
  );
}

function requireEmpty({ layout, ports: { disk } }: Site): void {
  for (const directory of directoriesOf(layout))
    requireNoData(directory, disk.exists(directory) ? disk.list(directory).map(({ name }) => name) : []);
}

function createDirectory({ ports: { disk }, restrict }: Site, directory: string): void {
  if (disk.exists(directory)) return;
  makeDurableDirectory(disk, directory);
  restrict(directory, true);
}

async function chooseMoment(
  site: Site,
  timeline: Timeline,
  options: PromoteOptions,
  reached: Standby["reached"],
): Promise<Stored<Round>> {
  const round = await chosenRound(timeline, options);
  timeline.requireNoOutage(round.takenAt, options.at);
  if (options.at === undefined && reached !== null && keyOfRound(reached) > keyOfRound(round)) {
    throw new Failure(
      `This standby is at ${momentText(reached.takenAt)}, but ${timeline.rounds.repository.store.location} lacks the increments after ${momentText(round.takenAt)}.`,
      `Use a backup location that has them. --at ${momentText(round.takenAt)} discards the standby's later records, so copy its directories first.`,
    );
  }
  if (options.allowIncomplete !== true) {
    const manifest = manifestOf(await foundationFor(site, reached, round));
    requireComplete(timeline, manifest, round.number, { addsUsers: (options.users ?? []).length > 0 });
  }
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
    const [found] = await rounds.resolve(head.next);
    if (found instanceof Damage) continue;
    if (found.kind === "round") throw aliveFailure();
    return;
  }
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
async function endBackup(site: Site, standby: Standby, first: Timeline, options: PromoteOptions): Promise<Promotion> {
  const { rounds } = first;
  const timeline = await Timeline.read(rounds.repository);
  if (timeline.head.mark !== null) return timeline.head.mark;
  const round = await chooseMoment(site, timeline, options, standby.reached);
  // The mark is final, so it must name a moment that can be read.
  await standby.advance(round);
  const force = options.force === true;
  return new Ending(rounds, force).endIfPossible(round, (force ? timeline : first).head.next);
}
