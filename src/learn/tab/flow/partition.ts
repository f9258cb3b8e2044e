import type { BrokerEvent } from "../../../core/base/events.ts";
import { DATA_DIRECTORIES } from "../../../sim/data-directories.ts";
import type { SimNode } from "../../../sim/sim-node.ts";
import { readRecords, splitBatches } from "../../../sim/workload/records.ts";
import type { Loss } from "../../flow/view.ts";
import { type Ledger, type Message, TOPIC } from "./ledger.ts";

/** The messages in a replica's segment file, by offset, and the number of bytes that they take up. */
interface DiskLog {
  readonly messages: Message[];
  /** The tick in which each message was written. */
  readonly ticks: number[];
  bytes: number;
}

/** A partition as the controller's events and the brokers' disks show it. */
export class ObservedPartition {
  readonly index: number;
  readonly logs = new Map<number, DiskLog>();
  replicas: readonly number[] = [];
  isr: readonly number[] = [];
  leader = -1;
  /** Offset that the consumer group has committed. */
  committed = 0;

  constructor(index: number) {
    this.index = index;
  }

  onControllerEvent({ kind, leader = -1, isr = [], detail }: BrokerEvent): void {
    if (kind === "move") this.replicas = String(detail?.to).split(",").map(Number);
    if (kind === "leader" || kind === "isr") this.isr = isr;
    if (kind === "leader") this.leader = leader;
  }

  /** Makes `readDisk` start over, because the file may be as long as before when it is read next. */
  onTruncated(broker: number): void {
    const log = this.logs.get(broker);
    if (log !== undefined) log.bytes = Number.POSITIVE_INFINITY;
  }

  /** Reads what a broker has written since the previous call. A run is too short to fill a segment. */
  readDisk({ id, disk }: SimNode, ledger: Ledger): void {
    const files = [...disk.filesBelow(`${DATA_DIRECTORIES[0]}/${TOPIC}-${this.index}`)];
    const file = files.find(([name]) => name.endsWith("00000000000000000000.log"))?.[1];
    const known = this.logs.get(id);
    const size = file?.size ?? 0;
    const log = known !== undefined && known.bytes <= size ? known : { messages: [], ticks: [], bytes: 0 };
    this.logs.set(id, log);
    const added = new Uint8Array(size - log.bytes);
    file?.read(log.bytes, added, 0, added.length);
    for (const batch of splitBatches(added)) {
      log.bytes += batch.length;
      for (const { offset, value } of readRecords(batch, [])) {
        const message = ledger.named(value);
        log.ticks[offset] = known?.messages[offset] === message ? known.ticks[offset] : ledger.tick;
        log.messages[offset] = message;
        message.holders.add(id);
      }
    }
  }

  /** Returns how an acknowledged message was lost, or null if the leader has it or could get it. */
  lossOf(message: Message, wiped: ReadonlySet<number>): Loss | null {
    const { acknowledged, name, partition } = message;
    if (acknowledged === null) return null;
    const has = (log: DiskLog | undefined): boolean => log?.messages[acknowledged.offset] === message;
    if (this.leader < 0 ? [...this.logs.values()].some(has) : has(this.logs.get(this.leader))) return null;
    const holders = [...message.holders].sort();
    const successor = holders.every((id) => wiped.has(id)) ? -1 : this.leader;
    return { message: name, partition, ...acknowledged, holders, successor };
  }
}
