import type { Admin } from "../../admin/admin.ts";
import type { Cut, CutSource } from "../../admin/backup/cut.ts";
import { LogReader } from "../../admin/backup/log-reader.ts";
import { keyOf, type LogName, type Manifest, sha256Of } from "../../admin/backup/manifest.ts";
import { newUuid } from "../../cluster/engines/meta-properties.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { hasClusterHold } from "../../core/metadata/retention-hold.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import { Failure } from "../../runtime/failure.ts";
import { withChain } from "../catalogue/catalogue.ts";
import { isSameCluster } from "../history.ts";
import { Damage } from "../repository.ts";
import { requireRestorable } from "../restored-records.ts";
import { Claim } from "./claim.ts";
import { holdAfter } from "./holds.ts";
import { LogTail, newEntry } from "./log-tail.ts";
import { foundationOf } from "./moment.ts";
import { Parts } from "./parts.ts";
import type { KnownRounds } from "./presence.ts";
import { type NewBase, rebase } from "./rebase.ts";
import {
  type Chain,
  type EndMark,
  hashOf,
  momentText,
  type Piece,
  type Position,
  partName,
  partSum,
  type Round,
  type RoundLog,
  seal,
} from "./round.ts";
import { RoundReader } from "./round-reader.ts";
import type { RoundStore } from "./round-store.ts";
import { Timeline, withSpan } from "./timeline.ts";

/** Time between the rounds of an idle cluster, in ms. */
const IDLE_MS = 60_000;

export interface WriterContext {
  readonly admin: Admin;
  readonly source: CutSource;
  readonly intervalMs: number;
  /** Repeats an operation until it no longer throws a `Failure`. */
  persist<R>(operation: () => Promise<R>): Promise<R>;
  warn(text: string): void;
  onProgress?(bytes: number): void;
}

/** Thrown if a standby has been promoted. */
export class BackupEnded extends Failure {}

interface State {
  readonly base: Manifest;
  readonly chain: Chain;
  readonly image: MetadataImage;
  readonly logs: readonly RoundLog[];
}

/** Appends the rounds of one generation. It needs no lease, because a later writer takes over from it. */
export class RoundWriter {
  /** Number of the next round. */
  next: number;
  /** The cut of the last call of `write`; null before the first. */
  cut: Cut | null = null;
  /** Whether a log has diverged since this was last reset. */
  hasDiverged = false;
  /** The highest round that is known to lack an object, so that no new chain may build on it; 0 if there is none. */
  lostRound = 0;
  /** What kept the writer from continuing after the newest round. */
  readonly obstacles: Damage[] = [];
  readonly rounds: RoundStore;
  readonly known: KnownRounds = new Map();
  private readonly context: WriterContext;
  private readonly claim: Claim;
  /** The chain of the place's last round, which may be damaged. */
  private lastChain: Chain | undefined;
  private readonly logReader: LogReader;
  private readonly reader: RoundReader;
  private readonly buffers: Uint8Array[] = [];
  /** Null until there is a base. */
  private state: State | null = null;
  private last: (Round & { readonly hash: string }) | null;
  private wasIdle = false;

  private constructor(context: WriterContext, claim: Claim, { rounds, head, chains }: Timeline) {
    this.claim = claim;
    this.lastChain = chains.at(-1);
    this.context = context;
    this.rounds = rounds;
    this.next = head.next.number;
    this.last = head.round;
    this.logReader = new LogReader(context.admin, loadDigest());
    this.logReader.highestProducerId = head.round?.highestProducerId ?? -1;
    this.reader = new RoundReader(context.admin, this.logReader, () => context.persist(() => this.takeCut()));
  }

  /** Continues after the newest round. If that is damaged, the writer needs a new base first. */
  static async resume(context: WriterContext, earlier: Timeline): Promise<RoundWriter> {
    const [claim, timeline] = await takeOver(context, earlier);
    const { round, damage } = timeline.head;
    const writer = new RoundWriter(context, claim, timeline);
    try {
      if (damage !== null) throw damage;
      if (round === null) return writer;
      const { base, image } = await foundationOf(timeline.rounds, round);
      writer.state = { base, image, chain: round.chain, logs: round.logs };
    } catch (error) {
      if (!(error instanceof Damage)) throw error;
      writer.obstacles.push(error);
      context.warn(`${error.message} The increments continue after a new full backup.`);
    }
    return writer;
  }

