import { ENTRY_BYTES, type Tally, textSize } from "../../config/memory/state-kinds.ts";
import { type ByPartition, type CommittedOffset, OffsetTable } from "./table.ts";

const NUMBERS = 6;
const TEXTS = 2;
/** Number of partitions up to which the arrays are copied to grow, because growing in place reserves half as much again. */
const MAX_EXACT_SIZE = 256;

/** The offsets of one group in one topic, ordered by partition. Objects in a map would take twice the memory. */
export class PackedOffsets implements ByPartition<CommittedOffset> {
  /** For each offset, its partition and its five numbers. */
  private numbers: number[] = [];
  /** For each offset, its metadata and its topic id. */
  private texts: string[] = [];
  private metadataBytes = 0;

  get size(): number {
    return this.texts.length / TEXTS;
  }

  get heapBytes(): number {
    const slack = this.size > MAX_EXACT_SIZE ? 1.25 : 1;
    return ENTRY_BYTES.groupTopic + this.size * ENTRY_BYTES.offset * slack + this.metadataBytes;
  }

  get(partition: number): CommittedOffset | undefined {
    const index = this.search(partition);
    return index < 0 ? undefined : this.at(index);
  }

  set(partition: number, value: CommittedOffset): void {
    const found = this.search(partition);
    const index = found < 0 ? ~found : found;
    // Each record has its own copy of the id.
    const neighbour = this.texts[Math.max(0, index - 1) * TEXTS + 1];
    const topicId = neighbour === value.topicId ? neighbour : value.topicId;
    if (found < 0) this.insert(index, partition);
    const { numbers, texts } = this;
    const at = index * NUMBERS;
    numbers[at + 1] = value.recordOffset;
    numbers[at + 2] = value.offset;
    numbers[at + 3] = value.leaderEpoch;
    numbers[at + 4] = value.commitTimestampMs;
    numbers[at + 5] = value.expireTimestampMs;
    this.metadataBytes += textSize(value.metadata) - textSize(texts[index * TEXTS]);
    texts[index * TEXTS] = value.metadata;
    texts[index * TEXTS + 1] = topicId;
  }

  delete(partition: number): boolean {
    const index = this.search(partition);
    if (index < 0) return false;
    this.numbers.splice(index * NUMBERS, NUMBERS);
    this.metadataBytes -= textSize(this.texts.splice(index * TEXTS, TEXTS)[0]);
    return true;
  }

  /** Returns the offset that was committed last. */
  latest(): CommittedOffset {
    const { numbers } = this;
    let latest = 0;
    for (let at = NUMBERS; at < numbers.length; at += NUMBERS) if (numbers[at + 4] > numbers[latest + 4]) latest = at;
    return this.at(latest / NUMBERS);
  }

  /** The offsets must not change during an iteration. */
  *[Symbol.iterator](): Iterator<[number, CommittedOffset]> {
    for (let index = 0; index < this.size; index++) yield [this.numbers[index * NUMBERS], this.at(index)];
  }

  private at(index: number): CommittedOffset {
    const { numbers, texts } = this;
    const at = index * NUMBERS;
    return {
      recordOffset: numbers[at + 1],
      offset: numbers[at + 2],
      leaderEpoch: numbers[at + 3],
      metadata: texts[index * TEXTS],
      commitTimestampMs: numbers[at + 4],
      expireTimestampMs: numbers[at + 5],
      topicId: texts[index * TEXTS + 1],
    };
  }

  private insert(index: number, partition: number): void {
    if (this.size < MAX_EXACT_SIZE) {
      this.numbers = this.numbers.toSpliced(index * NUMBERS, 0, partition, 0, 0, 0, 0, 0);
      this.texts = this.texts.toSpliced(index * TEXTS, 0, "", "");
    } else {
      this.numbers.splice(index * NUMBERS, 0, partition, 0, 0, 0, 0, 0);
      this.texts.splice(index * TEXTS, 0, "", "");
    }
  }

  /** Returns the index of a partition, or else the bitwise complement of the index that it would have. */
  private search(partition: number): number {
    let low = 0;
    for (let high = this.size; low < high;) {
      const middle = (low + high) >>> 1;
      const found = this.numbers[middle * NUMBERS];
      if (found === partition) return middle;
      if (found < partition) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }
}

export class PackedTable extends OffsetTable<CommittedOffset, PackedOffsets> {
  constructor() {
    super(() => new PackedOffsets());
  }

  /** Reports the memory of each group's offsets. */
  weigh(tally: Tally): void {
    for (const group of this.groups()) {
      let bytes = textSize(group);
      for (const [topic, partitions] of this.topicsOf(group) ?? []) bytes += textSize(topic) + partitions.heapBytes;
      tally(group, bytes);
    }
  }
}
