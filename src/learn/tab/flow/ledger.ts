import { partitionForKey } from "../../../core/base/partitioner.ts";
import { type Counts, FLIGHT_TICKS, type Tail } from "../../flow/view.ts";

export const TOPIC = "orders";
/** The customers, in the order of their messages. With three partitions, these take turns. */
const KEYS = [..."DABFEC"];
const TICKS_PER_MESSAGE = 2;
const TAIL_LENGTH = 7;
const KEY_TAIL_LENGTH = 28;

export interface Message {
  /** The key's letter and `number`. `value` holds the same text. */
  readonly name: string;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly number: number;
  readonly partition: number;
  /** Tick at which the producer gets the message. */
  readonly tick: number;
  /** Brokers whose logs have ever contained the message. */
  readonly holders: Set<number>;
  acknowledged: { readonly leader: number; readonly offset: number } | null;
  isRead: boolean;
}

/** Creates the messages of a run, and records what the clients report about them. */
export class Ledger {
  readonly messages = new Map<string, Message>();
  readonly keys: readonly { letter: string; key: Uint8Array; partition: number; read: Message[] }[];
  /** Every delivery to a consumer, by partition. */
  readonly deliveries: { readonly name: string; readonly tick: number }[][];
  /** Messages that the producer gets within the next `FLIGHT_TICKS`, so that the picture can show them coming. */
  readonly upcoming: Message[] = [];
  readonly counts: { -readonly [Name in Exclude<keyof Counts, "lost">]: number } = {
    sent: 0,
    acknowledged: 0,
    read: 0,
    duplicated: 0,
  };
  overtaken = 0;
  tick = 0;

  constructor(partitions: number) {
    this.deliveries = Array.from({ length: partitions }, () => []);
    this.keys = KEYS.map((letter) => {
      const key = new TextEncoder().encode(`customer-${letter}`);
      return { letter, key, partition: partitionForKey(key, partitions), read: [] };
    });
  }

  /** Begins the next tick. Returns the message to send in it, if there is one. */
  nextTick(): Message | undefined {
    if (this.tick++ % TICKS_PER_MESSAGE !== 0) return undefined;
    const { size } = this.messages;
    const { letter, key, partition } = this.keys[size % KEYS.length];
    const number = Math.floor(size / KEYS.length) + 1;
    const name = `${letter}${number}`;
    const tick = this.tick + FLIGHT_TICKS;
    const value = new TextEncoder().encode(name);
    const message = { name, key, value, number, partition, tick, holders: new Set<number>(), acknowledged: null };
    this.messages.set(name, { ...message, isRead: false });
    this.upcoming.push(this.named(name));
    if (this.upcoming[0].tick > this.tick) return undefined;
    this.counts.sent++;
    return this.upcoming.shift();
  }

  named(name: string): Message {
    const message = this.messages.get(name);
    if (message === undefined) throw new Error(`A broker has the message "${name}", which was never sent.`);
    return message;
  }

  onAcknowledged(message: Message, leader: number, offset: number): void {
    message.acknowledged = { leader, offset };
    this.counts.acknowledged++;
  }

  onRead(name: string): void {
    const message = this.named(name);
    this.deliveries[message.partition].push({ name, tick: this.tick });
    if (message.isRead) {
      this.counts.duplicated++;
      return;
    }
    message.isRead = true;
    this.counts.read++;
    const { read } = this.keys[KEYS.indexOf(name[0])];
    if (message.number < (read.at(-1)?.number ?? 0)) this.overtaken++;
    read.push(message);
  }

  keyTails(): { key: string; partition: number; read: Tail }[] {
    return this.keys
      .map(({ letter, partition, read }) => ({ key: letter, partition, read: tailOf(read, KEY_TAIL_LENGTH) }))
      .sort((a, b) => a.partition - b.partition || (a.key < b.key ? -1 : 1));
  }
}

export function tailOf(list: readonly { readonly name: string }[], count = TAIL_LENGTH, length = list.length): Tail {
  return { length, last: list.slice(Math.max(0, length - count), length).map(({ name }) => name) };
}
