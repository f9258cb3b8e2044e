import type { BrokerHandle } from "../broker-handle.ts";
import type { ConnectedCluster } from "../connected-cluster.ts";
import type { Fault } from "../faults.ts";
import type { Holdfast } from "../holdfast.ts";
import type { HeldRequest, Hold } from "../holds.ts";
import type { Namespace } from "../namespace.ts";
import { invalidValue } from "../options.ts";
import type { Snapshot } from "../snapshot.ts";
import type { EventReader } from "./event-reader.ts";

/** The objects that a handle can refer to, by kind. */
export interface Targets {
  cluster: Holdfast;
  connection: ConnectedCluster;
  namespace: Namespace;
  broker: BrokerHandle;
  fault: Fault;
  registry: Awaited<ReturnType<Holdfast["openRegistry"]>>;
  hold: Hold;
  request: HeldRequest;
  snapshot: Snapshot;
  events: EventReader;
}

export type Kind = keyof Targets;
type Entry = { [K in Kind]: { readonly kind: K; readonly value: Targets[K] } }[Kind];

/** Gives objects of the embedded API names that another process can use, such as "fault-2". */
export class Handles {
  private readonly entries = new Map<unknown, Entry>();
  private readonly names = new WeakMap<object, string>();
  private readonly counts = new Map<Kind, number>();

  /** Returns the handle of `value`. An object always has the same handle. */
  add<K extends Kind>(kind: K, value: Targets[K]): string {
    let handle = this.names.get(value);
    if (handle === undefined) {
      const count = (this.counts.get(kind) ?? 0) + 1;
      this.counts.set(kind, count);
      handle = `${kind}-${count}`;
      this.names.set(value, handle);
    }
    this.entries.set(handle, { kind, value } as Entry);
    return handle;
  }

  /** Throws a `HoldfastError` about `subject` if the handle is unknown. */
  get(subject: string, handle: unknown): Entry {
    const entry = this.entries.get(handle);
    if (entry !== undefined) return entry;
    throw invalidValue(subject, handle, "a handle that a call returned, and that was not released", "INVALID_ARGUMENT");
  }

  /** Forgets a handle. Stops a cluster, ends a hold, and closes a connection, a registry's port or an event reader. */
  async release(handle: unknown): Promise<void> {
    const { kind, value } = this.get("`handle`", handle);
    if (kind === "cluster") await value.stop();
    else if (kind === "hold") await value.end();
    else if (kind === "connection" || kind === "events" || kind === "registry") await value.close();
    this.entries.delete(handle);
  }

  async releaseAll(): Promise<void> {
    await Promise.all([...this.entries.keys()].map((handle) => this.release(handle)));
  }
}
