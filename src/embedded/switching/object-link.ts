// Lets two threads use each other's objects: docs/decisions/0105-run-nodes-stand-ins-in-a-child-process.md.
import { types } from "node:util";
import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { fromPlainSnapshot, toPlainSnapshot } from "../../cluster/snapshots/plain-snapshot.ts";
import { HoldfastError } from "../error.ts";
import { decodedFields, type TopicRecord, topicRecord } from "../records.ts";
import { unwrapSnapshot, usersOf, wrapSnapshot } from "../snapshot.ts";
import { testClock, withTimeLeft } from "../waiting/test-time.ts";

/** A port, and a counter that its other end increases after each message. */
export interface LinkEnd {
  readonly port: MessagePort;
  readonly counter: Int32Array;
}

// biome-ignore lint/suspicious/noExplicitAny: the values are those of the whole embedded API
type Value = any;
type Encoded = readonly [kind: string, ...fields: Value[]];
type Outcome = {
  readonly type: "result" | "settled";
  readonly id: number;
  readonly isError: boolean;
  readonly value: Encoded;
};
type Call = {
  readonly type: "call";
  readonly id: number;
  readonly target: number;
  readonly args: Encoded;
  readonly isNested: boolean;
  /** Time that the caller's test has left, in ms. */
  readonly timeLeftMs: number;
};
export type LinkMessage =
  | Call
  | Outcome
  | { readonly type: "release"; readonly id: number }
  | { readonly type: "closed"; readonly reason: string };

const SYMBOLS: readonly (string | symbol)[] = [Symbol.asyncIterator, Symbol.asyncDispose];
/** The id of the host's function that starts a cluster. */
const ROOT = 0;

/** Data is copied. Methods and getters block until the other side has run them, and may return a promise. */
export class ObjectLink {
  /** The error of all calls once the other side is gone. */
  failure: HoldfastError | null = null;
  private readonly end: LinkEnd;
  private readonly isHost: boolean;
  /** Our values that the other side refers to. */
  private readonly lent = new Map<number, Value>();
  private readonly borrowed = new WeakMap<object, number>();
  private readonly cleanUps = new FinalizationRegistry<() => void>((cleanUp) => cleanUp());
  /** Together, these two give an instance of a class the same copy each time. */
  private readonly identities = new WeakMap<object, number>();
  private readonly copies = new Map<number, WeakRef<object>>();
  private readonly waiting = new Map<string, (outcome: Outcome) => void>();
  private lastId = ROOT;
  /** Number of the other side's calls that are running here. */
  private depth = 0;

  /** Only the host has a `root`. */
  constructor(end: LinkEnd, root?: (...args: Value[]) => unknown) {
    this.end = end;
    this.isHost = root !== undefined;
    this.lent.set(ROOT, root);
    end.port.on("message", (message) => this.receive(message));
  }

  callRoot(...args: unknown[]): Promise<Value> {
    return this.callLater(ROOT, args);
  }

  close(reason: string): void {
    this.failure ??= new HoldfastError("STOPPED", `The process of Holdfast's brokers has ended: ${reason}.`);
    for (const settle of this.waiting.values())
      settle({ type: "result", id: 0, isError: true, value: ["plain", this.failure] });
    this.waiting.clear();
    this.end.port.close();
  }

  private send(message: LinkMessage): void {
    this.end.port.postMessage(message);
  }

  private receive(message: LinkMessage): void {
    if (message.type === "closed") this.close(message.reason);
    else if (message.type === "release") this.lent.delete(message.id);
    else if (message.type === "call") this.run(message);
    else {
      const key = `${message.type} ${message.id}`;
      this.waiting.get(key)?.(message);
      this.waiting.delete(key);
      // Only a call that has not ended keeps the test's process alive.
      if (this.waiting.size === 0 && !this.isHost) this.end.port.unref();
    }
  }

  private run({ id, target, args, timeLeftMs }: Call): void {
    this.depth++;
    try {
      this.send({
        type: "result",
        id,
        isError: false,
        value: this.encode(withTimeLeft(timeLeftMs, () => this.lent.get(target)(...this.decode(args)))),
      });
    } catch (error) {
      this.send({ type: "result", id, isError: true, value: this.encode(error) });
    } finally {
      this.depth--;
    }
  }

  private request(target: number, args: Encoded): number {
    if (this.failure !== null) throw this.failure;
    this.send({ type: "call", id: ++this.lastId, target, args, isNested: this.depth > 0, timeLeftMs: testClock()() });
    return this.lastId;
  }

  private async callLater(target: number, args: unknown[]): Promise<Value> {
    return this.expect(`result ${this.request(target, this.encode(args))}`);
  }

  private expect(key: string): Promise<Value> {
    this.end.port.ref();
    return new Promise((resolve, reject) =>
      this.waiting.set(key, ({ isError, value }) => (isError ? reject : resolve)(this.decode(value))),
    );
  }

  private callNow(target: number, args: Encoded): Value {
    const { port, counter } = this.end;
    let result: { isError: boolean; value: unknown } | undefined;
    this.waiting.set(`result ${this.request(target, args)}`, ({ isError, value }) => {
      result = { isError, value: this.decode(value) };
    });
    while (result === undefined) {
      const count = Atomics.load(counter, 0);
      const message: LinkMessage | undefined = receiveMessageOnPort(port)?.message;
      if (message === undefined) Atomics.wait(counter, 0, count);
      // The host waits within a broker's turn, which only the callback's own calls may interrupt.
      else if (this.isHost && message.type === "call" && !message.isNested) queueMicrotask(() => this.run(message));
      else this.receive(message);
    }
    if (result.isError) throw result.value;
    return result.value;
  }

