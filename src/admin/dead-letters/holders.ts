/** Identity of a dead letter. The timestamp distinguishes those of a recreated topic, and survives a restore. */
export type LetterId = readonly [partition: number, offset: number, timestamp: number];

interface Entry {
  readonly timestamp: number;
  holder: string | undefined;
  /** The entry for the same offset with another timestamp. */
  readonly other: Entry | undefined;
}

/** The `batchId` of the claim that holds each dead letter. Its keys are numbers, because strings would cost far more. */
export class Holders {
  private readonly partitions = new Map<number, Map<number, Entry>>();

  get(id: LetterId): string | undefined {
    return this.entryOf(id)?.holder;
  }

  set(id: LetterId, holder: string | undefined): void {
    const entry = this.entryOf(id);
    if (entry !== undefined) entry.holder = holder;
    else {
      const offsets = this.partitions.getOrInsertComputed(id[0], () => new Map());
      offsets.set(id[1], { timestamp: id[2], holder, other: offsets.get(id[1]) });
    }
  }

  private entryOf(id: LetterId): Entry | undefined {
    let entry = this.partitions.get(id[0])?.get(id[1]);
    while (entry !== undefined && entry.timestamp !== id[2]) entry = entry.other;
    return entry;
  }
}
