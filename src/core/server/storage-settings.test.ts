import assert from "node:assert/strict";
import { test } from "node:test";
import { type BrokerEvent, EventFeed } from "../base/events.ts";
import { brokerConfigOf } from "../config/testing/broker-config.ts";
import { Apis } from "../protocol/apis.ts";
import { buildBatch } from "../protocol/records/builder.ts";
import { DEFAULT_LOG_CONFIG } from "../storage/log-config.ts";
import { ascii } from "../storage/testing/batches.ts";
import { openManager, TEST_TOPIC_ID } from "../storage/testing/opened.ts";
import { FrontBench } from "./front/front.test.support.ts";
import { storageConfig } from "./node-storage.ts";
import { StorageSettings } from "./storage-settings.ts";

const BROKER = 4;
const SET = 0;
const DELETE = 1;

test("setting or deleting cleaner and producer expiry configs takes effect without a restart", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  const config = brokerConfigOf({ "log.cleaner.backoff.ms": "3600000" });
  const ports = bench.testPorts;
  const manager = openManager(ports, storageConfig(config, "cluster-1"));
  bench.cluster.loader.addPublisher(new StorageSettings(config, manager));
  const log = manager.create("t", TEST_TOPIC_ID, 0, {
    config: { ...DEFAULT_LOG_CONFIG, compact: true, delete: false },
  });
  for (let i = 0; i < 10; i++) {
    log.appendAsLeader(buildBatch({ timestamp: 1 }, [{ key: ascii("k"), value: ascii(`${i}`) }], ports), 0);
  }
  log.roll();
  ports.settle();
  log.setHighWatermark(log.appendEndOffset);
  ports.advance(60_000);
  assert.equal(manager.cleaner.cleanings, 0);

  const client = bench.connect("controller");
  const alter = (resourceName: string, values: Record<string, string | null>) => {
    const configs = Object.entries(values).map(([name, value]) => ({
      name,
      value,
      configOperation: value === null ? DELETE : SET,
    }));
    const resources = [{ resourceType: BROKER, resourceName, configs }];
    const { responses } = client.call(Apis.IncrementalAlterConfigs, 1, { resources, validateOnly: false });
    assert.deepEqual([responses[0].errorCode, responses[0].errorMessage], [0, null]);
  };
  const events = new EventFeed();
  const received: BrokerEvent[] = [];
  events.subscribe({ onEvent: (event) => void received.push(event) });
  manager.context.events = events;
  alter("", { "log.cleaner.backoff.ms": "1000", "producer.id.expiration.ms": "5000" });
  ports.advance(2000);
  assert.equal(manager.cleaner.cleanings, 1);
  const [{ detail = {}, ...event }] = received;
  assert.deepEqual(event, { kind: "compacted", topic: "t", partition: 0, offset: 10 });
  assert.ok(Number(detail.bytesAfter) < Number(detail.bytesBefore), JSON.stringify(detail));
  assert.equal(manager.context.config.producerIdExpirationMs, 5000);
  const configs = [{ name: "cordoned.log.dirs", value: "*", configOperation: SET }];
  const resources = [{ resourceType: BROKER, resourceName: "1", configs }];
  bench.connect().send(Apis.IncrementalAlterConfigs, 1, { resources });
  bench.forwardCalls();
  assert.equal(manager.directories()[0].cordoned, true);
  alter("", { "log.cleaner.backoff.ms": null, "producer.id.expiration.ms": null });
  assert.equal(manager.context.config.cleaner.backoffMs, 3600000);
  assert.equal(manager.context.config.producerIdExpirationMs, 86400000);
});
