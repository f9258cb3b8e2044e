import assert from "node:assert/strict";
import { test } from "node:test";
import type { RunningCluster } from "../cluster/running-cluster.ts";
import type { BrokerEvent } from "../core/base/events.ts";
import { EventLog } from "./events.ts";

test("a reader gets the next event even after the log has dropped its oldest events", async () => {
  let publish = (_broker: number, _event: BrokerEvent): void => {};
  const subscribe = (listener: typeof publish) => {
    publish = listener;
    return () => {};
  };
  const log = new EventLog({ subscribe, engine: { name: "holdfast" } } as unknown as RunningCluster);
  await log.subscribe();
  for (let count = 0; count < 25_000; count++) publish(1, { kind: "group" });
  assert.equal(log.after(24_000)?.seq, 24_001);
  assert.equal(log.after(25_000), null);
  assert.ok((log.after(0)?.seq ?? 0) > 1, "a reader that fell behind continues at the oldest event that is left");
});
