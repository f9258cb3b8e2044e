import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConnectionHandler, Network, Timers, TimerTask } from "../../core/ports/index.ts";
import { FaultableNetwork } from "./faultable-network.ts";

test("a connection that is ended during a partition sends its data and then ends when the link is healed", () => {
  const calls: string[] = [];
  const socket = { send: (chunks: Uint8Array[]) => calls.push(`send ${chunks}`), end: () => calls.push("end") };
  const timers = { schedule: (_ms: number, task: TimerTask) => task.onTimer() } as unknown as Timers;
  const network = new FaultableNetwork({ connect: () => socket } as unknown as Network, timers);
  const connection = network.connect("localhost", 9092, {} as ConnectionHandler);
  network.setCuts([{ ports: [9092], out: true, in: false }]);
  connection.send([Uint8Array.of(7)]);
  connection.end();
  assert.equal(calls.length, 0);
  network.setCuts([]);
  assert.deepEqual(calls, ["send 7", "end"]);
});
