import assert from "node:assert/strict";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { afterEach, test } from "node:test";
import { Apis } from "../core/protocol/apis.ts";
import { decodeRequestHeader, encodeResponse, FrameReader } from "../core/protocol/frames.ts";
import { Admin } from "./admin.ts";
import { BrokerLink } from "./client/broker-link.ts";
import { THIS_PROCESS } from "./client/this-process.ts";

/**
 * A simulated broker that only responds to ApiVersions and Metadata. Its Metadata response contains
 * the data in `view`: the active brokers, the leader and the leader epoch.
 */
interface FakeBroker {
  readonly id: number;
  port: number;
  view: { readonly serving: readonly number[]; readonly leader: number; readonly epoch: number } | null;
  /** Number of connections that clients opened. */
  opened: number;
  /** Number of connections that clients closed. */
  closed: number;
  /** Delay between the bytes of the broker's Metadata responses, in ms. */
  pauseMs: number;
  /** Number of responses after which the broker falls silent. */
  responsesLeft: number;
}

const servers: Server[] = [];
const sockets = new Set<Socket>();
afterEach(() => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers.splice(0)) server.close();
});

/**
 * Starts simulated brokers. A broker with a null view accepts connections but never responds, like
 * a paused broker.
 */
async function startBrokers(...views: FakeBroker["view"][]): Promise<{ fakes: FakeBroker[]; addresses: string }> {
  const fakes: FakeBroker[] = views.map((each, index) => ({
    id: index + 1,
    port: 0,
    view: each,
    opened: 0,
    closed: 0,
    pauseMs: 0,
    responsesLeft: Number.POSITIVE_INFINITY,
  }));
  for (const fake of fakes) {
    const server = createServer((socket) => serve(socket, fake, fakes));
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    fake.port = (server.address() as AddressInfo).port;
  }
  return { fakes, addresses: fakes.map(({ port }) => `127.0.0.1:${port}`).join(",") };
}

function serve(socket: Socket, fake: FakeBroker, all: readonly FakeBroker[]): void {
  sockets.add(socket);
  fake.opened++;
  socket.on("error", () => undefined);
  socket.once("close", () => fake.closed++);
  const reader = new FrameReader(1_000_000);
  socket.on("data", (bytes: Buffer) => {
    reader.push(bytes);
    for (let frame = reader.next(); frame !== null; frame = reader.next()) {
      if (fake.view === null || fake.responsesLeft-- <= 0) continue;
      const { apiKey, apiVersion, correlationId } = decodeRequestHeader(frame);
      const { serving, leader: leaderId, epoch: leaderEpoch } = fake.view;
      const apiKeys = [{ apiKey: Apis.Metadata.key, minVersion: 0, maxVersion: 12 }];
      const partitions = [{ partitionIndex: 0, leaderId, leaderEpoch, replicaNodes: [1, 2, 3], isrNodes: [leaderId] }];
      const chunks =
        apiKey === Apis.ApiVersions.key
          ? encodeResponse(Apis.ApiVersions, apiVersion, correlationId, { apiKeys })
          : encodeResponse(Apis.Metadata, apiVersion, correlationId, {
              brokers: all
                .filter(({ id }) => serving.includes(id))
                .map(({ id, port }) => ({ nodeId: id, host: "127.0.0.1", port })),
              controllerId: leaderId,
              topics: [{ name: "orders", partitions }],
            });
      if (apiKey === Apis.ApiVersions.key || fake.pauseMs === 0) for (const chunk of chunks) socket.write(chunk);
      else void writeByteByByte(socket, chunks, fake.pauseMs);
    }
  });
}

