import { holdfast, namespace } from "holdfast/vitest";
import { afterEach, aroundEach, test as base, beforeEach, describe, onTestFinished } from "vitest";
import startService from "./service.cjs";

const options = { brokers: 1, topics: ["orders"] };
const test = base.extend({
  shop: namespace("shop"),
  cluster: holdfast(options),
  shared: [holdfast(options), { scope: "file" }],
});
const inNamespace = async (shop) => startService(process.env.KAFKA_BROKERS, await shop.createTopic("orders"));

test("onTestFinished has the namespace and the cluster", async ({ shop, cluster }) => {
  onTestFinished(await inNamespace(shop));
  onTestFinished(await startService(cluster.bootstrapServers, "orders"));
});

describe("hooks that run before the fixture is used", () => {
  const stops = [];
  beforeEach(() => onTestFinished(() => stops.pop()()));
  afterEach(() => stops.pop()());
  test("have the cluster", async ({ cluster }) => {
    stops.push(
      await startService(cluster.bootstrapServers, "orders"),
      await startService(cluster.bootstrapServers, "a"),
    );
  });
});

describe("aroundEach", () => {
  aroundEach(async (run, { shop }) => {
    const stop = await inNamespace(shop);
    await run();
    await stop();
  });
  test("has the namespace", ({ shop }) => shop.produce("orders", ["tea"]));
});

describe("afterAll", () => {
  let stop;
  test.afterAll(() => stop());
  test("has the file's cluster", async ({ shared }) => {
    stop = await startService(shared.bootstrapServers, "orders");
  });
});
