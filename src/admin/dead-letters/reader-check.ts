import { describeNewReader } from "../access/new-readers.ts";
import type { Admin } from "../admin.ts";
import { isTopicName } from "../topics/topic-spec.ts";
import { isUnplaced, type Ledger } from "./ledger.ts";
import { NEW_READERS_ADVICE } from "./reports.ts";
import type { Restored } from "./restorer.ts";

/** Holds back the dead letters whose resend would show a record to a user who may not read it. */
export class ReaderCheck {
  private readonly admin: Admin;
  private readonly ledger: Ledger;
  private readonly known = new Map<string, Promise<string | null>>();

  constructor(admin: Admin, ledger: Ledger) {
    this.admin = admin;
    this.ledger = ledger;
  }

  /** Returns why a record must not be sent; null if it may. */
  async problemOf(restored: Restored): Promise<string | null> {
    const inTarget = await this.newReaderIn(restored.topic, restored);
    if (inTarget !== null) return `${inTarget} Change the ACLs, choose another topic (--to), or ${NEW_READERS_ADVICE}.`;
    const { topic: ledger } = this.ledger;
    if (ledger === undefined || !isUnplaced(restored.letter.context)) return null;
    // A short value can be guessed from its checksum.
    const inLedger = await this.newReaderIn(ledger, restored);
    return inLedger && `The ledger would get a checksum of it. ${inLedger} Change the ACLs, or ${NEW_READERS_ADVICE}.`;
  }

  private async newReaderIn(copy: string, { letter, content }: Restored): Promise<string | null> {
    const origin = letter.context?.origin.topic ?? "";
    if (copy === origin) return null;
    const inOrigin = isTopicName(origin) ? await this.compare(origin, copy) : undefined;
    // The dead letter's readers know the record only if its bytes come from there.
    if (inOrigin === null || content.originTimestamp !== undefined) return inOrigin ?? null;
    return this.compare(letter.record.topic, copy);
  }

  private compare(source: string, copy: string): Promise<string | null> {
    const key = `${source} ${copy}`;
    const verdict = this.known.get(key) ?? describeNewReader(this.admin, source, copy);
    this.known.set(key, verdict);
    return verdict;
  }
}
