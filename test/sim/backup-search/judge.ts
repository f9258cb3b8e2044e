// The rules for what a moment contains. They know only what clients were told, and true time.
import { nameOf } from "../../../src/core/base/topic-partition.ts";
import { type Fact, factsOf, isSameLog, type LogId } from "./told.ts";

export interface FoundRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
  state: "plain" | "committed" | "aborted" | "open";
}

export interface FoundLog extends LogId {
  /** The records from the log's start on. */
  readonly records: readonly FoundRecord[];
}

export interface FoundPosition {
  readonly group: string;
  readonly offset: number;
  readonly tag: string;
}

/** What a restore gives. */
export interface Contents {
  readonly logs: readonly FoundLog[];
  readonly positions: readonly FoundPosition[];
}

/** A moment has all that was acknowledged by `fromMs`, and nothing that was sent after `toMs`. */
export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns an objection to a moment, or null. An incomplete one may lack anything, but must invent nothing. */
export function judgeContents(
  all: readonly Fact[],
  found: Contents,
  window: Window,
  isComplete: boolean,
): string | null {
  const sent = all.filter(({ sentMs }) => sentMs <= window.toMs);
  if (!isComplete) return new Comparison(sent, found, window).invented();
  // If the window spans a rollback, the moment may be from either side of it.
  const rollbacks = new Set(
    sent.map(({ undoneMs }) => undoneMs).filter((ms) => ms > window.fromMs && ms <= window.toMs),
  );
  const objections = [window.fromMs, ...rollbacks].map((fromMs) => {
    const facts = sent.filter(({ undoneMs }) => undoneMs > fromMs);
    return new Comparison(facts, found, { ...window, fromMs }).objection();
  });
  return objections.includes(null) ? null : objections[0];
}

function isVisible({ state }: FoundRecord): boolean {
  return state === "plain" || state === "committed";
}

function recordText(log: LogId, { key, value, offset }: Omit<FoundRecord, "state">): string {
  return `${value === null ? `the tombstone of ${key}` : `${key}=${value}`} at offset ${offset} of ${nameOf(log)}`;
}

class Comparison {
  private readonly facts: readonly Fact[];
  private readonly found: Contents;
  private readonly fromMs: number;
  private readonly records: readonly Fact<"record">[];
  /** The request that explains each record and position. */
  private readonly sources = new Map<FoundRecord | FoundPosition, Fact<"record" | "position">>();
  /** The transactions of which the moment must have everything. */
  private readonly committed = new Set<number>();

  constructor(facts: readonly Fact[], found: Contents, { fromMs }: Window) {
    this.facts = facts;
    this.found = found;
    this.fromMs = fromMs;
    this.records = factsOf(facts, "record");
  }

  objection(): string | null {
    return this.invented() ?? this.wrongOutcome() ?? this.wrongLog() ?? this.wrongPosition();
  }

  invented(): string | null {
    for (const log of this.found.logs) {
      const unused = new Set(this.records.filter((each) => isSameLog(each, log)));
      for (const [at, record] of log.records.entries()) {
        const same = [...unused].filter(({ key, value }) => key === record.key && value === record.value);
        const source = same.find(({ offset }) => offset === record.offset) ?? same.find(({ offset }) => offset < 0);
        if (source === undefined || record.offset <= (log.records[at - 1]?.offset ?? -1))
          return `it has ${recordText(log, record)}, which the cluster did not have`;
        unused.delete(source);
        this.sources.set(record, source);
      }
    }
    const commits = factsOf(this.facts, "position");
    for (const position of this.found.positions) {
      const source = commits.find(({ group, tag }) => group === position.group && tag === position.tag);
      if (source === undefined) return `it has a position of ${position.group} that the cluster did not have`;
      this.sources.set(position, source);
    }
    return null;
  }

  private wrongOutcome(): string | null {
    const commits = factsOf(this.facts, "commit");
    for (const { transaction, ackedMs } of commits) if (ackedMs <= this.fromMs) this.committed.add(transaction);
    for (const [each, { transaction }] of this.sources)
      if (transaction > 0 && ("group" in each || isVisible(each))) this.committed.add(transaction);
    for (const transaction of this.committed)
      if (commits.every((each) => each.transaction !== transaction))
        return `it shows transaction ${transaction}, which was not committed`;
    for (const [each, source] of this.sources) {
      if ("group" in each) continue;
      const expected =
        source.transaction === 0 ? "plain" : this.committed.has(source.transaction) ? "committed" : "aborted";
      if (each.state !== expected) return `${recordText(source, each)} is ${each.state} instead of ${expected}`;
    }
    return null;
  }

  private isDue({ transaction, ackedMs }: Fact<"record" | "position">): boolean {
    return transaction === 0 ? ackedMs <= this.fromMs : this.committed.has(transaction);
  }

  private wrongLog(): string | null {
    const creations = factsOf(this.facts, "create");
    for (const log of this.found.logs) {
      if (!creations.some(({ topic, topicId }) => topicId === log.topicId || (topicId === "" && topic === log.topic)))
        return `it has ${nameOf(log)}, which the cluster did not have`;
    }
    for (const created of creations) {
      const log = this.found.logs.find((each) => isSameLog(each, created));
      const deletions = factsOf(this.facts, "delete-topic").filter(({ topicId }) => topicId === created.topicId);
      if (log === undefined) {
        if (created.ackedMs <= this.fromMs && deletions.length === 0) return `it lacks ${nameOf(created)}`;
        continue;
      }
      if (deletions.some(({ ackedMs }) => ackedMs <= this.fromMs)) return `it has the deleted topic ${log.topic}`;
      const objection = this.wrongRecord(log, created.isCompacted);
      if (objection !== null) return objection;
    }
    return null;
  }

  private wrongRecord(log: FoundLog, isCompacted: boolean): string | null {
    const deletions = factsOf(this.facts, "delete-records").filter((each) => isSameLog(each, log));
    const [first] = log.records;
    if (first && deletions.some(({ offset, ackedMs }) => offset > first.offset && ackedMs <= this.fromMs))
      return `it has ${recordText(log, first)}, which was deleted`;
    const start = Math.max(0, ...deletions.map(({ offset }) => offset));
    const own = this.records.filter((each) => isSameLog(each, log));
    const present = new Set(log.records.map((each) => this.sources.get(each)));
    for (const record of own) {
      if (present.has(record) || record.offset < start || !this.isDue(record)) continue;
      const left = log.records.filter((each) => each.key === record.key && isVisible(each));
      const isReplaced = left.some(({ offset }) => offset > record.offset);
      const isErased = own.some(
        ({ key, value, offset }) => key === record.key && value === null && (offset < 0 || offset >= record.offset),
      );
      if (!isCompacted || !(isReplaced || (isErased && left.length === 0)))
        return `it lacks ${recordText(log, record)}`;
    }
    return null;
  }

  private wrongPosition(): string | null {
    const commits = factsOf(this.facts, "position");
    for (const group of new Set(commits.map((each) => each.group))) {
      const due = commits.findLast((each) => each.group === group && this.isDue(each));
      const position = this.found.positions.find((each) => each.group === group);
      if (position === undefined) {
        if (due !== undefined) return `it lacks the position of ${group}`;
        continue;
      }
      const source = this.sources.get(position) as Fact<"position">;
      // A commit without a response may have arrived late.
      if (due !== undefined && source.ackedMs <= due.sentMs)
        return `${group} is at its commit ${source.tag}, but had committed ${due.tag}`;
      if (position.offset !== source.offset)
        return `${group} is at offset ${position.offset} instead of ${source.offset}`;
    }
    return null;
  }
}
