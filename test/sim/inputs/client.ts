import type { SeededRandom } from "../../../src/core/base/random.ts";
import type { Connection, ConnectionHandler, Network } from "../../../src/core/ports/index.ts";
import type { Api, RequestOf, ResponseOf } from "../../../src/core/protocol/apis.ts";
import { decodeResponse, FrameReader } from "../../../src/core/protocol/frames.ts";
import { RequestHeader } from "../../../src/core/protocol/header/request-header.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { mutate, STRINGS } from "./edge-values.ts";
import { type InputTarget, PORTS } from "./input-target.ts";
import { Draft, Output } from "./raw-encoder.ts";

/** Virtual time after which the client leaves a request waiting, and continues on a new connection. */
const PATIENCE_MS = 150;
/** A request with another identity belongs to another conversation. `Client.name` varies these fields. */
const IDENTITIES = /(group|member|instance|transactional|broker|controller)Id =|validateOnly/i;
/** APIs whose requests can be repeated without derailing a conversation. */
const QUESTIONS = /Describe|List|Find|Offset(Fetch|Commit|For)|^Heartbeat|^Fetch/;

export interface Destination {
  readonly node: number;
  readonly port: number;
}

export interface CallOptions {
  /** Range of the versions to choose from. */
  readonly from?: number;
  readonly upTo?: number;
  /** Whether to send only the valid request. */
  readonly isExact?: boolean;
  readonly patienceMs?: number;
}

/** The requests of one API. A successful response has no error code at any depth. */
export interface ApiCount {
  sent: number;
  mutated: number;
  successful: number;
}

export interface Topic {
  readonly name: string;
  readonly topicId: string;
  /** Leader of partition 0. */
  readonly leader: Destination;
}

class Link implements ConnectionHandler {
  readonly connection: Connection;
  readonly reader = new FrameReader(2 ** 30);
  state: "connecting" | "open" | "closed" = "connecting";
  response: Uint8Array | null = null;

  constructor(network: Network, { node, port }: Destination) {
    this.connection = network.connect(`10.0.0.${node}`, port, this);
  }

  onOpen(): void {
    this.state = "open";
  }

  onData(bytes: Uint8Array): void {
    this.reader.push(bytes);
    this.response ??= this.reader.next();
  }

  onDrain(): void {}

  onClose(): void {
    this.state = "closed";
  }
}

/** Sends the requests of conversations, each preceded by copies with edge values. */
export class Client {
  readonly target: InputTarget;
  readonly cluster: StoryCluster;
  readonly random: SeededRandom;
  /** One line for each request. */
  readonly history: string[] = [];
  /** Probability of one more mutated copy of a request. */
  mutationRate = 0;
  clientId: string | null = "client";
  /** Port on which brokers get the requests. */
  brokerPort: number = PORTS.broker;
  private readonly counts: Map<Api, ApiCount>;
  private readonly network: Network;
  private readonly links = new Map<number, Link>();

  constructor(target: InputTarget, random: SeededRandom, counts: Map<Api, ApiCount>) {
    this.target = target;
    this.cluster = target.cluster;
    this.random = random;
    this.counts = counts;
    this.network = this.cluster.createClient().ports.network;
  }

  get broker(): Destination {
    return { node: this.random.pick(this.cluster.ids), port: this.brokerPort };
  }

  get controller(): Destination {
    return { node: this.target.controllerId, port: PORTS.controller };
  }

  /** A destination for the APIs that both kinds of listener serve. */
  get admin(): Destination {
    return this.random.chance(0.5) ? this.broker : this.controller;
  }

  get groupCoordinator(): Destination {
    return this.topic("__consumer_offsets").leader;
  }

  get transactionCoordinator(): Destination {
    return this.topic("__transaction_state").leader;
  }

