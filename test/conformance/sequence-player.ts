import { isDeepStrictEqual } from "node:util";
import { ConfigRules } from "../../src/core/config/config-rules.ts";
import { TestCluster } from "../../src/core/metadata/controller.test.support.ts";
import { type Api, type ApiName, Apis } from "../../src/core/protocol/apis.ts";
import { decode } from "../../src/core/protocol/codec.ts";
import { ConsumerProtocolAssignment } from "../../src/core/protocol/consumer-protocol/assignment.ts";
import { ConsumerProtocolSubscription } from "../../src/core/protocol/consumer-protocol/subscription.ts";
import { encodePrefixed } from "../../src/core/protocol/coordinator-record.ts";
import { decodeResponse, encodeRequest } from "../../src/core/protocol/frames.ts";
import { ProtocolError } from "../../src/core/protocol/protocol-error.ts";
import type { Schema } from "../../src/core/protocol/schema.ts";
import { authorizerWith } from "../../src/core/security/authorizer.test.support.ts";
import { FrontBench, type TestClient } from "../../src/core/server/front/front.test.support.ts";
import { HANDLERS } from "../../src/core/server/handlers/registry.ts";
import { fromKafkaJson, toKafkaJson } from "./kafka-json.ts";

type Json = Record<string, unknown>;

/** A request to Apache Kafka and its response, as recorded in group-sequences/. */
export interface Step {
  /** Client id, which also identifies the connection. */
  readonly client: string;
  readonly request?: { readonly api: ApiName; readonly version: number; readonly body: Json };
  /** Apache Kafka's response, with its arrays sorted; absent if there was no response. */
  readonly response?: { readonly body: Json };
  /** Expected response if Apache Kafka's recorded response is the result of a bug. */
  readonly fixed?: { readonly body: Json };
  /** Time to wait before the request, in ms. */
  readonly delayMs?: number;
  /** Whether the next request is sent before this step's response arrives. */
  readonly pending?: boolean;
  readonly disconnect?: boolean;
}

/** A difference between a response and the recorded one. */
export interface Difference {
  /** Step number, starting at 1. */
  readonly step: number;
  readonly request: unknown;
  readonly expected: unknown;
  readonly received: unknown;
}

/**
 * Fields that contain an encoded consumer protocol message. In the recorded sequences, these fields
 * contain the decoded message.
 */
const EMBEDDED: Readonly<Record<string, Schema>> = {
  metadata: ConsumerProtocolSubscription,
  memberMetadata: ConsumerProtocolSubscription,
  assignment: ConsumerProtocolAssignment,
  memberAssignment: ConsumerProtocolAssignment,
};

/**
 * Fields to ignore, because they depend on the broker's configs and address or contain
 * human-readable messages.
 */
const IGNORED = ["throttleTimeMs", "configs", "clientHost", "errorMessage"];

/** Value of the `$run` placeholder, which is the suffix of recorded names. */
const RUN = "abc123";

/**
 * Replays a recorded sequence against a broker that runs in simulated time. Names in the sequence
 * are placeholders, such as `$group`. `$topic1Id` is the id of the topic `$topic1`, and
 * `$member1Id` is the member id that the broker assigned to the client `member1`.
 */
export class SequencePlayer extends FrontBench {
  private readonly clients = new Map<string, TestClient>();
  /** Value of each placeholder. */
  private readonly values = new Map([["$run", RUN]]);

  constructor(properties: Readonly<Record<string, string>>) {
    super(properties, HANDLERS, true, (config) => {
      return new TestCluster({ options: { configs: new ConfigRules(config), defaultReplicationFactor: () => 1 } });
    });
    this.authorizer = authorizerWith([], { allowEveryoneIfNoAclFound: true });
    this.cluster.loader.addPublisher(this.authorizer);
    this.startReplicas();
    this.cluster.createTopicWithReplicas("__consumer_offsets", [1]);
    // The controller and the broker use the same random seed. Discard one random number, because
    // topics and members would otherwise get the same ids.
    this.testPorts.random.below(2);
    this.testPorts.settle();
  }

  play(steps: readonly Step[]): Difference[] {
    const differences: Difference[] = [];
    const waiting: { readonly step: Step; readonly number: number }[] = [];
    steps.forEach((step, i) => {
      this.passTime(step.delayMs ?? 0);
      if (step.request === undefined) {
        this.clients.get(step.client)?.close();
        this.clients.delete(step.client);
        return;
      }
      this.send(step.client, step.request);
      waiting.push({ step, number: i + 1 });
      if (step.pending) return;
      for (const each of waiting.splice(0)) {
        const { client, request, response, fixed } = each.step;
        if (request === undefined) continue;
        const received = this.receive(client, request);
        const expected = (fixed ?? response)?.body;
        if (isContained(comparable(expected), received)) continue;
        differences.push({ step: each.number, request, expected, received });
      }
    });
    return differences;
  }

  /** Advances the clock. Meanwhile, the simulated controller responds to the broker. */
  private passTime(ms: number): void {
    this.testPorts.advance(ms);
    this.forwardCalls();
  }

