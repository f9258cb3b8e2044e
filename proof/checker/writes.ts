import type { Transaction, Write, Writes } from "../../src/sim/judge/final-log.ts";
import type { Event } from "../history.ts";

/** Joins the producers' attempts with their outcomes. Throws if the events contradict each other. */
export function collectWrites(events: readonly Event[]): Writes {
  const byValue = new Map<string, Write>();
  const transactions = new Map<string, Transaction>();
  const transactionOf = (client: string, number: number): Transaction => {
    const key = `${client} ${number}`;
    const found = transactions.get(key) ?? { client, number, writes: [], committingAt: null, isCommitted: false };
    transactions.set(key, found);
    return found;
  };
  for (const event of events) {
    if (event.type === "send") {
      if (byValue.has(event.value)) throw new Error(`Invalid history: ${event.value} was sent twice.`);
      const transaction = event.transaction === undefined ? null : transactionOf(event.client, event.transaction);
      const write: Write = { send: event, index: byValue.size, transaction, isAcknowledged: false, offset: null };
      byValue.set(event.value, write);
      transaction?.writes.push(write);
    } else if (event.type === "acknowledged") {
      const write = byValue.get(event.value);
      if (write === undefined) throw new Error(`Invalid history: ${event.value} was acknowledged but not sent.`);
      write.isAcknowledged = true;
      write.offset = event.offset;
    } else if (event.type === "committing") transactionOf(event.client, event.transaction).committingAt = event.at;
    else if (event.type === "committed") transactionOf(event.client, event.transaction).isCommitted = true;
  }
  return { byValue, transactions: [...transactions.values()] };
}