  topic(name: string = this.random.pick(["plain", "compacted", "tiered"])): Topic {
    const topic = this.target.image?.topics.byName.get(name);
    const node = this.cluster.ids.find((id) => id === topic?.partitions[0]?.leader) ?? 1;
    return { name, topicId: topic?.id ?? "AAAAAAAAAAAAAAAAAAAAAA", leader: { node, port: this.brokerPort } };
  }

  /** Returns a name for a whole conversation. It is sometimes an edge value, which then gets past the first request. */
  name(prefix: string, choices = 4): string {
    return this.random.chance(this.mutationRate / 6)
      ? this.random.pick(STRINGS)
      : `${prefix}${this.random.below(choices)}`;
  }

  /**
   * Sends `body` in a random version, after some copies in which one or two fields are replaced. A
   * copy that succeeds may take its place. Returns the last response, or null if there is none.
   */
  call<A extends Api>(to: Destination, api: A, body: RequestOf<A>, options: CallOptions = {}): ResponseOf<A> | null {
    const { random } = this;
    const { from = api.minVersion, upTo = api.maxVersion, patienceMs = PATIENCE_MS } = options;
    const version = random.chance(0.3) ? upTo : random.between(from, upTo);
    const count = this.counts.get(api) ?? { sent: 0, mutated: 0, successful: 0 };
    this.counts.set(api, count);
    const isQuestion = QUESTIONS.test(api.name);
    for (;;) {
      if (this.target.isExhausted) return null;
      const draft = Draft.of(api.request, version, body);
      const isMutated = options.isExact !== true && random.chance(this.mutationRate);
      let line = isMutated ? mutate(draft, random) : `${api.name} v${version}`;
      if (isMutated && random.chance(0.4)) line += `, ${mutate(draft, random)}`;
      const link = this.connect(to);
      const index = this.history.push(line) - 1;
      if (link.state !== "open") return null;
      const frame = this.exchange(link, this.header(api, version), draft.encode(), patienceMs);
      const response = frame === null ? null : decodeResponse(api, version, frame).body;
      const errorCode = response === null ? "no response" : firstError(response);
      this.history[index] += ` → ${errorCode}`;
      count.sent++;
      if (isMutated) count.mutated++;
      if (errorCode === 0) count.successful++;
      if (!isMutated || (errorCode === 0 && !IDENTITIES.test(line) && random.chance(isQuestion ? 0.05 : 0.5)))
        return response;
    }
  }

  header(api: Api, version: number): Uint8Array {
    const header = { requestApiKey: api.key, requestApiVersion: version, clientId: this.clientId };
    return Draft.of(RequestHeader, api.requestHeaderVersion(version), header).encode();
  }

  disconnect(): void {
    for (const { connection } of this.links.values()) connection.destroy();
    this.links.clear();
  }

  private connect(to: Destination): Link {
    const key = to.node * 65536 + to.port;
    const known = this.links.get(key);
    if (known?.state === "open") return known;
    const link = new Link(this.network, to);
    this.links.set(key, link);
    this.target.wait(PATIENCE_MS, () => link.state !== "connecting");
    return link;
  }

  private exchange(link: Link, header: Uint8Array, body: Uint8Array, patienceMs: number): Uint8Array | null {
    link.response = null;
    link.connection.send([
      new Uint8Array(
        new Output()
          .integer(4, header.length + body.length)
          .raw(header)
          .raw(body).bytes,
      ),
    ]);
    if (!this.target.wait(patienceMs, () => link.response !== null || link.state === "closed")) {
      link.state = "closed";
      if (this.random.chance(0.3)) link.connection.destroy();
    }
    return link.response;
  }
}

function firstError(value: object): number {
  for (const name in value) {
    const field = (value as Record<string, unknown>)[name];
    if (typeof field === "number" && field !== 0 && name.endsWith("rrorCode")) return field;
    const inner = typeof field !== "object" || field === null || field instanceof Uint8Array ? 0 : firstError(field);
    if (inner !== 0) return inner;
  }
  return 0;
}