async function writeByteByByte(socket: Socket, chunks: readonly Uint8Array[], pauseMs: number): Promise<void> {
  for (const byte of Buffer.concat(chunks)) {
    socket.write(Uint8Array.of(byte));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

const NEW_VIEW = { serving: [2, 3], leader: 2, epoch: 5 };
const OLD_VIEW = { serving: [1, 2, 3], leader: 1, epoch: 4 };

test("without a quorum, changes go to the controller in the metadata, because ZooKeeper's brokers do not forward them", async () => {
  const view = { serving: [1, 2, 3], leader: 3, epoch: 1 };
  const { fakes } = await startBrokers(view, view, view);
  const admin = await Admin.connect(`127.0.0.1:${fakes[0].port}`);
  assert.equal((await admin.anyWithController()).address.port, fakes[2].port);
  admin.close();
});

test("the admin client ignores outdated metadata from an isolated broker", async () => {
  const { addresses, fakes } = await startBrokers(OLD_VIEW, NEW_VIEW, NEW_VIEW);
  const admin = await Admin.connect(addresses);
  const { topics } = await admin.metadata(["orders"]);
  const [{ leaderId, leaderEpoch }] = topics[0].partitions;
  assert.deepEqual([leaderId, leaderEpoch], [NEW_VIEW.leader, NEW_VIEW.epoch]);
  assert.notEqual((await admin.any()).address.port, fakes[0].port);
  admin.close();
});

test("the admin client keeps using the same broker while all brokers agree", async () => {
  const { addresses, fakes } = await startBrokers(OLD_VIEW, OLD_VIEW, OLD_VIEW);
  const admin = await Admin.connect(addresses);
  for (let i = 0; i < 20; i++) assert.equal((await admin.any()).address.port, fakes[0].port);
  admin.close();
});

test("a broker that accepts connections but does not respond delays requests only briefly", async () => {
  const { addresses, fakes } = await startBrokers(null, OLD_VIEW, OLD_VIEW);
  const admin = await Admin.connect(addresses);
  await admin.metadata(["orders"]);
  // A client that had given up would have closed the connection.
  assert.equal(fakes[0].closed, 0);
  admin.close();
});

test("the error lists each broker's failure if no broker responds", async () => {
  const { addresses } = await startBrokers(OLD_VIEW);
  for (const server of servers.splice(0)) await new Promise((resolve) => server.close(resolve));
  await assert.rejects(
    Admin.connect(addresses),
    /No broker is responding\. Broker 127\.0\.0\.1:\d+: connect ECONNREFUSED/,
  );
});

test("a client that knows that the cluster is running retries when no broker responds", async () => {
  const { fakes, addresses } = await startBrokers({ serving: [1], leader: 1, epoch: 0 });
  servers[0].once("connection", (socket) => socket.destroy());
  const admin = await Admin.connect(addresses, undefined, undefined, undefined, () => true);
  admin.close();
  assert.equal(fakes[0].opened, 2);
});

test("the timeout is extended while a response is still arriving", async () => {
  const { fakes } = await startBrokers(OLD_VIEW);
  fakes[0].pauseMs = 20;
  const link = await BrokerLink.open({ host: "127.0.0.1", port: fakes[0].port });
  const { topics } = await link.call(Apis.Metadata, { topics: [{ name: "orders" }] }, 1_000);
  assert.equal(topics[0].name, "orders");
  link.close();
});

test("the timeout is extended while earlier requests are being answered, and no longer", async () => {
  const { fakes } = await startBrokers(OLD_VIEW);
  let nowMs = 0;
  let expire = () => {};
  const later = (_ms: number, body: () => void) => {
    expire = body;
    return { cancel: () => {} };
  };
  const runtime = { ...THIS_PROCESS, later, wallMs: () => nowMs };
  const link = await BrokerLink.open({ host: "127.0.0.1", port: fakes[0].port }, 5_000, "test", runtime);
  fakes[0].responsesLeft = 1;
  const [first, second] = [1, 2].map(() => link.call(Apis.Metadata, { topics: [] }, 4_000));
  nowMs = 4_000;
  await first;
  expire();
  assert.ok(link.isOpen);
  nowMs = 5_000;
  expire();
  await assert.rejects(second, /no response to Metadata within 4000 ms/);
  assert.ok(!link.isOpen);
});

test("a closed client opens no connections, even for pending requests", async () => {
  const { addresses, fakes } = await startBrokers(NEW_VIEW, NEW_VIEW, NEW_VIEW);
  const admin = await Admin.connect(addresses);
  const late = admin.metadata(["orders"]);
  admin.close();
  await assert.rejects(late);
  await assert.rejects(admin.metadata(["orders"]), /closed/);
  await assert.rejects(admin.broker(2), /closed/);
  // The server reports connections in order, so an unwanted earlier connection would be counted by
  // now.
  const last = await BrokerLink.open({ host: "127.0.0.1", port: fakes[0].port });
  assert.equal(fakes[0].opened, 2, "only the first connection and this one");
  last.close();
});
