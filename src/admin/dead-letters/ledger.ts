import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import { requireTopicRight } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { waitOnEveryBroker } from "../every-broker.ts";
import { type ReadRecord, RecordReader, requireTopic } from "../records/record-reader.ts";
import { RecordSender } from "../records/record-sender.ts";
import { copyRecord } from "../search/search-step.ts";
import { createTopic } from "../topics/topics.ts";
import type { DeadLetterContext } from "./context.ts";
import { Holders, type LetterId } from "./holders.ts";
import { formerLedgerTopic, ledgerTopic } from "./ledger-names.ts";
import type { DeadLetter } from "./originals.ts";
import type { LetterState } from "./reports.ts";

/** The announcement of one batch for one partition. No other batch of that partition has its producer id. */
export interface Claim extends TopicPartition {
  readonly type: "claim";
  readonly producerId: number;
  readonly letters: readonly LetterId[];
  /** The partition's high watermark before the batch was sent. */
  readonly from: number;
  readonly timeMs: number;
  readonly isCorrected: boolean;
  /** Whether this claim replaces earlier ones on its dead letters. */
  readonly isForced: boolean;
  /** Present if dead letters lack their record's offset, so that only its content can reveal a new failure. */
  readonly unplaced?: {
    readonly fingerprints: readonly string[];
    /** End offsets of the dead-letter topic before the batch was sent, by partition. */
    readonly ends: Readonly<Record<number, number>>;
  };
}

/** The end of a claim. */
export interface Outcome extends TopicPartition {
  readonly type: "sent" | "rejected";
  readonly producerId: number;
  /** Offset of the batch; −1 if it is unknown or the batch was rejected. */
  readonly baseOffset: number;
}

const NOT_FOUND: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
]);
const KEEP_FOREVER = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1" };

/** One topic of a ledger. There are several only after a move, or if their writers could not see each other's. */
interface LedgerLog {
  readonly topic: string;
  readonly holders: Holders;
  next: number;
}

export function letterId({ partition, offset, timestamp }: ReadRecord): LetterId {
  return [partition, offset, timestamp];
}

export function fingerprint(
  origin: string,
  { key, value }: Pick<ReadRecord, "key" | "value">,
  { digest }: RecordPorts,
): string {
  return [
    origin,
    ...[key, value].map((bytes) => bytes && `${bytes.length} ${digest.crc32c(bytes, 0, bytes.length)}`),
  ].join();
}

/** Returns whether a dead letter lacks its record's offset, so that the ledger keeps a `fingerprint` of it. */
export function isUnplaced(context: DeadLetterContext | null): boolean {
  return context === null || context.origin.partition === null || context.origin.offset === null;
}

/** Returns a dead letter with only what `Ledger` needs of it, so that it does not keep its whole fetch in memory. */
export function withoutBytes({ record, context }: DeadLetter): DeadLetter {
  const { topic, partition, offset, timestamp, exactTimestamp } = record;
  const bare = { topic, partition, offset, timestamp, exactTimestamp, key: null, value: null, headers: [] };
  return {
    record: isUnplaced(context) ? copyRecord({ ...bare, key: record.key, value: record.value }) : bare,
    context,
  };
}

export function batchId(entry: Claim | Outcome): string {
  return `${nameOf(entry)} ${entry.producerId}`;
}

/**
 * The log of which dead letters of a topic were resent (decision 79). A claim counts only if no earlier claim holds
 * one of its dead letters, so all readers agree on the batch that carries each.
 */
export class Ledger {
  /** Valid claims without an outcome, by `batchId`. */
  readonly open = new Map<string, Claim>();
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly deadLetterTopic: string;
  /** Names under which the ledger may be created, in order of preference. */
  private readonly names: readonly string[];
  /** The existing topics. New entries go to the last one. */
  private logs: LedgerLog[] = [];
  /** Usual names of the ledger that this user may not describe. */
  private hidden: string[] = [];
  /** Offsets of the resent records, by partition name. */
  private readonly arrivals = new Map<string, Set<number>>();
  /** End offsets of the dead-letter topic when each fingerprint was first resent. */
  private readonly resentContents = new Map<string, Readonly<Record<number, number>>>();
  private sender: RecordSender | null = null;

