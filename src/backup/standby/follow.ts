import { ExitCode, Failure } from "../../runtime/failure.ts";
import { gapsOf } from "../completeness.ts";
import { Damage } from "../repository.ts";
import { following, keyOfRound, momentText, type Round, type Stored } from "../rounds/round.ts";
import type { Head } from "../rounds/round-store.ts";
import { Timeline } from "../rounds/timeline.ts";
import type { Service } from "../service.ts";
import { stagingOf } from "../staging/staged-node.ts";
import { PlaceRefuses } from "../store.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import { PromotedNodes } from "./promoted-nodes.ts";
import { type Site, Standby, savedStateOf } from "./standby.ts";

const POLL_MS = 1000;
/** Time between two listings, which show the rounds beyond a missing one, in ms. */
const SURVEY_MS = 30_000;
/** Time for which a standby stays at a complete moment, in ms. Going back to it would mean copying logs again. */
const LINGER_MS = 300_000;

/** Returns the file with which `promote` asks a running `follow` for the directories. */
export function handoverFileOf({ layout }: Site): string {
  return `${stagingOf(layout.logDirs[0])}/handover`;
}

/** Keeps a stopped node at the newest moment. Returns why it has ended. The caller locks the directories. */
export async function followBackup(
  site: Site,
  service: Service,
  onReached: (round: NonNullable<Standby["reached"]>) => void,
): Promise<"stopped" | "promoted" | "handed-over"> {
  const { rounds } = site;
  const { disk } = site.ports;
  let { head } = await Timeline.read(rounds.repository);
  if (head.mark !== null && savedStateOf(site) === null) {
    const { store } = rounds.repository;
    await new PromotedNodes(store).requireNewcomer(site.layout.nodeId, head.mark);
    const advice = "Run `holdfast backup promote` on this node, which copies its records from the backup.";
    throw new Failure(`The backup in ${store.location} has been promoted, and this node has not followed it.`, advice);
  }
  const standby = await Standby.open(site);
  disk.remove(handoverFileOf(site));
  const watch = new ClusterWatch(site, service);
  const image = standby.reachedImage();
  if (image !== null) watch.judge(image, true);
  standby.onImage = (each) => watch.judge(each, standby.reached !== null);
  if (standby.reached !== null) onReached(standby.reached);
  const mustEnd = (): boolean => service.isStopping || disk.exists(handoverFileOf(site));
  const { onWritten } = standby.node;
  standby.node.onWritten = () => {
    if (service.isStopping) throw new Failure("The standby was stopped.");
    return onWritten();
  };
  /** The base whose moments cannot be reached until the next survey; 0 if there is none. */
  let brokenBase = 0;
  for (let surveyedMs = service.monotonicMs(); head.mark === null && !mustEnd();) {
    const { number } = head.next;
    try {
      if (head.round === null)
        service.warn("round", head.damage?.message ?? "Waiting for the first increment of `holdfast backup run`.");
      else if (head.round.chain.base !== brokenBase && (await approach(standby, head.round, service)))
        onReached(head.round);
      await standby.saveIfDue();
      if (service.monotonicMs() < surveyedMs + SURVEY_MS) head = await nextHead(site, head);
      else [head, surveyedMs, brokenBase] = [(await Timeline.read(rounds.repository)).head, service.monotonicMs(), 0];
      if (head.damage !== null) service.warn("round", stuckText(standby, head.damage));
    } catch (error) {
      if (!(error instanceof Failure) || error.exitCode === ExitCode.usage || error instanceof PlaceRefuses)
        throw error;
      if (!service.isStopping) service.warn("round", error instanceof Damage ? stuckText(standby, error) : error);
      brokenBase = head.round?.hash === standby.reached?.hash ? 0 : (head.round?.chain.base ?? 0);
    }
    if (head.next.number === number) await service.pause(POLL_MS);
  }
  await standby.save();
  return head.mark !== null ? "promoted" : service.isStopping ? "stopped" : "handed-over";
}

/** Advances to a round if that is right. Returns whether it has. */
async function approach(standby: Standby, round: Stored<Round>, service: Service): Promise<boolean> {
  const { reached } = standby;
  if (reached !== null && keyOfRound(reached) > keyOfRound(round))
    service.warn(
      "round",
      `The backup ends before this standby's restore point ${momentText(reached.takenAt)}: it has lost increments.`,
    );
  if (reached !== null && keyOfRound(reached) >= keyOfRound(round)) return false;
  if (round.flaw !== null) {
    service.warn("round", `The new restore points are incomplete, because ${round.flaw}.`);
    if (reached?.flaw === null && Math.abs(round.takenAt - reached.takenAt) < LINGER_MS) return false;
  }
  if (reached !== null && reached.number + 1 < round.chain.first)
    service.warn(
      "base",
      `The increments after ${momentText(reached.takenAt)} were missed. Continuing with backup ${round.chain.base}.`,
    );
  if (round.lacksUsers)
    service.warn(
      "users",
      "The backup lacks the SCRAM users, so `promote` will need --add-scram or --allow-incomplete.",
    );
  const { manifest } = await standby.advance(round);
  const gaps = gapsOf(manifest, { addsUsers: true });
  if (gaps.length > 0) service.warn("gaps", `${gaps.join(" ")} So \`promote\` will need --allow-incomplete.`);
  if (round.flaw === null) service.resolve("round", `Following from ${momentText(round.takenAt)} on.`);
  return true;
}

async function nextHead({ rounds }: Site, head: Head): Promise<Head> {
  const [found, position] = await rounds.resolve(head.next);
  const next = following(position);
  if (found instanceof Damage)
    return found.state === "missing" ? { ...head, next: position } : { ...head, next, damage: head.damage ?? found };
  return found.kind === "end" ? { ...head, next, mark: found } : { next, round: found, mark: null, damage: null };
}

function stuckText({ reached }: Standby, { message }: Damage): string {
  return `${message} The standby ${reached === null ? "waits" : `stays at ${momentText(reached.takenAt)}`} until the next full backup.`;
}
