import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { encodeRequest } from "../../src/core/protocol/frames.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { block } from "../../src/runtime/time/block.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";

test("records with acks=0 are stored if their producer sends them and disconnects during a stall", async () => {
  await using cluster = await Holdfast.start({ topics: [{ name: "orders", partitions: 1 }] });
  const records = buildBatch({ timestamp: Date.now() }, [{ key: null, value: Buffer.from("one") }], SIM_CODECS);
  const body = { acks: 0, timeoutMs: 5000, topicData: [{ name: "orders", partitionData: [{ index: 0, records }] }] };
  const request = Buffer.concat(encodeRequest(Apis.Produce, 9, 1, "test", body));
  // Only the leader takes the record.
  const sockets = cluster.bootstrapServers.split(",").map((address) => {
    const [host, port] = address.split(":");
    return connect(Number(port), host).resume();
  });
  await Promise.all(sockets.map((socket) => once(socket, "connect")));
  for (const socket of sockets) socket.end(request);
  await new Promise(process.nextTick);
  block(1500);
  const { value } = await cluster.waitFor("record", { topic: "orders" });
  assert.deepEqual([...(value ?? [])], [...Buffer.from("one")]);
});