  private send(name: string, { api: apiName, version, body }: NonNullable<Step["request"]>): void {
    const api: Api = Apis[apiName];
    let client = this.clients.get(name);
    if (client === undefined) this.clients.set(name, (client = this.connect()));
    const filled = JSON.parse(JSON.stringify(body).replace(/\$[a-z]\w*/gi, (name) => this.nameFor(name)));
    const value = fromKafkaJson(api.request.fields, withEmbedded(filled, encodeEmbedded) as Json);
    for (const chunk of encodeRequest(api, version, 0, name, value)) client.sendRaw(chunk);
    this.testPorts.settle();
    this.forwardCalls();
  }

  private receive(name: string, { api: apiName, version }: NonNullable<Step["request"]>): unknown {
    const api: Api = Apis[apiName];
    const client = this.clients.get(name);
    let frame = client?.nextFrame() ?? null;
    // The response to JoinGroup only arrives after the group's rebalance.
    for (let ms = 0; frame === null && ms < 70_000; ms += 10) {
      this.passTime(10);
      frame = client?.nextFrame() ?? null;
    }
    if (frame === null) return "no response";
    const { body } = decodeResponse(api, version, frame);
    const json = withEmbedded(JSON.parse(toKafkaJson(api.response.fields, version, body as Json)), decodeEmbedded);
    this.recordIds(name, json as Json);
    let text = JSON.stringify(json);
    const longestFirst = [...this.values].sort(([, a], [, b]) => b.length - a.length);
    for (const [placeholder, value] of longestFirst) text = text.replaceAll(value, placeholder);
    return comparable(JSON.parse(text));
  }

  private nameFor(placeholder: string): string {
    const value = this.values.get(placeholder) ?? `${placeholder.slice(1)}-${RUN}`;
    this.values.set(placeholder, value);
    return value;
  }

  private recordIds(client: string, { topics, memberId }: Json): void {
    const placeholders = new Map(Array.from(this.values, ([placeholder, value]) => [value, placeholder]));
    for (const { name, topicId } of Array.isArray(topics) ? topics : []) {
      const placeholder = placeholders.get(name);
      if (placeholder !== undefined && !/^A*$/.test(topicId ?? "")) this.values.set(`${placeholder}Id`, topicId);
    }
    if (typeof memberId === "string" && memberId !== "" && !placeholders.has(memberId)) {
      this.values.set(`$${client}Id`, memberId);
    }
  }
}

/**
 * Removes the ignored fields, and sorts arrays by their JSON, because Kafka does not specify their
 * order.
 */
function comparable(value: unknown): unknown {
  if (Array.isArray(value)) {
    const texts = value.map((element) => JSON.stringify(comparable(element)));
    return texts.sort((a, b) => a.localeCompare(b, "en", { numeric: true })).map((text) => JSON.parse(text));
  }
  if (value === null || typeof value !== "object") return value;
  // Apache Kafka lists the topics in a status in the order of their hashes.
  if ("statusDetail" in value) return { ...value, statusDetail: String(value.statusDetail).split(/,? /).sort() };
  const kept = Object.entries(value).filter(([key]) => !IGNORED.includes(key));
  return Object.fromEntries(kept.map(([key, element]) => [key, comparable(element)]));
}

/**
 * Returns whether `received` contains all fields of `expected`. Unset tagged fields are missing
 * from the recording.
 */
function isContained(expected: unknown, received: unknown): boolean {
  if (expected === null || typeof expected !== "object") return isDeepStrictEqual(expected, received);
  if (received === null || typeof received !== "object") return false;
  if (Array.isArray(expected) && expected.length !== (received as unknown[]).length) return false;
  return Object.entries(expected).every(([key, value]) => isContained(value, (received as Json)[key]));
}

function withEmbedded(value: unknown, convert: (schema: Schema, value: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map((element) => withEmbedded(element, convert));
  if (value === null || typeof value !== "object") return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, element]) => [
      key,
      key in EMBEDDED ? convert(EMBEDDED[key], element) : withEmbedded(element, convert),
    ]),
  );
}

function encodeEmbedded(schema: Schema, value: unknown): unknown {
  if (value === null || typeof value !== "object") return value;
  const { version, ...fields } = value as Json & { version: number };
  const bytes = encodePrefixed(version, schema, version, fromKafkaJson(schema.fields, fields));
  return Buffer.from(bytes).toString("base64");
}

/** Decodes an embedded message. Bytes that belong to another protocol are returned unchanged. */
function decodeEmbedded(schema: Schema, value: unknown): unknown {
  if (typeof value !== "string" || value === "") return withEmbedded(value, decodeEmbedded);
  const bytes = Buffer.from(value, "base64");
  const version = bytes.readInt16BE();
  if (version < 0 || version > 3) return value;
  try {
    const fields = decode(schema, version, bytes, 2) as Json;
    return { version, ...JSON.parse(toKafkaJson(schema.fields, version, fields)) };
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return value;
  }
}
