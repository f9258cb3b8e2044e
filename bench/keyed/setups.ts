/** The disk and the broker settings of a keyed row. */
export interface KeyedSetup {
  readonly label: string;
  /**
   * Whether brokers sync before they acknowledge: `holdfast.ack.after=fsync`, and `flush.messages=1` for Apache Kafka.
   * Otherwise Holdfast never syncs, and Apache Kafka has its defaults.
   */
  readonly isDurable: boolean;
  /** Duration of a sync on the emulated disk, in ms; null for the real disk. */
  readonly syncMs: number | null;
}

/** Setups by the name of their row. */
export const KEYED_SETUPS: Readonly<Record<string, KeyedSetup>> = {
  keyed: { label: "durable", isDurable: true, syncMs: null },
  "keyed-unsynced": { label: "unsynced", isDurable: false, syncMs: null },
  "keyed-slow": { label: "durable, 5 ms syncs", isDurable: true, syncMs: 5 },
  "keyed-slow-unsynced": { label: "unsynced, 5 ms syncs", isDurable: false, syncMs: 5 },
};

export function figureNames(
  { label }: KeyedSetup,
  partitions: number,
  producers: number,
): { readonly rate: string; readonly cpu: string; readonly syncs: string } {
  const cell = `keyed, ${label}, ${partitions} partitions, ${producers} ${producers === 1 ? "producer" : "producers"}`;
  return { rate: cell, cpu: `${cell}: CPU of all brokers per MB`, syncs: `${cell}: syncs of all brokers per request` };
}