  get base(): Manifest | null {
    return this.state?.base ?? null;
  }

  /** Lets the following rounds build on a new base. */
  async adopt(fresh: NewBase): Promise<void> {
    const { state, cut, next, logReader, lastChain } = this;
    const { manifest: base } = fresh;
    const logs = await rebase(fresh, state && cut && { ...state, cut, lostRound: this.lostRound }, next, logReader);
    const first = logs.reduce((lowest, { since }) => Math.min(lowest, since), next);
    const { since = next, sums = {} } = state?.chain.parts ?? {};
    const parts = { since, sums: Object.fromEntries(Object.entries(sums).filter(([round]) => Number(round) >= first)) };
    const baseToken = base.restoredClusterId;
    const all = state?.chain.generations ?? [];
    const generations = all.slice(
      Math.max(
        0,
        all.findLastIndex(({ number }) => number <= first),
      ),
    );
    const chain: Chain = { base: base.id, baseToken, first, last: next - 1, generations, spans: [], hold: null, parts };
    if (lastChain !== undefined)
      await this.context.persist(() => this.rounds.repository.catalogue.record(withChain(lastChain)));
    logReader.highestProducerId = Math.max(logReader.highestProducerId, base.highestProducerId ?? -1);
    this.state = { base, chain, logs, image: state?.image ?? fresh.cut.image };
  }

  /** Writes a round. Returns null if nothing has changed, and no round is due. */
  async write(isLast: boolean): Promise<Round | null> {
    const { persist, intervalMs } = this.context;
    const { next: number, last, rounds, position } = this;
    const state = this.state as State;
    const entries = new Map(state.logs.map((log) => [keyOf(log), log]));
    const saved = new Map(state.base.logs.map((log) => [keyOf(log), log]));
    const newTail = (name: LogName): LogTail =>
      new LogTail(entries.get(keyOf(name)) ?? newEntry(name, 0, [], number), saved.get(keyOf(name)), number);
    const packer = new Parts((part, bytes) => {
      this.context.onProgress?.(bytes.length);
      return persist(() => rounds.repository.store.put(partName(position, part), bytes));
    }, this.buffers);
    const reading = await this.reader.read(newTail, packer);
    const { parts, body } = await packer.finish();
    const { cut, tails, flaw } = reading;
    const { takenAt, image } = cut;
    this.cut = cut;
    this.hasDiverged ||= tails.some(({ hasDiverged }) => hasDiverged);
    for (const [at, log] of cut.logs.entries())
      tails[at].entry.retentionMs = hasClusterHold(image) ? -1 : log.retentionMs;
    const logs = tails.map(({ entry }) => entry);
    const sha256 = sha256Of(cut.metadata);
    const hasMetadata = last?.chain.base === state.base.id && last.metadata.sha256 === sha256;
    const isIdle = hasMetadata && flaw === last.flaw && logs.every((log) => isUnchanged(log, entries.get(keyOf(log))));
    // The first idle round is written, because it tells `promote` that the next one may take a minute.
    if (isIdle && this.wasIdle && !isLast && Math.abs(takenAt - last.takenAt) < IDLE_MS) return null;
    const span = { first: number, last: number, from: takenAt, to: takenAt, isComplete: flaw === null };
    const spans = withSpan(state.chain.spans, span, intervalMs);
    const { since = number, sums = {} } = state.chain.parts ?? {};
    const { generations = [] } = state.chain;
    const chain: Chain = {
      ...state.chain,
      last: number,
      generations: generations.at(-1)?.generation === position.generation ? generations : [...generations, position],
      spans,
      hold: holdAfter(state.chain.hold, state, reading),
      parts: { since, sums: parts.length === 0 ? sums : { ...sums, [number]: partSum(parts) } },
    };
    const round: Round = {
      kind: "round",
      ...position,
      clusterId: cut.clusterId,
      previous: last?.number === number - 1 ? last.hash : "",
      takenAt,
      restoredClusterId: newUuid(),
      flaw,
      lacksUsers: cut.lacksUsers,
      highestProducerId: this.logReader.highestProducerId,
      intervalMs,
      nextMs: isLast ? null : intervalMs + (isIdle ? IDLE_MS : 0),
      chain,
      metadata: hasMetadata
        ? { round: last.metadata.round, sha256 }
        : { round: number, sha256, base64: Buffer.from(cut.metadata).toString("base64") },
      logs,
      parts,
      pieces: tails.flatMap(({ pieces }, log) => pieces.map((placement): Piece => [log, ...placement])),
    };
    const bytes = seal(round, body);
    const isOwn = (await persist(() => rounds.append(position, bytes))) && (await persist(() => this.claim.holds()));
    if (!isOwn) throw (await this.findEnd()) ?? displacedFailure(rounds);
    this.known.set(number, { bytes: bytes.length, hash: hashOf(bytes), previous: round.previous, parts });
    [this.state, this.lastChain] = [{ base: state.base, chain, image, logs }, chain];
    [this.last, this.next, this.wasIdle] = [{ ...round, hash: hashOf(bytes) }, number + 1, isIdle];
    return round;
  }