  private lend(value: unknown): number {
    this.lent.set(++this.lastId, value);
    return this.lastId;
  }

  private borrow<T extends object>(id: number, copy: T): T {
    this.borrowed.set(copy, id);
    this.cleanUps.register(copy, this.send.bind(this, { type: "release", id }));
    return copy;
  }

  /** Calls of the functions in `value` block if `blocks`. A test's callbacks must not, because the test may be busy. */
  private encode(value: Value, blocks = this.isHost): Encoded {
    if (this.borrowed.has(value)) return ["yours", this.borrowed.get(value)];
    if (typeof value === "function") return ["function", this.lend(value), blocks, value.name];
    const isBuiltIn = [ArrayBuffer.isView, types.isDate, types.isRegExp, types.isMap, types.isSet].some((is) =>
      is(value),
    );
    if (typeof value !== "object" || value === null || isBuiltIn) return ["plain", value];
    if (Array.isArray(value)) return ["array", value.map((each) => this.encode(each, blocks))];
    if (types.isNativeError(value))
      return ["error", this.lend(value), value.message, value instanceof HoldfastError && value.code];
    if (value instanceof AbortSignal)
      return [
        "signal",
        value.aborted,
        this.encode(new Promise((end) => value.addEventListener("abort", () => end(null)))),
      ];
    if (types.isPromise(value)) {
      const id = ++this.lastId;
      const settle = (isError: boolean) => (result: unknown) =>
        this.send({ type: "settled", id, isError, value: this.encode(result) });
      value.then(settle(false)).catch(settle(true));
      return ["promise", id];
    }
    const snapshot = unwrapSnapshot(value);
    if (snapshot !== null) return ["snapshot", this.lend(value), toPlainSnapshot(snapshot), usersOf(snapshot)];
    // Records are rebuilt, because a test may call the methods of thousands.
    if (this.isHost && typeof value.headerText === "function") {
      const data = Object.entries(value).filter(([, field]) => typeof field !== "function");
      return ["record", Object.fromEntries(data), decodedFields(value)];
    }
    return this.encodeObject(value, blocks);
  }

  private encodeObject(object: object, blocks: boolean): Encoded {
    const owners = [object];
    for (
      let each = Object.getPrototypeOf(object);
      each && Object.getPrototypeOf(each);
      each = Object.getPrototypeOf(each)
    )
      owners.unshift(each);
    // The fields of an iterable of events are private, and lead to the whole cluster.
    if (owners.length > 1 && Symbol.asyncIterator in object) owners.pop();
    const members = owners.flatMap((owner) =>
      Reflect.ownKeys(owner)
        .filter((key) => (typeof key === "string" ? key !== "constructor" || owner === object : SYMBOLS.includes(key)))
        .map((key) => {
          const { get, enumerable } = Object.getOwnPropertyDescriptor(owner, key) as PropertyDescriptor;
          const isGetter = this.isHost && get !== undefined;
          const member = isGetter ? get : Reflect.get(object, key);
          const encoded = this.encode(typeof member === "function" ? member.bind(object) : member, blocks);
          return { key: typeof key === "string" ? key : SYMBOLS.indexOf(key), isGetter, enumerable, encoded };
        }),
    );
    if (!this.isHost || !members.some(({ encoded }) => encoded[0] === "function")) return ["object", members];
    if (!this.identities.has(object)) this.identities.set(object, ++this.lastId);
    return ["object", members, this.lend(object), this.identities.get(object)];
  }

  private decode([kind, first, second, third]: Encoded): Value {
    switch (kind) {
      case "yours":
        return this.lent.get(first);
      case "array":
        return first.map((each: Encoded) => this.decode(each));
      case "promise":
        return this.expect(`settled ${first}`);
      case "error":
        return this.borrow(first, third ? new HoldfastError(third, second) : new Error(second));
      case "function":
        // A hold's `where` decides within a broker's turn.
        return this.borrow(first, (...args: unknown[]) =>
          second
            ? this.callNow(first, this.encode(args, this.isHost || third === "bound hold"))
            : this.callLater(first, args),
        );
      case "signal": {
        const controller = new AbortController();
        void this.decode(second).then(() => controller.abort());
        return first ? AbortSignal.abort() : controller.signal;
      }
      case "snapshot":
        return this.borrow(first, wrapSnapshot(fromPlainSnapshot(second), third));
      case "record": {
        const headers = (first as TopicRecord).headerList.map(({ key, value }) => ({ key: Buffer.from(key), value }));
        return topicRecord(
          { ...first, headers },
          { decode: () => ({ key: second.decodedKey, value: second.decodedValue }) },
        );
      }
      case "object":
        return this.decodeObject(first, second, third);
      default:
        return first;
    }
  }

  private decodeObject(members: Value[], id: number | undefined, identity: number): object {
    const copy = {};
    for (const { key, isGetter, enumerable, encoded } of members) {
      const access = isGetter ? { get: this.decode(encoded) } : { value: this.decode(encoded), writable: true };
      Object.defineProperty(copy, typeof key === "string" ? key : SYMBOLS[key], {
        ...access,
        enumerable,
        configurable: true,
      });
    }
    if (id === undefined) return copy;
    this.borrow(id, copy);
    const earlier = this.copies.get(identity)?.deref();
    if (earlier !== undefined) return earlier;
    this.copies.set(identity, new WeakRef(copy));
    this.cleanUps.register(copy, () => this.copies.get(identity)?.deref() ?? this.copies.delete(identity));
    return copy;
  }
}
