import type { BrokerEnd } from "../../cluster/broker-end.ts";
import type { BrokerProcess } from "../../cluster/broker-process.ts";
import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { Failure } from "../../runtime/failure.ts";
import { note } from "../output/output.ts";

/** Prints why brokers exited, and reports a failure when all brokers are permanently down. */
export class BrokerEndReporter {
  /** Rejects with a `Failure` when all brokers are down and restarting them would not help. */
  readonly allDown: Promise<never>;
  /**
   * The cluster; null until it is ready. Until then, nothing is printed, because startup fails if a
   * broker exits.
   */
  cluster: LocalCluster | null = null;
  private rejectAllDown: (failure: Failure) => void = () => undefined;

  constructor() {
    this.allDown = new Promise((_, reject) => {
      this.rejectAllDown = reject;
    });
    // This promise may reject before it is awaited, and that must not count as an unhandled
    // rejection.
    this.allDown.catch(() => undefined);
  }

  add(broker: BrokerProcess, end: BrokerEnd, startsAgain: boolean): void {
    const { cluster } = this;
    if (cluster === null) return;
    note(`${describeEnd(broker, end)} ${nextStepAdvice(broker, end, startsAgain)}`);
    if (!cluster.areAllPermanentlyDown) return;
    const { ephemeral, directory } = cluster.plan;
    const advice = ephemeral
      ? "Then start the cluster again."
      : `Then start the cluster again; its data stays in ${directory}.`;
    this.rejectAllDown(new Failure("No broker can run until the problem above is fixed.", advice));
  }
}

/** Describes how and why a broker exited. */
export function describeEnd({ plan: { id }, lastEnd }: BrokerProcess, { reason }: BrokerEnd): string {
  return `Broker ${id} died (${lastEnd}).${reason === "" ? "" : ` ${reason}`}`;
}

function nextStepAdvice({ plan: { id } }: BrokerProcess, { isPermanent }: BrokerEnd, startsAgain: boolean): string {
  if (startsAgain) return "Restarting it (--restart).";
  return `${isPermanent ? "After that, " : ""}\`holdfast fault restart ${id}\` restarts it.`;
}
