import { sleep, type Task, TaskRunner } from "../../base/tasks.ts";
import { formatBytes } from "../../base/text.ts";
import {
  STATE_KINDS,
  STATE_RULES,
  type StateAdmission,
  type StateKind,
  type Tally,
} from "../../config/memory/state-kinds.ts";
import type { Logger, MonotonicClock, Timers } from "../../ports/index.ts";
import { type Finding, finding } from "../health/findings.ts";
import { HeapGauge, type HeapMeter } from "./heap-gauge.ts";
import { Prefixes } from "./prefixes.ts";

/** Heap of a node without any state. */
const BASE_BYTES = 16 * 2 ** 20;
/** Share of the remaining heap for all state together, the pool. */
const POOL_SHARE = 0.75;
/** Share that a kind may take of what the other kinds leave of the pool. */
const KIND_SHARE = 0.8;
/** Share of the pool that a kind always gets, and by which what exists may grow once the kind is full. */
const RESERVE_SHARE = 0.04;
/** Share of the pool that a kind gets at most while the measured heap is full. */
const TIGHT_SHARE = 0.1;
/** Share of the heap's size that aborted transactions may take, outside the heap. */
const ABORTED_SHARE = 0.25;
const WARNING_SHARE = 0.7;
/** A count takes time in proportion to the state. So it is valid for a second, and longer above this size. */
const COUNTED_BYTES_PER_MS = 2 ** 14;
const MIN_COUNT_MS = 1000;
/** Share of the pool that may be admitted between two counts. */
const UNCOUNTED_SHARE = 0.02;
const ENTRIES_PER_SLICE = 2000;
const LOG_MS = 60_000;

export interface StateSource {
  /** Reports what the node holds now. It yields wherever the count may continue in a later turn. */
  weigh(tally: Tally): Iterable<void>;
  /** Returns the factor by which that grows if the node takes over all that it has replicas of. */
  inheritance?(): number;
}

export class Account {
  source: StateSource | null = null;
  /** Size of the state, including what the node may inherit. */
  bytes = 0;
  inheritance = 1;
  /** Growth of what exists since the kind became full. */
  reserveBytes = 0;
  /** The largest prefixes; empty while the kind causes no finding. */
  prefixes = "";
  rejections = 0;
  loggedMs: number = Number.NEGATIVE_INFINITY;
}

/** Keeps each kind of state within its limit; see docs/decisions/0094-limit-state-by-kind.md. */
export class StateGuard implements StateAdmission {
  readonly accounts = Object.fromEntries(STATE_KINDS.map((kind) => [kind, new Account()])) as Record<
    StateKind,
    Account
  >;
  /** Null if the node has no process of its own. */
  readonly heap: HeapGauge | null;
  private readonly ports: { readonly clock: MonotonicClock; readonly logger: Logger; readonly timers: Timers };
  private readonly nodeId: number;
  private readonly heapBytes: () => number;
  private readonly tasks = new TaskRunner<never>(null);
  private isCounting = false;
  /** Number of entries that the count has visited in this turn. */
  private entries = 0;
  private nextCountMs = 0;
  private uncountedBytes = 0;

  /** `heap` is the process's heap, or only its size if the node shares the process. */
  constructor(ports: StateGuard["ports"], nodeId: number, heap: HeapMeter | number) {
    this.ports = ports;
    this.nodeId = nodeId;
    this.heap = typeof heap === "number" ? null : new HeapGauge(ports.logger, heap);
    this.heapBytes = typeof heap === "number" ? () => heap : heap.limitBytes;
    if (typeof heap !== "number")
      heap.onCollected(() => {
        this.heap?.onCollected();
        this.startCount();
      });
  }

  get isLimited(): boolean {
    return Number.isFinite(this.heapBytes());
  }

  admit(kind: StateKind, bytes: number, extendsExisting = false): string | null {
    if (bytes <= 0 || !this.isLimited) return null;
    this.refresh();
    const account = this.accounts[kind];
    const added = bytes * account.inheritance;
    const [limit, reserve] = [this.limitOf(kind), RESERVE_SHARE * this.poolBytes];
    if (account.bytes < limit && account.bytes + added <= limit + reserve) account.reserveBytes = 0;
    else if (extendsExisting && account.reserveBytes + added <= reserve) account.reserveBytes += added;
    else return this.reject(kind, added);
    account.bytes += added;
    this.uncountedBytes += added;
    return null;
  }

  /** Counts the state, unless the last count is still valid. A large count ends in a later turn. */
  refresh(): void {
    if (this.ports.clock.monotonicMs() >= this.nextCountMs || this.uncountedBytes > UNCOUNTED_SHARE * this.poolBytes)
      this.startCount();
  }

  /** Returns the size from which a kind is rejected, in bytes. */
  limitOf(kind: StateKind): number {
    if (kind === "aborted") return ABORTED_SHARE * this.heapBytes();
    const { accounts, poolBytes } = this;
    let free = poolBytes;
    let largest = 0;
    for (const other of STATE_KINDS) {
      if (other === kind || other === "aborted") continue;
      // A kind that has outgrown a lowered limit must not take the others' room.
      free -= Math.min(accounts[other].bytes, KIND_SHARE * poolBytes);
      largest = Math.max(largest, accounts[other].bytes);
    }
    const tight = accounts[kind].bytes > largest ? 0 : TIGHT_SHARE * poolBytes;
    const limit = Math.min(KIND_SHARE * free, this.heap?.level === "full" ? tight : poolBytes);
    return Math.max(RESERVE_SHARE * poolBytes, limit);
  }

