import { after, before, describe, test } from "node:test";
import { Holdfast } from "holdfast";
import startService from "./service.cjs";

// node:test needs no fixture. These are the two orders that the guide describes.

const options = { brokers: 1, topics: ["orders"] };

describe("a cluster whose `after` hook is defined last", () => {
  let cluster, stop;
  before(async () => {
    cluster = await Holdfast.start(options);
  });
  before(async () => {
    stop = await startService(cluster.bootstrapServers, "orders");
  });
  after(() => stop());
  after(() => cluster.stop());
  test("outlasts the other hooks", async (t) => t.after(await startService(cluster.bootstrapServers, "other")));
});

test("a cluster that is declared first with `await using` outlasts its clients", async () => {
  await using cluster = await Holdfast.start(options);
  await using clients = new AsyncDisposableStack();
  clients.defer(await startService(cluster.bootstrapServers, "orders"));
});
