import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import type { Api } from "../../protocol/apis.ts";
import type { Input } from "../../protocol/schema.ts";
import { randomValue } from "../../protocol/testing/random-value.ts";
import { HANDLERS } from "../handlers/registry.ts";
import { FrontBench, type TestClient } from "./front.test.support.ts";

// These tests check that no request from a client or broker makes a handler throw or fail an
// assertion.

const REQUESTS_PER_VERSION = 12;

/** Names and ids that exist, so that requests are not rejected early as unknown. */
const KNOWN_NAMES = ["a", "b", "__consumer_offsets", "1", "", "retention.ms", "min.insync.replicas", "root", "user"];

class NameInserter {
  private readonly random: SeededRandom;
  private readonly ids: readonly string[];

  constructor(random: SeededRandom, ids: readonly string[]) {
    this.random = random;
    this.ids = ids;
  }

  /** Replaces some of the strings in a random value with names and ids that exist. */
  withKnownNames(value: unknown): unknown {
    const { random } = this;
    if (Array.isArray(value)) return value.map((element) => this.withKnownNames(element));
    if (value instanceof Uint8Array || value === null) return value;
    if (typeof value === "object") {
      return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, this.withKnownNames(field)]));
    }
    // Do not replace an empty string, because it may belong to a field that this version lacks.
    if (typeof value === "string" && value !== "" && random.chance(0.5)) {
      // A string of 22 characters may be an id.
      return value.length === 22 ? random.pick(this.ids) : random.pick(KNOWN_NAMES);
    }
    return value;
  }
}

function corrupted(random: SeededRandom, bytes: Uint8Array): Uint8Array {
  const copy = bytes.slice();
  // Keep the length and the API key, so that the request still reaches this API.
  for (let i = random.below(4); i >= 0; i--)
    if (copy.length > 12) copy[random.between(12, copy.length - 1)] = random.below(256);
  return copy;
}

function sendRandomRequests(bench: FrontBench, kind: "broker" | "controller", api: Api, random: SeededRandom): void {
  const ids = [bench.cluster.topic("a").id, bench.cluster.topic("b").id, "AAAAAAAAAAAAAAAAAAAAAA"];
  const visitor = new NameInserter(random, ids);
  let client: TestClient = bench.connect(kind);
  for (let version = api.minVersion; version <= api.maxVersion; version++) {
    for (let i = 0; i < REQUESTS_PER_VERSION; i++) {
      const value = randomValue(random, api.request, version);
      const body = random.chance(0.8) ? visitor.withKnownNames(value) : value;
      const bytes = client.encode(api, version, body as Input<Api["request"]>);
      client.sendRaw(i % 4 === 3 ? corrupted(random, bytes) : bytes);
      if (random.chance(0.2)) bench.testPorts.advance(random.below(2000));
      bench.forwardCalls();
      client.socket.sent.length = 0;
      if (client.isClosed || random.chance(0.2)) client = bench.connect(kind);
    }
  }
}

for (const kind of ["broker", "controller"] as const) {
  for (const api of new Set(HANDLERS.map((handler) => handler.api))) {
    test(`${api.name} on a ${kind}'s listener: no request crashes the handler`, () => {
      const bench = new FrontBench();
      if (bench.front.dispatcher.getHandler(kind, api.key) === null) return;
      bench.startReplicas();
      for (const id of [2, 3]) bench.cluster.join(id);
      bench.cluster.createTopicWithReplicas("a", [1, 2, 3], [2, 3, 1]);
      bench.cluster.createTopicWithReplicas("b", [1]);
      bench.cluster.createTopicWithReplicas("__consumer_offsets", [1]);
      bench.testPorts.settle();
      assert.ok(bench.replicas?.partition("b", 0)?.isLeader);
      sendRandomRequests(bench, kind, api, new SeededRandom(api.key + 1000));
      const failures = bench.testPorts.logger.lines.filter(({ level }) => level === "error");
      assert.deepEqual(failures, []);
      assert.equal(bench.front.metrics.handlerFailures, 0);
    });
  }
}
