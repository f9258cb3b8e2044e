import { nameOf } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { recordBytes } from "../../core/protocol/records/builder.ts";
import type { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { initProducerId, rejectionReason } from "../records/produce-batch.ts";
import { openTransactionNotes, type SearchBounds, searchBounds, searchRecords } from "../search/search-records.ts";
import { countReason } from "../search/verdict.ts";
import { errorGroup } from "./context.ts";
import type { Correction } from "./correction.ts";
import { deliver, findDelivery } from "./delivery.ts";
import { findEarlierResend } from "./earlier-resends.ts";
import { batchId, type Claim, fingerprint, isUnplaced, Ledger, letterId, type Outcome } from "./ledger.ts";
import { boundsAround, detached, LetterReader, remaining, type Selection, selectionBounds } from "./letters.ts";
import { KeyCheck, type LookAhead } from "./newer-values.ts";
import type { DeadLetter } from "./originals.ts";
import { ReaderCheck } from "./reader-check.ts";
import { addReport, emptyReport, placeText, type ResendReport } from "./reports.ts";
import { type Restored, Restorer } from "./restorer.ts";

export interface ResendOptions {
  /** Topic to send to instead of each record's origin. */
  readonly to?: string | undefined;
  readonly correction?: Correction | undefined;
  readonly dryRun?: boolean | undefined;
  /** Whether to include dead letters that failed again. Those in `Selection.records` are always included. */
  readonly failedAgain?: boolean | undefined;
  /** Whether to send `Selection.records` even if they were sent before. */
  readonly force?: boolean | undefined;
  /** Whether to send records to a compacted topic although their keys have changed. */
  readonly overwrite?: boolean | undefined;
  /** Whether to send records although users who may not read them can read `to` or the ledger. */
  readonly allowNewReaders?: boolean | undefined;
  /** Beginning of the ledger's name, if this run creates it. */
  readonly ledgerPrefix?: string | undefined;
  /** Offsets to read. Default: the dead letters that exist at the start, so that new failures cannot cause a loop. */
  readonly bounds?: SearchBounds | undefined;
  /** Called after each round. Returns whether to continue. */
  readonly onRound?: (report: ResendReport, rest: SearchBounds) => boolean;
}

/** Limits of a round, which sends at most one batch to each partition. */
const ROUND_LETTERS = 2000;
const ROUND_BYTES = 4 * 1024 * 1024;
/** Size of a batch at which a round ends, so that it mostly fits the default `max.message.bytes`. */
const BATCH_BYTES = 768 * 1024;
const FORCE_ADVICE = "--record with --force sends a dead letter even so.";

/** Sends the selected dead letters that no run has sent yet. Returns what it did, and the offsets that are left. */
export async function resendLetters(
  admin: Admin,
  ports: RecordPorts,
  selection: Selection,
  options: ResendOptions = {},
): Promise<{ report: ResendReport; rest: SearchBounds }> {
  checkResend(selection, options.correction !== undefined, options.force === true);
  const run = new Resend(admin, ports, selection, options);
  return { report: run.report, rest: await run.run() };
}

export function checkResend({ records }: Pick<Selection, "records">, isCorrected: boolean, isForced: boolean): void {
  if (isCorrected && records?.length !== 1)
    throw new Failure("A corrected value needs exactly one dead letter.", "Name it with --record.", ExitCode.usage);
  if (isForced && records === undefined)
    throw new Failure("--force applies only to single dead letters.", "Name them with --record.", ExitCode.usage);
}

/** One run. Each batch is claimed in the ledger, then sent, and then confirmed there (decision 79). */
class Resend {
  readonly report: ResendReport = emptyReport();
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly selection: Selection;
  private readonly options: ResendOptions;
  private readonly ledger: Ledger;
  private readonly reader: LetterReader;
  private readonly restorer: Restorer;
  private readonly readerCheck: ReaderCheck;
  private readonly keyCheck: KeyCheck;
  /** Why other runs' claims cannot be completed, by `batchId`. */
  private readonly stuck = new Map<string, string>();
  /** Places of the dead letters that this run has sent under other runs' claims, and has already counted. */
  private readonly adopted = new Set<string>();

  constructor(admin: Admin, ports: RecordPorts, selection: Selection, options: ResendOptions) {
    this.admin = admin;
    this.ports = ports;
    this.selection = selection;
    this.options = options;
    this.ledger = new Ledger(admin, ports, selection.topic, options.ledgerPrefix);
    this.reader = new LetterReader(admin, ports, selection);
    this.restorer = new Restorer(admin, this.reader.originals, this.warn);
    this.readerCheck = new ReaderCheck(admin, this.ledger);
    this.keyCheck = new KeyCheck(admin, ports);
  }

  async run(): Promise<SearchBounds> {
    const { admin, selection, options, ledger } = this;
    if (!selection.records) addReport(this.report, { hidden: await openTransactionNotes(admin, selection.topic) });
    const bounds = options.bounds ?? (await selectionBounds(admin, selection));
    await ledger.load();
    await this.checkFields();
    await this.checkHiddenLedger();
    // Open claims come first, because their offsets reveal which dead letters have failed again.
    for (const claim of [...ledger.open.values()]) {
      if (!options.force && (await this.lettersOf(claim, selection)).length > 0) await this.complete(claim);
    }
    return remaining(bounds) > 0 ? this.sendRounds(bounds) : bounds;
  }

  /** Throws a `Failure` if no dead letter has a compared field, because != would then select all of them. */
  private async checkFields(): Promise<void> {
    const { admin, ports, selection } = this;
    const stop = (): boolean => reader.matcher.hasSeenAllFields;
    const all = { ...unfiltered(selection), filter: { where: selection.filter.where }, stop };
    const reader: LetterReader = new LetterReader(admin, ports, all);
    if (stop()) return;
    await reader.read(await selectionBounds(admin, all), () => true);
    const [field] = reader.matcher.absentFields();
    if (field === undefined) return;
    const advice = `Check its spelling. If it may be missing, compare it with null and with a value, as in \`${field} == null || ${field} != 1\`.`;
    throw new Failure(`No record in ${selection.topic} has \`${field}\`.`, advice, ExitCode.usage);
  }

  private async checkHiddenLedger(): Promise<void> {
    const { doubt } = this.ledger;
    if (doubt === null) return;
    this.warn(doubt);
    if (this.options.ledgerPrefix !== undefined)
      return this.warn("A user who may not describe the new ledger would send these dead letters again.");
    const copy = await findEarlierResend(this.admin, this.ports, this.selection);
    if (copy === null) return;
    const advice = "Ask for Read and Write on it. If it does not exist, start a ledger with --ledger-prefix PREFIX.";
    throw new Failure(`${copy} looks like a dead letter that was resent. ${doubt}`, advice);
  }

  /** Returns whether a dead letter is still to be sent. If not, counts it in the report. */
  private isDue(letter: DeadLetter): boolean {
    const { force, failedAgain } = this.options;
    if (force) return true;
    if (this.adopted.size > 0 && this.adopted.has(placeText(letter.record))) return false;
    const state = this.ledger.stateOf(letter.record, letter.context);
    const claim = this.ledger.openClaimOn(letter.record);
    const problem = claim && this.stuck.get(batchId(claim));
    if (state === "sent" && this.options.correction)
      this.countProblem(letter, "It was sent before. --force also sends this correction.");
    if (state === "sent") this.report.alreadySent++;
    else if (state === "failedAgain" && !failedAgain && !this.selection.records) this.report.failedAgain++;
    else if (problem !== undefined) this.countProblem(letter, problem);
    else return true;
    return false;
  }

  /** Sends the due dead letters within `bounds` until `onRound` objects, and returns the rest. */
  private async sendRounds(bounds: SearchBounds): Promise<SearchBounds> {
    const { force, onRound } = this.options;
    const unread = { next: new Map(bounds.next), ends: bounds.ends };
    const restored: Restored[] = [];
    /** Bytes by partition number. Topics share the entries, which at worst ends a round early. */
    const batchBytes = new Map<number, number>();
    let [letters, bytes] = [0, 0];
    let isStopped = false;
    const endRound = async (rest: SearchBounds): Promise<boolean> => {
      await this.sendRound(restored.splice(0), rest);
      batchBytes.clear();
      [letters, bytes] = [0, 0];
      isStopped = onRound?.(this.report, rest) === false;
      return !isStopped;
    };
    const onLetter = async (letter: DeadLetter): Promise<boolean> => {
      unread.next.set(letter.record.partition, letter.record.offset + 1);
      if (!this.isDue(letter)) return true;
      const result = await this.restore(letter);
      if (typeof result === "string") this.countProblem(letter, result);
      else if (result.content.unknownHeaders)
        this.countProblem(
          letter,
          `${result.content.unknownHeaders.reason} --content dead-letter sends it without them.`,
        );
      else {
        restored.push(result);
        const size = recordBytes(result.record, 0, letters);
        const inBatch = (batchBytes.get(result.partition) ?? 0) + size;
        batchBytes.set(result.partition, inBatch);
        bytes += Math.max(size, letter.context?.stackTrace.length ?? 0);
        if (inBatch >= BATCH_BYTES) return endRound(unread);
      }
      return (++letters < ROUND_LETTERS && bytes < ROUND_BYTES) || endRound(unread);
    };
    const rest = await this.reader.read(bounds, onLetter, ({ record, context }, reason) => {
      if (force || this.ledger.stateOf(record, context) !== "sent") countReason(this.report.undecided, record, reason);
    });
    if (!isStopped) await endRound(rest);
    return rest;
  }

  private async sendRound(restored: readonly Restored[], rest: SearchBounds): Promise<void> {
    const outdated = await this.outdatedAmong(restored, this.keyCheck, {
      letters: (onLetter) => this.laterLetters(rest, onLetter),
      records: (onRecord) => this.laterRecords(rest, onRecord),
    });
    for (const [{ letter }, reason] of outdated) this.countProblem(letter, reason);
    const current = restored.filter((each) => !outdated.has(each));
    if (this.options.dryRun) this.countSent(current);
    else await this.send(current);
  }

  private async laterLetters(bounds: SearchBounds, onLetter: Parameters<LookAhead["letters"]>[0]): Promise<void> {
    if (remaining(bounds) === 0 || this.selection.records) return;
    const range = { partitions: [...bounds.next.keys()], from: bounds.next, to: bounds.ends };
    const skips = ({ key, valueLength }: RecordCursor): boolean => onLetter(key, valueLength);
    await searchRecords(this.admin, this.selection.topic, this.ports, { ...range, skips }, () => false);
  }

  /** Restores the dead letters whose keys later rounds will check. It leaves the report unchanged. */
  private async laterRecords(bounds: SearchBounds, onRecord: (record: Restored) => boolean): Promise<void> {
    const { admin, ledger, options } = this;
    const reader = new LetterReader(admin, this.ports, this.selection);
    const restorer = new Restorer(admin, reader.originals, () => {});
    await reader.read(bounds, async (letter) => {
      if (!options.force && ledger.stateOf(letter.record, letter.context) === "sent") return true;
      const result = await restorer.restore(letter, options.to);
      return typeof result === "string" || !this.needsKeyCheck(result) || onRecord(result);
    });
  }

  /** Returns the record to send, or the reason why it cannot be sent. */
  private async restore(letter: DeadLetter): Promise<Restored | string> {
    const { to, correction, allowNewReaders } = this.options;
    const result = await this.restorer.restore(letter, to, correction);
    return typeof result === "string" || allowNewReaders
      ? result
      : ((await this.readerCheck.problemOf(result)) ?? result);
  }

  private needsKeyCheck({ isHashed }: Restored): boolean {
    return isHashed || !this.options.overwrite;
  }

  private async outdatedAmong(
    records: readonly Restored[],
    keyCheck: KeyCheck,
    lookAhead?: LookAhead,
  ): Promise<Map<Restored, string>> {
    const { overwrite, to } = this.options;
    const checked = records.filter((each) => this.needsKeyCheck(each));
    const outdated = await keyCheck.outdatedAmong(checked, lookAhead);
    for (const { topic, isHashed } of to === undefined ? checked : [])
      if (isHashed)
        this.warn(`No header names the partition of ${topic}, so the key chooses it, as in Kafka's Java producer.`);
    return overwrite ? new Map() : outdated;
  }

  private async send(candidates: readonly Restored[]): Promise<void> {
    for (const { letter } of this.options.force ? [] : candidates) {
      const claim = this.ledger.openClaimOn(letter.record);
      if (claim !== undefined && !this.stuck.has(batchId(claim))) await this.complete(claim);
    }
    const batches = await this.claim(candidates.filter(({ letter }) => this.isDue(letter)));
    const valid = new Set(this.ledger.open.keys());
    const outcomes: Outcome[] = [];
    const lost: Restored[] = [];
    const halves: Restored[][] = [];
    for (const [claim, batch] of batches) {
      if (!valid.has(batchId(claim))) {
        // A forced claim is always valid, so another run has already completed it.
        if (claim.isForced) this.report.alreadySent += batch.length;
        else lost.push(...batch);
        continue;
      }
      const { outcome, reason } = await this.deliver(claim, batch);
      outcomes.push(outcome);
      if (reason === null) continue;
      if (batch.length === 1) this.countProblem(batch[0].letter, `${claim.topic} rejects the record: ${reason}`);
      else halves.push(batch.slice(0, batch.length >> 1), batch.slice(batch.length >> 1));
    }
    await this.ledger.append(outcomes);
    for (const each of [...halves, lost]) if (each.length > 0) await this.send(each);
  }

  /** Appends a claim for each partition's batch. Those of another run may precede them and make them void. */
  private async claim(records: readonly Restored[]): Promise<Map<Claim, Restored[]>> {
    const { admin, options } = this;
    const claims = new Map<Claim, Restored[]>();
    if (records.length === 0) return claims;
    const batches = Map.groupBy(records, nameOf);
    const timeMs = admin.runtime.wallMs();
    const { producerId } = await initProducerId(admin, timeMs + admin.retryLimitMs, records[0].topic);
    const ends = await offsetsAt(
      admin,
      Array.from(batches.values(), ([first]) => first),
      LATEST,
    );
    const shared = { producerId, timeMs, isCorrected: options.correction !== undefined, isForced: !!options.force };
    for (const [name, batch] of batches) {
      const place = { topic: batch[0].topic, partition: batch[0].partition };
      const letters = batch.map(({ letter }) => letterId(letter.record));
      const unplaced = await this.unplacedAmong(batch);
      claims.set({ type: "claim", ...place, ...shared, from: ends.get(name) as number, letters, unplaced }, batch);
    }
    await this.ledger.append([...claims.keys()]);
    return claims;
  }

  private async unplacedAmong(batch: readonly Restored[]): Promise<Claim["unplaced"]> {
    const fingerprints = batch.flatMap(({ letter: { context }, record }) =>
      isUnplaced(context) ? fingerprint(context?.origin.topic ?? "", record, this.ports) : [],
    );
    if (fingerprints.length === 0) return undefined;
    return { fingerprints, ends: Object.fromEntries((await searchBounds(this.admin, this.selection.topic, {})).ends) };
  }

  /** Sends a claim's batch. `reason` is null unless it was rejected. */
  private async deliver(
    claim: Claim,
    batch: readonly Restored[],
  ): Promise<{ outcome: Outcome; reason: string | null }> {
    const records = batch.map(({ record }) => record);
    const result = await deliver(this.admin, this.ports, claim, records);
    if (result.errorCode !== ErrorCode.NONE)
      return { outcome: outcomeOf(claim, "rejected", -1), reason: rejectionReason(result) };
    this.countSent(batch);
    return { outcome: outcomeOf(claim, "sent", result.baseOffset), reason: null };
  }

  /** Completes another run's claim, or notes why that is impossible. That run may still be alive. */
  private async complete(claim: Claim): Promise<void> {
    const { admin, ledger, options } = this;
    const timeMs = admin.runtime.wallMs();
    const exists = claim.partition < (await this.restorer.partitionCount(claim.topic));
    const found = exists ? await findDelivery(admin, claim) : "unknown";
    if (typeof found === "number") {
      const outcome = outcomeOf(claim, "sent", found);
      return options.dryRun ? ledger.applyOutcome(outcome) : ledger.append([outcome]);
    }
    const batch =
      found === "safe"
        ? await this.rebuild(claim)
        : "Checking that needs Read on the topic, and its records since then.";
    if (typeof batch === "string") {
      this.stuck.set(batchId(claim), `An interrupted run may have sent it to ${claim.topic}. ${batch} ${FORCE_ADVICE}`);
      return;
    }
    if (options.dryRun) this.countSent(batch);
    else {
      const { outcome } = await this.deliver({ ...claim, timeMs }, batch);
      await ledger.append([outcome]);
      if (outcome.type === "rejected") return;
    }
    for (const { letter } of batch) this.adopted.add(placeText(letter.record));
  }

  /** Returns the claim's whole batch, because a broker recognizes only that as a duplicate, or why it cannot. */
  private async rebuild(claim: Claim): Promise<Restored[] | string> {
    const { to, correction } = this.options;
    const letters = await this.lettersOf(claim, unfiltered(this.selection));
    if (letters.length < claim.letters.length) return "Part of its batch has since been deleted or sent by force.";
    const batch: Restored[] = [];
    for (const letter of letters) {
      if (claim.isCorrected !== (correction !== undefined) || (to ?? letter.context?.origin.topic) !== claim.topic)
        return `Repeat that run, ${claim.isCorrected ? "with its" : "without a"} corrected value.`;
      const result = await this.restore(letter);
      if (typeof result === "string") return result;
      batch.push(result);
    }
    // Another run's batch may have other keys, which must not displace those that this run follows.
    const [outdated] = await this.outdatedAmong(batch, new KeyCheck(this.admin, this.ports));
    return outdated ? `Its batch includes ${placeText(outdated[0].letter.record)}: ${outdated[1]}` : batch;
  }

  /** Returns the dead letters of `selection` that the claim holds. */
  private async lettersOf(claim: Claim, selection: Selection): Promise<DeadLetter[]> {
    const { admin, ports, ledger } = this;
    const { ends } = await selectionBounds(admin, unfiltered(selection));
    const places = claim.letters.map(([partition, offset]) => ({ partition, offset }));
    const bounds = boundsAround(places.filter(({ partition, offset }) => offset < (ends.get(partition) ?? 0)));
    const found = new Map<string, DeadLetter>();
    await new LetterReader(admin, ports, selection).read(bounds, (letter) => {
      if (ledger.openClaimOn(letter.record) === claim) found.set(placeText(letter.record), detached(letter));
      return true;
    });
    return places.flatMap((place) => found.get(placeText(place)) ?? []);
  }

  private countSent(records: readonly Restored[]): void {
    const { correction } = this.options;
    const groups = <K>(keyOf: (record: Restored) => K): Restored[][] => [...Map.groupBy(records, keyOf).values()];
    addReport(this.report, {
      targets: groups(({ topic }) => topic).map(({ 0: first, length }) => ({ topic: first.topic, count: length })),
      errors: groups(({ letter }) => letter.context?.cause).map(({ 0: first, length }) => ({
        error: errorGroup(first.letter.context),
        count: length,
      })),
      sources: groups(({ content }) => content.source).map(({ 0: { content }, length }) => ({
        reason: correction ? `from the correction, and the key and headers ${content.source}` : content.source,
        first: placeText(content.record),
        count: length,
      })),
    });
    if (records.some(({ content }) => content.unknownHeaders))
      this.warn("Some dead letters lack any headers that their records had, so these are lost.");
  }

  private countProblem({ record }: DeadLetter, reason: string): void {
    countReason(this.report.problems, record, reason);
  }

  private readonly warn = (text: string): void => addReport(this.report, { warnings: [text] });
}

/** Returns the selection of all dead letters, which are read in the same way. */
function unfiltered({ topic, decoder, headerNames, content }: Selection): Selection {
  return { topic, decoder, headerNames, content, filter: {} };
}

function outcomeOf({ topic, partition, producerId }: Claim, type: Outcome["type"], baseOffset: number): Outcome {
  return { type, topic, partition, producerId, baseOffset };
}
