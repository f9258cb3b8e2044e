import type { ConsoleEvent } from "../../console/event.ts";
import { type Evidence, formatMs } from "./parts.ts";

/** The return of a failed broker, from the start of its process until it has caught up. */
interface BrokerReturn {
  readonly startedNs: number;
  /** Description of the event that began the return, as a clause such as "it was unfenced". */
  readonly trigger: string;
  /** Log end offset when the broker failed; −1 if unknown. */
  readonly endBefore: number;
  /**
   * Offset to which the broker truncated its log and from which it fetches; null until the broker's
   * first fetch.
   */
  from: number | null;
  bytes: number;
  records: number;
  /** Time at which the broker caught up with its leader; null until then. */
  caughtUpNs: number | null;
  end: number;
}

/**
 * Tracks failed brokers as they return. Most of the data comes from the leader's events, because a
 * returning broker may catch up before the console receives events from it.
 */
export class ReturnTracker {
  private readonly endsBefore = new Map<number, number>();
  private readonly returns = new Map<number, BrokerReturn>();

  clear(): void {
    this.endsBefore.clear();
    this.returns.clear();
  }

  onFailed(broker: number, end: number): void {
    this.endsBefore.set(broker, end);
    this.returns.delete(broker);
  }

  /**
   * Called when a broker is fenced. A restarted broker is fenced until it has registered, but this
   * does not count as another failure.
   */
  onFenced(broker: number, end: number): void {
    const brokerReturn = this.returns.get(broker);
    if (brokerReturn === undefined ? !this.endsBefore.has(broker) : brokerReturn.caughtUpNs !== null)
      this.onFailed(broker, end);
  }

  onUnfenced(broker: number, tNs: number): void {
    if (this.endsBefore.has(broker) && !this.returns.has(broker)) this.onReturning(broker, tNs, "it was unfenced");
  }

  /** Called when a broker starts to return. See `BrokerReturn.trigger`. */
  onReturning(broker: number, tNs: number, trigger: string): void {
    const endBefore = this.endsBefore.get(broker) ?? -1;
    const fresh = { startedNs: tNs, trigger, endBefore, from: null, bytes: 0, records: 0, caughtUpNs: null };
    this.returns.set(broker, { ...fresh, end: endBefore });
  }

  /** Adds an event about a returning broker, from its leader or from the broker itself. */
  add(event: ConsoleEvent): void {
    const { kind, offset = -1, detail = {} } = event;
    const brokerReturn = this.returns.get(kind.endsWith("fetched") ? (event.peer ?? -1) : event.broker);
    if (brokerReturn === undefined) return;
    if (kind === "truncated") brokerReturn.from = offset;
    else if (kind === "replica-fetched") brokerReturn.from ??= offset;
    else if (kind === "caught-up") this.finish(brokerReturn, event.tNs, offset);
    else if (brokerReturn.caughtUpNs !== null && event.tNs > brokerReturn.caughtUpNs) return;
    else if (kind === "fetched") {
      brokerReturn.from ??= offset;
      brokerReturn.bytes += Number(detail.bytes ?? 0);
      brokerReturn.records += Number(detail.to ?? offset) - offset;
      brokerReturn.end = Math.max(brokerReturn.end, Number(detail.to ?? -1));
    } else if (kind === "replica-appended" && detail.via === "protocol") {
      brokerReturn.from ??= Number(detail.from);
      brokerReturn.records += offset - Number(detail.from);
      brokerReturn.end = Math.max(brokerReturn.end, offset);
    }
  }

  /**
   * Called when the broker has rejoined the ISR. The broker may not have published its own catch-up
   * event.
   */
  onInSync(broker: number, tNs: number): void {
    const brokerReturn = this.returns.get(broker);
    if (brokerReturn !== undefined) this.finish(brokerReturn, tNs, brokerReturn.end);
  }

  private finish(brokerReturn: BrokerReturn, tNs: number, end: number): void {
    brokerReturn.caughtUpNs ??= tNs;
    brokerReturn.end = Math.max(brokerReturn.end, end);
  }

  get evidence(): Evidence[] {
    return [...this.returns].flatMap(([broker, brokerReturn]) => [
      { label: `Broker ${broker}'s log`, value: describeLog(brokerReturn) },
      { label: `Broker ${broker} caught up`, value: describeCatchUp(brokerReturn) },
    ]);
  }
}

function describeLog({ from, endBefore }: BrokerReturn): string {
  if (from === null) return endBefore < 0 ? "missed nothing" : `ended at ${endBefore}: not truncated, nothing missed`;
  if (endBefore > from) return `ended at ${endBefore}, truncated to ${from}`;
  return endBefore < 0 ? `continues at ${from}` : `ended at ${endBefore}: not truncated`;
}

function describeCatchUp({ startedNs, trigger, caughtUpNs, bytes, records, end }: BrokerReturn): string {
  if (caughtUpNs === null) return "not yet";
  const what = records === 1 ? "1 record" : `${records} records`;
  const size = bytes > 0 ? `${bytes} bytes, ` : "";
  const at = end < 0 ? "" : ` to ${end}`;
  return `${records === 0 ? "0 bytes" : size + what}${at}, ${formatMs(caughtUpNs - startedNs)} ms after ${trigger}`;
}