  constructor(admin: Admin, ports: RecordPorts, deadLetterTopic: string, prefix?: string) {
    this.admin = admin;
    this.ports = ports;
    this.deadLetterTopic = deadLetterTopic;
    // Rights may have been granted on the former name alone.
    this.names = [
      ledgerTopic(deadLetterTopic, prefix),
      ...(prefix === undefined ? [formerLedgerTopic(deadLetterTopic)] : []),
    ];
  }

  async load(): Promise<void> {
    await this.find();
    await this.read();
  }

  /** Finds the ledger under its former name and under any prefix. */
  private async find(): Promise<void> {
    const { admin, deadLetterTopic } = this;
    const [former, ending] = [formerLedgerTopic(deadLetterTopic), ledgerTopic(deadLetterTopic, "")];
    const usual = (await admin.metadata([ledgerTopic(deadLetterTopic), former])).topics;
    const namesWith = (topics: typeof usual, fits: (errorCode: number) => boolean): string[] =>
      topics.flatMap(({ name, errorCode }) => (name !== null && fits(errorCode) ? name : []));
    this.hidden = namesWith(usual, (code) => code === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const all = new Set(namesWith([...usual, ...(await admin.metadata(null)).topics], (code) => !NOT_FOUND.has(code)));
    const found = [...(all.delete(former) ? [former] : []), ...[...all].filter((name) => name.endsWith(ending)).sort()];
    this.logs = found.map((topic) => ({ topic, holders: new Holders(), next: 0 }));
  }

  /** The topic that gets new entries; undefined if this user may use none. */
  get topic(): string | undefined {
    return this.logs.at(-1)?.topic ?? this.names.find((name) => !this.hidden.includes(name));
  }

  /** Why dead letters may have been sent although this user sees no ledger; null if that is ruled out. */
  get doubt(): string | null {
    if (this.logs.length > 0 || this.hidden.length === 0) return null;
    return `This user lacks Read on topic ${this.hidden.join(" and ")}, where earlier resends may be recorded.`;
  }

  stateOf(record: ReadRecord, context: DeadLetterContext | null): LetterState {
    const holder = this.holderOf(record);
    if (holder !== undefined) return this.open.has(holder) ? "unconfirmed" : "sent";
    const { topic = "", partition = null, offset = null } = context?.origin ?? {};
    if (partition === null || offset === null) {
      const ends = this.resentContents.get(fingerprint(topic, record, this.ports));
      return ends !== undefined && record.offset >= (ends[record.partition] ?? 0) ? "failedAgain" : "waiting";
    }
    return this.arrivals.get(nameOf({ topic, partition }))?.has(offset) ? "failedAgain" : "waiting";
  }

  openClaimOn(record: ReadRecord): Claim | undefined {
    return this.open.get(this.holderOf(record) ?? "");
  }

  /** Appends entries, and reads the log to its end. Creates the topic if necessary. */
  async append(entries: readonly (Claim | Outcome)[]): Promise<void> {
    if (entries.length === 0) return;
    this.sender ??= await this.openSender();
    const records = entries.map((each) => ({ key: null, value: new TextEncoder().encode(JSON.stringify(each)) }));
    await this.sender.sendTo(0, records);
    await this.read();
  }

  private holderOf(record: ReadRecord): string | undefined {
    const letter = letterId(record);
    let holder: string | undefined;
    for (const { holders } of this.logs) {
      holder = holders.get(letter) ?? holder;
      if (holder !== undefined && !this.open.has(holder)) break;
    }
    return holder;
  }

  /** Creates the topic under the first name that this user may create, and returns that name. */
  private async create(): Promise<string> {
    const [{ replicaNodes }] = (await requireTopic(this.admin, this.deadLetterTopic)).partitions;
    const visible = this.names.filter((name) => !this.hidden.includes(name));
    let denial = new DeniedFailure("The ledger cannot be used", onTopic("read", this.names[0]));
    for (const name of visible) {
      try {
        await createTopic(
          this.admin,
          { name, partitions: 1, replicationFactor: replicaNodes.length },
          KEEP_FOREVER,
          true,
        );
        return name;
      } catch (error) {
        if (!(error instanceof DeniedFailure)) throw error;
        if (name === visible[0]) denial = error;
      }
    }
    throw new Failure(
      denial.message,
      `${denial.advice}. Or choose a name that you may use, with --ledger-prefix.`,
    ).withCode(denial.code);
  }

  private async openSender(): Promise<RecordSender> {
    const { admin } = this;
    // Another run may have created the ledger meanwhile, under another name.
    if (this.logs.length === 0) await this.find();
    if (this.logs.length === 0) this.logs.push({ topic: await this.create(), holders: new Holders(), next: 0 });
    const { topic } = this.logs[this.logs.length - 1];
    await waitOnEveryBroker(admin, [topic], ({ errorCode }) => errorCode === ErrorCode.NONE, admin.retryLimitMs);
    await requireTopicRight(admin, "read", topic);
    const sender = new RecordSender(admin, topic, this.ports, 0);
    await sender.open();
    return sender;
  }

  private async read(): Promise<void> {
    for (const log of this.logs) await this.readLog(log);
  }

  private async readLog(log: LedgerLog): Promise<void> {
    const options = { partitions: [0], fromBeginning: true, follow: false, from: new Map([[0, log.next]]) };
    await new RecordReader(this.admin, log.topic, this.ports, options).read((record) => {
      const entry = parseEntry(record);
      if (entry.type === "claim") this.applyClaim(entry, log);
      else this.applyOutcome(entry);
      log.next = record.offset + 1;
      return true;
    });
  }

  private applyClaim(claim: Claim, { holders }: LedgerLog): void {
    if (!claim.isForced && claim.letters.some((each) => holders.get(each) !== undefined)) return;
    const id = batchId(claim);
    for (const each of claim.letters) holders.set(each, id);
    this.open.set(id, claim);
  }

  /** Applies an outcome without writing it. */
  applyOutcome(outcome: Outcome): void {
    const id = batchId(outcome);
    const { letters = [], unplaced } = this.open.get(id) ?? {};
    if (outcome.type === "sent" && unplaced !== undefined)
      for (const each of unplaced.fingerprints)
        if (!this.resentContents.has(each)) this.resentContents.set(each, unplaced.ends);
    this.open.delete(id);
    if (outcome.type === "rejected") {
      for (const { holders } of this.logs)
        for (const each of letters) if (holders.get(each) === id) holders.set(each, undefined);
    } else if (outcome.baseOffset >= 0) {
      const offsets = this.arrivals.get(nameOf(outcome)) ?? new Set();
      for (const index of letters.keys()) offsets.add(outcome.baseOffset + index);
      this.arrivals.set(nameOf(outcome), offsets);
    }
  }
}

function parseEntry({ topic, offset, value }: ReadRecord): Claim | Outcome {
  try {
    const entry: Claim | Outcome | null = JSON.parse(new TextDecoder().decode(value ?? undefined));
    if (entry?.type === "sent" || entry?.type === "rejected") return entry;
    if (entry?.type === "claim" && Array.isArray(entry.letters)) return entry;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new Failure(
    `${topic} has an unknown entry at offset ${offset}, so it is not known which dead letters were sent.`,
    "Use the release of Holdfast that wrote it. If you delete that topic, all dead letters count as not sent.",
  );
}
