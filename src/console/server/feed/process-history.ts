import type { ClientRuntime } from "../../../admin/client/client-runtime.ts";
import type { RunningBroker } from "../../../cluster/running-cluster.ts";
import type { ProcessChange } from "../../shapes.ts";
import type { Target } from "../target.ts";

const MAX_CHANGES_PER_BROKER = 50;

/** Records every start, pause and exit of each broker's process while the console is running. */
export class ProcessHistory {
  private readonly runtime: ClientRuntime;
  private readonly changes = new Map<number, ProcessChange[]>();

  constructor({ local, runtime }: Pick<Target, "local" | "runtime">) {
    this.runtime = runtime;
    for (const broker of local?.brokers ?? []) {
      this.add(broker, broker.pid);
      broker.stateListeners.add((each, pid) => this.add(each, pid));
    }
  }

  /** Returns the state changes of a broker's process, newest first. */
  of(broker: number): readonly ProcessChange[] {
    return [...(this.changes.get(broker) ?? [])].reverse();
  }

  private add({ plan, state, lastEnd }: RunningBroker, pid: number | null): void {
    const known = this.changes.get(plan.id) ?? [];
    const hasEnded = state !== "running" && state !== "paused";
    known.push({ at: this.runtime.wallMs(), state, pid, cause: hasEnded ? lastEnd : "" });
    this.changes.set(plan.id, known.slice(-MAX_CHANGES_PER_BROKER));
  }
}
