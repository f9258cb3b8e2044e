"use strict";
const { useHoldfast, useNamespace } = require("holdfast/jest");
const startService = require("./service.cjs");

describe("hooks after the fixture", () => {
  const shop = useNamespace("shop");
  let stop;
  beforeAll(async () => {
    stop = await startService(process.env.KAFKA_BROKERS, await shop().createTopic("orders"));
  });
  afterAll(() => stop());
  test("have the namespace", () => shop().produce("orders", ["tea"]));
});

let stop;
beforeAll(async () => {
  stop = await startService(cluster().bootstrapServers, "orders");
});
// biome-ignore lint/correctness/useHookAtTopLevel: this is not one of React's hooks
const cluster = useHoldfast({ brokers: 1, topics: ["orders"] });
afterAll(() => stop());
test("hooks around the fixture have the cluster", () => cluster().produce("orders", ["tea"]));