  private get position(): Position {
    return { generation: this.claim.generation, number: this.next };
  }

  private async takeCut(): Promise<Cut> {
    const { store, clusterId } = this.rounds.repository;
    try {
      const cut = await this.context.source.take();
      // Otherwise the standby would follow a cluster that came back empty.
      if (cut.clusterId !== clusterId || !isSameCluster((this.state as State).image, cut.image)) {
        const text = `${store.location} holds the backup of another cluster, or of this one before it lost its data.`;
        throw new Failure(text, "Restore that backup, or choose another directory or prefix.");
      }
      if (sha256Of(cut.metadata) !== this.last?.metadata.sha256) requireRestorable(cut.image);
      return cut;
    } catch (error) {
      this.reader.isInDoubt = true;
      throw (await this.findEnd()) ?? error;
    }
  }

  private async findEnd(): Promise<Failure | null> {
    const end = await this.rounds.endBefore(this.position);
    if (end !== "undecided") return end && endedFailure(this.rounds, end);
    return new BackupEnded(
      `The backup in ${this.rounds.repository.store.location} has ended: \`holdfast backup promote\` has begun.`,
      "If that was interrupted, repeat it. To go on without a promotion, back up into another directory or prefix.",
    );
  }
}

/** Ends the last generation with a handover to a new one. Returns that one's claim, and all that precedes it. */
async function takeOver({ persist }: WriterContext, earlier: Timeline): Promise<[Claim, Timeline]> {
  const { rounds } = earlier;
  const { repository } = rounds;
  if (earlier.head.mark !== null) throw endedFailure(rounds, earlier.head.mark);
  // Earlier releases must refuse the place before it has a round that they would not see.
  if (earlier.catalogue.stamp !== "current") await persist(() => repository.catalogue.record());
  const claim = await persist(() => Claim.after(repository.store, earlier.head.next.generation));
  const { generation: successor } = claim;
  while (await persist(() => claim.holds())) {
    const timeline = await persist(() => Timeline.read(repository));
    const { mark, next } = timeline.head;
    if (mark !== null) throw endedFailure(rounds, mark);
    if (next.generation > successor) break;
    if (next.generation === successor) return [claim, timeline];
    await persist(() => rounds.close({ kind: "handover", clusterId: repository.clusterId, ...next, successor }));
  }
  throw displacedFailure(rounds);
}

function displacedFailure({ repository: { store } }: RoundStore): Failure {
  return new Failure(
    `Another \`holdfast backup run\` is writing to ${store.location}.`,
    "Run only one for each backup location.",
  );
}

function endedFailure({ repository: { store } }: RoundStore, { takenAt, restoredClusterId }: EndMark): Failure {
  return new BackupEnded(
    `The backup in ${store.location} has ended: its restore point ${momentText(takenAt)} was promoted to the cluster ${restoredClusterId}.`,
    "Keep clients away from the old cluster. Back up the new one into another directory or prefix.",
  );
}

function isUnchanged(log: RoundLog, before: RoundLog | undefined): boolean {
  return log.copy === before?.copy && log.start === before.start && log.end === before.end;
}
