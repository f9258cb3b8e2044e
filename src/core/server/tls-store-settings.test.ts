import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, emptyImage } from "../metadata/image.ts";
import type { TlsStores } from "../ports/index.ts";
import { FrontBench } from "./front/front.test.support.ts";
import { TlsStoreSettings } from "./tls-store-settings.ts";

const NAME = "listener.name.plaintext.ssl.truststore.location";

test("a node on a new disk applies only the current store, and then closes the connections from before", () => {
  const bench = new FrontBench();
  const { ports, front } = bench;
  const applied: (string | undefined)[] = [];
  const stores: TlsStores = {
    unusedReason: null,
    check: () => null,
    certificates: () => [],
    replace(overrides) {
      applied.push(overrides.get(NAME));
      return { reason: null, listeners: ["PLAINTEXT"] };
    },
  };
  const settings = new TlsStoreSettings(ports.logger, bench.config, stores, {
    readNewestImage: () => null,
    isComplete: ({ offset }) => offset >= 1,
    closeConnections: (names) => front.closeConnections(names),
  });
  let image = emptyImage();
  const setStore = (value: string): void => {
    const delta = new MetadataDelta(image);
    const resource = { resourceType: ConfigResource.broker, resourceName: String(bench.config.nodeId) };
    delta.replay({ kind: "ConfigRecord", version: 0, value: { ...resource, name: NAME, value } });
    image = delta.apply(image.offset + 1, 1);
    settings.onMetadata(delta, image);
  };
  const clients = [bench.connect(), bench.connect("controller")];
  setStore("replaced.pem");
  setStore("current.pem");
  clients.push(bench.connect());
  setStore("later.pem");
  assert.deepEqual(applied, ["current.pem", "later.pem"]);
  assert.deepEqual(
    clients.map(({ isClosed }) => isClosed),
    [true, false, false],
  );
});
