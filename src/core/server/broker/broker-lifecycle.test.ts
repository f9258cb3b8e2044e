import assert from "node:assert/strict";
import { test } from "node:test";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { CallHandler } from "../../client/peer-link.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { emptyImage, type MetadataImage } from "../../metadata/image.ts";
import type { Api } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { BrokerRegistrationRequest } from "../../protocol/messages/62-broker-registration.ts";
import type { BrokerHeartbeatRequest } from "../../protocol/messages/63-broker-heartbeat.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import { BrokerLifecycle, type LifecycleHost } from "./broker-lifecycle.ts";

const NUMBERS: Readonly<Record<string, number>> = {
  "broker.session.timeout.ms": 9000,
  "broker.heartbeat.interval.ms": 2000,
  "initial.broker.registration.timeout.ms": 60000,
};

/** A `BrokerLifecycle` under test. The test acts as the controller. */
class Bench {
  readonly ports = new TestPorts();
  readonly notifications: string[] = [];
  readonly calls: { name: string; body: unknown; handler: CallHandler }[] = [];
  image: MetadataImage = { ...emptyImage(), offset: 7 };
  readonly lifecycle: BrokerLifecycle;
  readonly channel: { brokerEpoch: number };

  constructor() {
    const bench = this;
    const config = { nodeId: 4, rack: "r1", number: (name: string) => NUMBERS[name] } as unknown as NodeConfig;
    this.channel = {
      brokerEpoch: -1,
      heartbeats: {
        call: (api: Api, body: unknown, handler: CallHandler) => this.calls.push({ name: api.name, body, handler }),
      },
    } as never;
    const host: LifecycleHost = {
      room: { report: () => null },
      clusterId: "4L6g3nShT-eMCtK--X86sw",
      isAside: false,
      get image() {
        return bench.image;
      },
      directories: () => [
        { path: "/a", id: "AAAAAAAAAAAAAAAAAAAAaa", online: true, error: null, syncFailed: false, cordoned: false },
        { path: "/b", id: "AAAAAAAAAAAAAAAAAAAAbb", online: false, error: null, syncFailed: false, cordoned: false },
      ],
      retention: { takeDefaults: () => null as never, fileDefaults: null, onResponse: () => {} },
      silentBrokers: () => [],
      replicaReports: () => [],
      advertisedListeners: () => [{ name: "PLAINTEXT", host: "h", port: 9092, securityProtocol: 0 }],
      previousBrokerEpoch: 33,
      onRegistered: (epoch: number) => this.notifications.push(`registered ${epoch}`),
      onCaughtUp: () => this.notifications.push("caught up"),
      onFenced: (isFenced: boolean) => this.notifications.push(isFenced ? "fenced" : "unfenced"),
      onReadyToStop: () => this.notifications.push("gone"),
      onUnsupportedFeature: (problem: string) => this.notifications.push(problem),
      onRegistrationTimeout: (reason: string) => this.notifications.push(`not registered: ${reason}`),
    };
    const channel = this.channel as unknown as ControllerChannel;
    this.lifecycle = new BrokerLifecycle(this.ports, config, channel, host, "AAAAAAAAAAAAAAAAAAAAcc");
  }

  /** The pending request to the controller. */
  get pendingCall(): { name: string; body: unknown } {
    assert.equal(this.calls.length, 1, "one call is in flight");
    return this.calls[0];
  }

  heartbeat(): BrokerHeartbeatRequest {
    assert.equal(this.pendingCall.name, "BrokerHeartbeat");
    return this.pendingCall.body as BrokerHeartbeatRequest;
  }

  respond(response: object): void {
    const call = this.calls.shift();
    call?.handler.onResponse({ errorCode: ErrorCode.NONE, ...response } as never, 4);
    this.ports.settle();
  }

  /** Brings the broker to the running state. */
  run(): void {
    this.lifecycle.start();
    this.respond({ brokerEpoch: 5 });
    this.respond({ isCaughtUp: true, isFenced: true });
    this.lifecycle.setReadyToUnfence();
    this.respond({ isCaughtUp: true, isFenced: false });
  }
}

