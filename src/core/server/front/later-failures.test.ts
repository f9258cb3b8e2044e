import assert from "node:assert/strict";
import { test } from "node:test";
import { AssertionError } from "../../base/assert.ts";
import { fatal } from "../../base/containment.ts";
import { SeededRandom } from "../../base/random.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import type { Input } from "../../protocol/schema.ts";
import { randomValue } from "../../protocol/testing/random-value.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { HANDLERS } from "../handlers/registry.ts";
import { asHandler, FrontBench, Keeper } from "./front.test.support.ts";
import type { Request } from "./request.ts";

// A request that always fails must not bring down one broker after another as its client retries.

/** Longer than the timeout of any request or session, in ms. */
const LONGEST_WAIT_MS = 70_000;

/**
 * Makes each deferred response throw. A response is deferred if it is sent after the request's
 * handler has returned.
 */
function failLater(bench: FrontBench, error: () => Error): { readonly count: number } {
  const failures = { count: 0 };
  const fail = (): void => {
    failures.count++;
    throw error();
  };
  bench.front.dispatcher.interceptor = {
    intercept(request, proceed): boolean {
      proceed(request);
      if (!request.isDone) Object.assign(request, { respond: fail });
      return true;
    },
  };
  return failures;
}

function completeBroker(): FrontBench {
  const bench = new FrontBench();
  bench.startReplicas();
  for (const id of [2, 3]) bench.cluster.join(id);
  bench.cluster.createTopicWithReplicas("a", [1, 2, 3], [2, 3, 1]);
  bench.cluster.createTopicWithReplicas("b", [1]);
  for (const internal of ["__consumer_offsets", "__transaction_state"])
    bench.cluster.createTopicWithReplicas(internal, [1]);
  bench.testPorts.settle();
  return bench;
}

for (const kind of ["broker", "controller"] as const) {
  for (const api of new Set(HANDLERS.map((handler) => handler.api))) {
    test(`an exception in a deferred response to ${api.name} on a ${kind}'s listener closes only the client's connection`, () => {
      const bench = completeBroker();
      if (bench.front.dispatcher.getHandler(kind, api.key) === null) return;
      const failures = failLater(bench, () => new TypeError("planted"));
      const random = new SeededRandom(api.key);
      for (let i = 0; i < 20; i++) {
        const client = bench.connect(kind);
        const failed = failures.count;
        client.send(api, api.maxVersion, randomValue(random, api.request, api.maxVersion) as Input<Api["request"]>);
        bench.testPorts.advance(100);
        for (const { handler } of bench.calls.splice(0)) handler.onNoResponse("timeout");
        if (!client.isClosed && client.nextFrame() === null) bench.testPorts.advance(LONGEST_WAIT_MS);
        if (failures.count > failed) assert.equal(client.isClosed, true);
      }
      bench.testPorts.advance(LONGEST_WAIT_MS);
      assert.equal(bench.front.metrics.handlerFailures, failures.count);
    });
  }
}

test("an exception while responding to an acks=all Produce request is logged with the API and the client", () => {
  const bench = completeBroker();
  const failures = failLater(bench, () => new TypeError("planted"));
  const [client, other] = [bench.connect(), bench.connect()];
  const topicData = [{ name: "b", partitionData: [{ index: 0, records: batchOf(["x"]) }] }];
  client.send(Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
  bench.testPorts.settle();
  assert.equal(failures.count, 1);
  assert.deepEqual([client.isClosed, other.isClosed], [true, false]);
  const { fields } = bench.testPorts.logger.lines.filter(({ level }) => level === "error")[0];
  assert.equal(fields.processing, "Produce request (version 9, from 10.0.0.9, client tester)");
  assert.match(String(fields.error), /planted/);
});

test("an interrupted change of shared state in a deferred response stops the node", () => {
  const bench = completeBroker();
  failLater(bench, () => fatal(new AssertionError("planted"), { job: "append" }));
  const topicData = [{ name: "b", partitionData: [{ index: 0, records: batchOf(["x"]) }] }];
  bench.connect().send(Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
  assert.throws(() => bench.testPorts.settle(), /planted/);
});

test("a response that cannot be encoded closes only its connection", () => {
  const keeper = new Keeper(Apis.ListGroups);
  const bench = new FrontBench({}, [asHandler(keeper)]);
  const client = bench.connect();
  client.send(Apis.ListGroups, 4, {});
  const [request] = keeper.requests as unknown as Request[];
  request.respond({ groups: [null] } as never);
  assert.equal(client.isClosed, true);
  assert.equal(bench.front.metrics.handlerFailures, 1);
});