  /**
   * The memory that is left for new topics, and for what other brokers' replicas bring with them, in bytes. The latter
   * may exceed the limits, so that a full broker can be replaced with an equal one.
   */
  get room(): { topics: number; heap: number; aborted: number } {
    const { accounts } = this;
    const left = (limit: number, kinds: readonly StateKind[]): number =>
      Math.max(0, Math.floor(kinds.reduce((rest, kind) => rest - accounts[kind].bytes, limit)));
    return {
      topics: left(this.limitOf("topics"), ["topics"]),
      heap: left(
        this.poolBytes,
        STATE_KINDS.filter((kind) => kind !== "aborted"),
      ),
      aborted: left(this.limitOf("aborted") / KIND_SHARE, ["aborted"]),
    };
  }

  *findings(): Iterable<Finding> {
    if (!this.isLimited) return;
    this.refresh();
    const { nodeId, heap, accounts } = this;
    const fullness = (kind: StateKind): number => accounts[kind].bytes / this.limitOf(kind);
    const level = heap?.level ?? "enough";
    const kinds = STATE_KINDS.filter((kind) => this.hasFinding(kind));
    if (level !== "enough" && !kinds.some((kind) => this.isSuspect(kind)))
      yield finding(level === "full" ? "heap-full" : "memory-low", nodeId, `Node ${nodeId} ${this.heapText}.`);
    for (const kind of kinds.sort((a, b) => fullness(b) - fullness(a))) {
      const { prefixes } = accounts[kind];
      const { subject, rejected = subject, names, cleanUp } = STATE_RULES[kind];
      const isRejected = fullness(kind) >= 1;
      const sentences = [
        isRejected
          ? `Node ${nodeId} rejects new ${rejected}.`
          : `Node ${nodeId} is running out of memory for ${subject}.`,
        this.usageText(kind),
        prefixes && `The largest ${names}: ${prefixes}.`,
        `Give the node more memory, or clean up with \`${cleanUp}\`.`,
      ];
      yield finding(isRejected ? "heap-full" : "memory-low", nodeId, sentences.filter(Boolean).join(" "));
    }
  }

  private hasFinding(kind: StateKind): boolean {
    return this.accounts[kind].bytes >= WARNING_SHARE * this.limitOf(kind) || this.isSuspect(kind);
  }

  /** Returns whether the heap is filling up, and a kind is large enough to explain that. */
  private isSuspect(kind: StateKind): boolean {
    const isFilling = this.heap !== null && this.heap.level !== "enough";
    return isFilling && kind !== "aborted" && this.accounts[kind].bytes >= TIGHT_SHARE * this.poolBytes;
  }

  private get poolBytes(): number {
    return POOL_SHARE * Math.max(this.heapBytes() - BASE_BYTES, BASE_BYTES);
  }

  private get heapText(): string {
    const { used = 0, limit = 0 } = this.heap?.usage ?? {};
    return `uses ${sizeText(used)} of its ${sizeText(limit)} of heap`;
  }

  private usageText(kind: StateKind): string {
    const { heap } = this;
    const { bytes, inheritance } = this.accounts[kind];
    const limit = heap?.level === "full" ? "" : ` of ${sizeText(this.limitOf(kind))}`;
    const own = `They take ${sizeText(bytes)}${limit}${inheritance > 1 ? ", with those that it may take over" : ""}.`;
    if (heap === null || heap.level === "enough") return own;
    return `${own} It ${this.heapText}.`;
  }

  /** The reason names no prefixes, because the client may not be allowed to see them. */
  private reject(kind: StateKind, bytes: number): string {
    const { clock, logger } = this.ports;
    const account = this.accounts[kind];
    const { subject, cleanUp } = STATE_RULES[kind];
    const reason = `The heap of node ${this.nodeId} has no room for another ${sizeText(bytes)} of ${subject}. ${this.usageText(kind)}`;
    account.rejections++;
    if (clock.monotonicMs() - account.loggedMs >= LOG_MS) {
      account.loggedMs = clock.monotonicMs();
      logger.warn("Rejecting new state.", { kind, reason, cleanUp });
    }
    return reason;
  }

  private startCount(): void {
    if (this.isCounting) return;
    this.isCounting = true;
    this.entries = 0;
    this.uncountedBytes = 0;
    this.tasks.run(this.count(), () => {
      this.isCounting = false;
    });
  }

  private *count(): Task {
    let heldBytes = 0;
    for (const kind of STATE_KINDS) {
      const account = this.accounts[kind];
      const before = account.bytes;
      let held = 0;
      account.inheritance = account.source?.inheritance?.() ?? 1;
      yield* this.weigh(account, (_name, bytes) => {
        held += bytes;
      });
      // The count may have missed what was admitted meanwhile.
      account.bytes = held * account.inheritance + (account.bytes - before);
      if (kind !== "aborted") heldBytes += held;
    }
    this.heap?.update(heldBytes);
    for (const kind of STATE_KINDS) {
      const prefixes = new Prefixes();
      if (this.hasFinding(kind)) yield* this.weigh(this.accounts[kind], (name, bytes) => prefixes.add(name, bytes));
      this.accounts[kind].prefixes = prefixes.text;
    }
    this.nextCountMs = this.ports.clock.monotonicMs() + Math.max(MIN_COUNT_MS, heldBytes / COUNTED_BYTES_PER_MS);
  }

  private *weigh({ source }: Account, tally: Tally): Task {
    const counting: Tally = (name, bytes) => {
      this.entries++;
      tally(name, bytes);
    };
    for (const _ of source?.weigh(counting) ?? []) {
      if (this.entries < ENTRIES_PER_SLICE) continue;
      this.entries = 0;
      yield* sleep(this.ports.timers, 0);
    }
  }
}

function sizeText(bytes: number): string {
  return formatBytes(Math.round(bytes));
}
