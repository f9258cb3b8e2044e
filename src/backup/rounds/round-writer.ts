import type { Admin } from "../../admin/admin.ts";
import type { Cut, CutSource } from "../../admin/backup/cut.ts";
import { LogReader } from "../../admin/backup/log-reader.ts";
import { keyOf, type LogName, type Manifest, sha256Of } from "../../admin/backup/manifest.ts";
import { newUuid } from "../../cluster/engines/meta-properties.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { hasClusterHold } from "../../core/metadata/retention-hold.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import { Failure } from "../../runtime/failure.ts";
import { isSameCluster } from "../history.ts";
import { Damage } from "../repository.ts";
import { requireRestorable } from "../restored-records.ts";
import { holdAfter } from "./holds.ts";
import { LogTail, newEntry } from "./log-tail.ts";
import { foundationOf } from "./moment.ts";
import { Parts } from "./parts.ts";
import type { KnownRounds } from "./presence.ts";
import { type NewBase, rebase } from "./rebase.ts";
import {
  type Chain,
  chainName,
  type EndMark,
  hashOf,
  momentText,
  type Piece,
  partName,
  partSum,
  type Round,
  type RoundLog,
  seal,
} from "./round.ts";
import { RoundReader } from "./round-reader.ts";
import type { RoundStore } from "./round-store.ts";
import { type Timeline, withSpan } from "./timeline.ts";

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

/** Appends rounds. It needs no lease, because only one writer can take each number. */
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
  private readonly logReader: LogReader;
  private readonly reader: RoundReader;
  private readonly buffers: Uint8Array[] = [];
  /** Null until there is a base. */
  private state: State | null = null;
  private last: (Round & { readonly hash: string }) | null;
  private wasIdle = false;
  private isFirst = true;

  private constructor(context: WriterContext, { rounds, head }: Timeline) {
    this.context = context;
    this.rounds = rounds;
    this.next = head.number + 1;
    this.last = head.round;
    this.logReader = new LogReader(context.admin, loadDigest());
    this.logReader.highestProducerId = head.round?.highestProducerId ?? -1;
    this.reader = new RoundReader(context.admin, this.logReader, () => context.persist(() => this.takeCut()));
  }

  /** Continues after the newest round. If that is damaged, the writer needs a new base first. */
  static async resume(context: WriterContext, timeline: Timeline): Promise<RoundWriter> {
    const { round, mark, damage } = timeline.head;
    const writer = new RoundWriter(context, timeline);
    if (mark !== null) throw writer.endedFailure(mark);
    try {
      if (damage !== null) throw damage;
      if (round === null) return writer;
      const { base, image } = await foundationOf(timeline.rounds, round);
      writer.state = { base, image, chain: round.chain, logs: round.logs };
    } catch (error) {
      if (!(error instanceof Damage)) throw error;
      writer.obstacles.push(error);
      context.warn(`${error.message} The rounds continue after a new base.`);
    }
    return writer;
  }

  get base(): Manifest | null {
    return this.state?.base ?? null;
  }

  /** Lets the following rounds build on a new base. */
  async adopt(fresh: NewBase): Promise<void> {
    const { state, cut, next, logReader } = this;
    const { manifest: base } = fresh;
    const logs = await rebase(fresh, state && cut && { ...state, cut, lostRound: this.lostRound }, next, logReader);
    const first = logs.reduce((lowest, { since }) => Math.min(lowest, since), next);
    const { since = next, sums = {} } = state?.chain.parts ?? {};
    const parts = { since, sums: Object.fromEntries(Object.entries(sums).filter(([round]) => Number(round) >= first)) };
    const baseToken = base.restoredClusterId;
    const chain: Chain = { base: base.id, baseToken, first, last: next - 1, spans: [], hold: null, parts };
    for (const each of [this.last?.chain ?? [], chain].flat())
      await this.context.persist(() => this.rounds.repository.store.put(chainName(each.base), seal(each)));
    logReader.highestProducerId = Math.max(logReader.highestProducerId, base.highestProducerId ?? -1);
    this.state = { base, chain, logs, image: state?.image ?? fresh.cut.image };
  }

  /** Writes a round. Returns null if nothing has changed, and no round is due. */
  async write(isLast: boolean): Promise<Round | null> {
    const { persist, intervalMs } = this.context;
    const { next: number, last, rounds } = this;
    const state = this.state as State;
    const entries = new Map(state.logs.map((log) => [keyOf(log), log]));
    const saved = new Map(state.base.logs.map((log) => [keyOf(log), log]));
    const newTail = (name: LogName): LogTail =>
      new LogTail(entries.get(keyOf(name)) ?? newEntry(name, 0, [], number), saved.get(keyOf(name)), number);
    const packer = new Parts((part, bytes) => {
      this.context.onProgress?.(bytes.length);
      return persist(() => rounds.repository.store.put(partName(number, part), bytes));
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
    const chain: Chain = {
      ...state.chain,
      last: number,
      spans,
      hold: holdAfter(state.chain.hold, state, reading),
      parts: { since, sums: parts.length === 0 ? sums : { ...sums, [number]: partSum(parts) } },
    };
    const round: Round = {
      kind: "round",
      number,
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
    if (!(await persist(() => rounds.append(number, bytes)))) throw (await this.findEnd()) ?? this.displacedFailure();
    if (this.isFirst && !(await rounds.isConditional())) this.context.warn(unconditionalText(rounds));
    this.isFirst = false;
    this.known.set(number, { bytes: bytes.length, hash: hashOf(bytes), previous: round.previous, parts });
    this.state = { base: state.base, chain, image, logs };
    [this.last, this.next, this.wasIdle] = [{ ...round, hash: hashOf(bytes) }, number + 1, isIdle];
    return round;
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
    const end = await this.rounds.endBefore(this.next);
    if (end !== "undecided") return end && this.endedFailure(end);
    return new BackupEnded(
      `The backup in ${this.rounds.repository.store.location} has ended: \`holdfast backup promote\` has begun.`,
      "If that was interrupted, repeat it. To go on without a promotion, back up into another directory or prefix.",
    );
  }

  private displacedFailure(): Failure {
    const { location } = this.rounds.repository.store;
    return new Failure(`Another \`holdfast backup run\` is writing to ${location}.`, "Run only one for each place.");
  }

  private endedFailure({ takenAt, restoredClusterId }: EndMark): Failure {
    return new BackupEnded(
      `The backup in ${this.rounds.repository.store.location} has ended: its moment ${momentText(takenAt)} was promoted to the cluster ${restoredClusterId}.`,
      "Keep clients away from the old cluster. Back up the new one into another directory or prefix.",
    );
  }
}

function unconditionalText({ repository: { store } }: RoundStore): string {
  return `${store.location} has no conditional writes (If-None-Match), so a second \`holdfast backup run\` could overwrite rounds. Make sure that only one runs.`;
}

function isUnchanged(log: RoundLog, before: RoundLog | undefined): boolean {
  return log.copy === before?.copy && log.start === before.start && log.end === before.end;
}