test("a broker requests unfencing only after it has registered, caught up and loaded its logs", () => {
  const bench = new Bench();
  bench.lifecycle.start();
  assert.equal(bench.pendingCall.name, "BrokerRegistration");
  const registration = bench.pendingCall.body as BrokerRegistrationRequest;
  assert.equal(registration.previousBrokerEpoch, 33);
  assert.deepEqual(registration.logDirs, ["AAAAAAAAAAAAAAAAAAAAaa"]);
  bench.respond({ brokerEpoch: 5 });
  assert.equal(bench.channel.brokerEpoch, 5);
  const first = bench.heartbeat();
  assert.deepEqual(
    [first.brokerEpoch, first.wantFence, first.currentMetadataOffset, first.cordonedLogDirs, first.offlineLogDirs],
    [5, true, 7, null, ["AAAAAAAAAAAAAAAAAAAAbb"]],
  );
  bench.respond({ isCaughtUp: false, isFenced: true });
  bench.ports.advance(10);
  bench.image = { ...bench.image, offset: 9, features: { ...bench.image.features, metadataVersion: 30 } };
  bench.respond({ isCaughtUp: false, isFenced: true });
  bench.ports.advance(10);
  assert.equal(bench.heartbeat().currentMetadataOffset, 9);
  bench.respond({ isCaughtUp: true, isFenced: true });
  assert.deepEqual(bench.notifications, ["registered 5", "caught up"]);
  bench.lifecycle.setReadyToUnfence();
  assert.deepEqual([bench.heartbeat().wantFence, bench.heartbeat().cordonedLogDirs], [false, []]);
  bench.respond({ isCaughtUp: true, isFenced: false });
  assert.deepEqual(bench.notifications.slice(2), ["unfenced"]);
  assert.equal(bench.calls.length, 0);
  bench.ports.advance(2000);
  assert.equal(bench.heartbeat().wantFence, false);
});

test("a broker that is rejected for a feature level names that level, and stops", () => {
  const bench = new Bench();
  bench.image = { ...bench.image, features: { ...bench.image.features, finalized: new Map([["future.version", 3]]) } };
  bench.lifecycle.start();
  bench.respond({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
  assert.match(bench.notifications.join(), /^The feature future\.version has level 3/);
  assert.equal(bench.lifecycle.state, "gone");
});

test("a fenced broker keeps requesting unfencing", () => {
  const bench = new Bench();
  bench.run();
  bench.ports.advance(2000);
  bench.respond({ isCaughtUp: true, isFenced: true });
  assert.equal(bench.notifications.at(-1), "fenced");
  bench.ports.advance(10);
  assert.equal(bench.heartbeat().wantFence, false);
  bench.respond({ isCaughtUp: true, isFenced: false });
  assert.equal(bench.notifications.at(-1), "unfenced");
});

test("a rejected registration is retried until initial.broker.registration.timeout.ms has passed", () => {
  const bench = new Bench();
  bench.lifecycle.start();
  bench.respond({ errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION });
  bench.ports.advance(50);
  assert.equal(bench.pendingCall.name, "BrokerRegistration");
  bench.ports.advance(60000);
  bench.respond({ errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION });
  assert.deepEqual(bench.notifications, ["not registered: DUPLICATE_BROKER_REGISTRATION"]);
});

test("a broker with a stale epoch registers again and resumes its previous state", () => {
  const bench = new Bench();
  bench.run();
  bench.ports.advance(2000);
  bench.respond({ errorCode: ErrorCode.STALE_BROKER_EPOCH });
  bench.ports.advance(50);
  assert.equal((bench.pendingCall.body as BrokerRegistrationRequest).previousBrokerEpoch, 5);
  bench.respond({ brokerEpoch: 90 });
  assert.deepEqual([bench.heartbeat().brokerEpoch, bench.heartbeat().wantFence], [90, false]);
  bench.respond({ isCaughtUp: true, isFenced: false });
  assert.deepEqual(bench.notifications.slice(-3), ["fenced", "registered 90", "unfenced"]);
});

test("a broker shuts down once the controller has elected new leaders for its partitions", () => {
  const bench = new Bench();
  bench.run();
  bench.lifecycle.shutdown();
  assert.equal(bench.heartbeat().wantShutDown, true);
  bench.respond({ isCaughtUp: true, isFenced: false, shouldShutDown: false });
  bench.ports.advance(10);
  bench.respond({ isCaughtUp: true, isFenced: true, shouldShutDown: true });
  assert.equal(bench.notifications.at(-1), "gone");
  bench.ports.advance(60000);
  assert.equal(bench.calls.length, 0);
});

test("a broker that never registered shuts down immediately", () => {
  const bench = new Bench();
  bench.lifecycle.start();
  bench.lifecycle.shutdown();
  assert.deepEqual(bench.notifications, ["gone"]);
});
