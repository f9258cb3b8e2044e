import assert from "node:assert/strict";
import { SeededRandom } from "../../src/core/base/random.ts";
import { ZERO_UUID } from "../../src/core/base/uuid.ts";
import { nodeConfigOf } from "../../src/core/config/node-config-from.ts";
import type { Connection, ConnectionHandler, ListenHandler, Ports } from "../../src/core/ports/index.ts";
import { type Api, Apis, apiByKey } from "../../src/core/protocol/apis.ts";
import { decode, encode } from "../../src/core/protocol/codec.ts";
import { decodeRequestHeader, encodeResponse, FrameReader } from "../../src/core/protocol/frames.ts";
import type { MetadataRecord } from "../../src/core/protocol/metadata-records.ts";
import type { Input, Schema, Value } from "../../src/core/protocol/schema.ts";
import { decodeQuorumState } from "../../src/core/raft/election/election-state.ts";
import { openMetadataLog } from "../../src/core/raft/open-metadata-log.ts";
import type { CommittedRecords, RaftListener, RaftSnapshot } from "../../src/core/raft/raft-listener.ts";
import { RaftNode } from "../../src/core/raft/raft-node.ts";
import type { RaftRequest } from "../../src/core/raft/raft-request.ts";
import { encodeInitialVoters } from "../../src/core/server/bootstrap-file.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG } from "../../src/core/storage/log-config.ts";
import { LogManager } from "../../src/core/storage/log-manager.ts";
import { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { Machine } from "../../src/sim/kernel/machine.ts";
import type { SimProcess } from "../../src/sim/kernel/process.ts";
import { Simulation, type SimulationObserver, WorldEvent } from "../../src/sim/kernel/simulation.ts";
import { formatLine, LogRing } from "../../src/sim/log-ring.ts";
import { SimNetwork } from "../../src/sim/network/sim-network.ts";
import { createSimPorts } from "../../src/sim/ports.ts";

export const CLUSTER_ID = "c2ltdWxhdGVkLWNsdXN0ZA";
const PORT = 9093;
const DIRECTORY = "/data";
const QUORUM_STATE_PATH = `${DIRECTORY}/__cluster_metadata-0/quorum-state`;

export interface RaftWorldOptions {
  readonly voters: number;
  /** Number of observers in addition to the voters. */
  readonly observers?: number;
  readonly properties?: Readonly<Record<string, string>>;
  readonly verbose?: boolean;
  /**
   * Number of initial voters in a dynamic quorum (kraft.version 1). If absent, the quorum is
   * static.
   */
  readonly initialVoters?: number;
}

/** Names of metadata records, by the offset at which the node delivered them. */
type Delivered = Map<number, string>;

/**
 * A machine that runs one RaftNode. Requests arrive through a simulated socket, as in a real
 * server.
 */
export class RaftSimNode implements RaftListener {
  readonly id: number;
  readonly isVoter: boolean;
  readonly machine: Machine;
  readonly disk: SimDisk;
  process: SimProcess | null;
  raft: RaftNode | null;
  readonly world: RaftWorld;
  delivered: Delivered;
  /** Offset after the last delivered record. */
  next: number;
  /** Epoch in which the node is the leader; −1 if it is not the leader. */
  leading: number;
  failure: string | null;
  events: string[];
  /** Id of the node's log directory; empty until the directory is formatted. */
  directoryId: string;

  constructor(world: RaftWorld, id: number, isVoter: boolean, machine: Machine, disk: SimDisk) {
    this.world = world;
    this.id = id;
    this.isVoter = isVoter;
    this.machine = machine;
    this.disk = disk;
    this.process = null;
    this.raft = null;
    this.delivered = new Map();
    this.next = 0;
    this.leading = -1;
    this.failure = null;
    this.events = [];
    this.directoryId = "";
  }

  onCommit(batch: CommittedRecords): void {
    assert.ok(batch.baseOffset >= this.next, "batches are delivered once, in order");
    this.next = batch.lastOffset + 1;
    batch.records.forEach((record, i) => {
      this.deliver(batch.baseOffset + i, batch.epoch, record);
    });
  }

  private deliver(offset: number, epoch: number, record: MetadataRecord): void {
    const text = record.kind === "ConfigRecord" ? `${record.value.name}` : record.kind;
    this.delivered.set(offset, text);
    this.world.onDelivered(this, offset, epoch, text);
  }

  onLoadSnapshot(snapshot: RaftSnapshot): void {
    assert.ok(snapshot.offset >= this.next, "a snapshot does not go back");
    this.next = snapshot.offset;
    const texts = [...snapshot.records].map((record) => (record.kind === "ConfigRecord" ? record.value.name : ""));
    this.world.onSnapshot(this, snapshot.offset, texts);
  }

  onKraftVersion(level: number): void {
    this.events.push(`kraft.version ${level}`);
  }

  onLeading(epoch: number): void {
    this.leading = epoch;
    this.events.push(`leading ${epoch}`);
    this.world.onLeading(this, epoch);
  }

  onResigned(epoch: number): void {
    assert.equal(this.leading, epoch);
    this.leading = -1;
    this.events.push(`resigned ${epoch}`);
  }

  onLeaderChanged(leaderId: number | null, epoch: number): void {
    this.events.push(`leader ${leaderId} of ${epoch}`);
  }

  onContactRestored(): void {
    this.events.push("back in contact");
  }

  onRaftFailed(error: Error): void {
    this.failure = error.message;
    this.world.onFailed(this);
  }
}

/**
 * A simulation of controllers and observers, without brokers. The metadata records are configs
 * whose names are numbers.
 */
export class RaftWorld implements SimulationObserver {
  readonly simulation: Simulation;
  readonly network: SimNetwork;
  readonly nodes: RaftSimNode[];
  readonly ring: LogRing;
  readonly options: RaftWorldOptions;
  readonly random: SeededRandom;
  /** Leader of each epoch in which a leader was observed. */
  readonly leaders: Map<number, number>;
  /** Committed records by offset, as reported by the first node that delivered them. */
  readonly truth: Map<number, string>;
  /** Highest high watermark of any node so far. */
  highestWatermark: number;
  proposed: number;
  private readonly watermarks: Map<RaftSimNode, number>;
  private readonly votes: Map<string, string>;

  constructor(seed: number, options: RaftWorldOptions) {
    this.options = options;
    this.simulation = new Simulation(seed);
    this.network = new SimNetwork(this.simulation, {
      latencyMinUs: 50,
      latencySpreadUs: 400,
      splitOneOf: 20,
      spikeOneOf: 50,
      spikeUs: 20_000,
    });
    this.nodes = [];
    this.ring = new LogRing(this.simulation, 2000, options.verbose ?? false);
    this.random = new SeededRandom(seed * 7 + 1);
    this.leaders = new Map();
    this.truth = new Map();
    this.highestWatermark = 0;
    this.proposed = 0;
    this.watermarks = new Map();
    this.votes = new Map();
    this.simulation.observer = this;
    const count = options.voters + (options.observers ?? 0);
    for (let i = 0; i < count; i++) {
      const machine = new Machine(`node-${i + 1}`, `10.0.0.${i + 1}`, i, 1 + (i - 1) / 10_000, 0);
      this.network.addMachine(machine);
      const disk = new SimDisk(this.simulation, machine, {
        readUs: 50,
        writeUs: 60,
        // With some seeds, syncs are slow, so that a power loss can interrupt them.
        syncUs: seed % 4 === 3 ? 30_000 : 800,
        capacityBytes: Number.MAX_SAFE_INTEGER,
        failOneOf: 0,
        frozenUntilUs: 0,
      });
      const node = new RaftSimNode(this, i + 1, i < options.voters, machine, disk);
      this.nodes.push(node);
      this.format(node);
    }
    for (const node of this.nodes.slice(0, options.initialVoters ?? 0)) this.writeInitialVoters(node);
  }

  private format(node: RaftSimNode): void {
    const process = this.simulation.startProcess(node.machine, "format");
    const ports = this.portsOf(node, process);
    ports.disk.makeDirectory(DIRECTORY);
    const manager = openLogs(ports, node);
    node.directoryId = manager.directories()[0].id;
    manager.abandon();
    node.disk.root.sync();
    this.simulation.killProcess(process, false);
  }

  private writeInitialVoters(node: RaftSimNode): void {
    const voters = this.nodes.slice(0, this.options.initialVoters).map(({ id, machine, directoryId }) => {
      return { id, directoryId, host: machine.address, port: PORT };
    });
    const process = this.simulation.startProcess(node.machine, "format");
    const ports = this.portsOf(node, process);
    ports.disk.makeDirectory(`${DIRECTORY}/__cluster_metadata-0`);
    const path = `${DIRECTORY}/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint`;
    ports.disk.writeFileAtomicallySync(path, encodeInitialVoters(voters, "CONTROLLER", 0, ports));
    node.disk.root.sync();
    this.simulation.killProcess(process, false);
  }

  private portsOf(node: RaftSimNode, process: SimProcess): Ports {
    const logger = this.ring.loggerFor(node.machine.name);
    return createSimPorts(this.simulation, this.network, node.disk, process, this.random.fork(), logger);
  }

  start(node: RaftSimNode): void {
    assert.equal(node.process, null);
    if (!node.machine.powered) {
      node.machine.powered = true;
      this.network.onPoweredUp(node.machine);
    }
    const process = this.simulation.startProcess(node.machine, node.machine.name);
    node.process = process;
    node.delivered = new Map();
    node.next = 0;
    node.leading = -1;
    node.events = [];
    this.watermarks.delete(node);
    this.note(`start ${node.id}`);
    this.simulation.runAs(process, () => {
      const ports = this.portsOf(node, process);
      const manager = openLogs(ports, node);
      const { log, memory } = openMetadataLog(manager, DIRECTORY, {
        ...DEFAULT_LOG_CONFIG,
        retentionMs: -1,
        retentionBytes: -1,
        segmentBytes: 20_000,
      });
      const raft = new RaftNode(ports, { config: this.configOf(node), clusterId: CLUSTER_ID, memory }, log, node);
      node.raft = raft;
      raft.start();
      if (node.isVoter) ports.network.listen(node.machine.address, PORT, new RaftServer(node, raft));
    });
  }

  private configOf(node: RaftSimNode) {
    const { voters, initialVoters } = this.options;
    const controllers = this.nodes.slice(0, voters);
    const quorum: Record<string, string> =
      initialVoters !== undefined
        ? {
            "controller.quorum.bootstrap.servers": controllers
              .map((each) => `${each.machine.address}:${PORT}`)
              .join(","),
          }
        : {
            "controller.quorum.voters": controllers
              .map((each) => `${each.id}@${each.machine.address}:${PORT}`)
              .join(","),
          };
    const { address } = node.machine;
    return nodeConfigOf({
      "process.roles": node.isVoter ? "controller" : "broker",
      "node.id": String(node.id),
      ...quorum,
      listeners: node.isVoter ? `CONTROLLER://${address}:${PORT}` : `PLAINTEXT://${address}:9092`,
      "controller.listener.names": "CONTROLLER",
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
      "log.dirs": DIRECTORY,
      ...this.options.properties,
    });
  }

  stop(node: RaftSimNode, powerLost: boolean): void {
    if (node.process === null) return;
    this.note(`${powerLost ? "power loss of" : "kill"} ${node.id}`);
    this.simulation.killProcess(node.process, powerLost);
    node.process = null;
    node.raft = null;
    if (powerLost) {
      node.machine.powered = false;
      node.disk.losePower();
    }
  }

  /** Replaces the node's disk with an empty, newly formatted one. */
  wipe(node: RaftSimNode): void {
    assert.equal(node.process, null);
    node.disk.wipe();
    this.format(node);
  }

  later(delayMs: number, body: () => void): void {
    this.simulation.schedule(new WorldEvent(body), delayMs * 1000);
  }

  run(ms: number): void {
    this.simulation.runUntil(this.simulation.nowUs + ms * 1000);
  }

  /** Runs until `condition` is true. Returns the elapsed time, in ms. */
  runUntil(condition: () => boolean, limitMs: number): number {
    const start = this.simulation.nowUs;
    while (!condition()) {
      assert.ok(this.simulation.nowUs - start < limitMs * 1000, `the condition was not met within ${limitMs} ms`);
      assert.ok(this.simulation.step(), "no events are left");
    }
    return (this.simulation.nowUs - start) / 1000;
  }

  leader(): RaftSimNode | null {
    const leading = this.nodes.filter((node) => node.leading >= 0 && node.raft?.isLeader === true);
    leading.sort((a, b) => b.leading - a.leading);
    return leading[0] ?? null;
  }

  /**
   * Proposes records to the current leader. Returns their names, or null if the leader rejects
   * them.
   */
  propose(count = 1): string[] | null {
    const leader = this.leader();
    if (leader === null || leader.raft === null || leader.process === null) return null;
    const texts = Array.from({ length: count }, () => `r${++this.proposed}`);
    const { raft } = leader;
    let offset: number | null = null;
    this.simulation.runAs(leader.process, () => {
      offset = raft.propose(texts.map(configRecord), leader.leading);
    });
    return offset === null ? null : texts;
  }

  /**
   * Sends a request to a node, as another process would. Returns an object in which the response is
   * stored when it arrives.
   */
  send<A extends Api>(
    node: RaftSimNode,
    api: A,
    version: number,
    body: Input<A["request"]>,
  ): { response: Input<A["response"]> | null } {
    const pending: { response: Input<A["response"]> | null } = { response: null };
    const { raft, process } = node;
    assert.ok(raft !== null && process !== null);
    // Encoding and decoding the request sets omitted fields to their defaults.
    const decoded = decode(api.request, version, encode(api.request as Schema, version, body as never)) as Value<
      A["request"]
    >;
    const request: RaftRequest<A> = {
      api,
      version,
      body: decoded,
      connection: { listener: { name: "CONTROLLER" } },
      respond: (response) => {
        assert.equal(pending.response, null, "a request gets one response");
        encode(api.response as Schema, version, response as never);
        pending.response = response;
      },
    };
    this.simulation.runAs(process, () => raft.handle(request as unknown as RaftRequest));
    return pending;
  }

  note(text: string): void {
    this.ring.add("world", "note", text, null);
  }

  onDelivered(node: RaftSimNode, offset: number, _epoch: number, text: string): void {
    const known = this.truth.get(offset);
    if (known === undefined) this.truth.set(offset, text);
    else assert.equal(text, known, `node ${node.id} got a different record at ${offset}`);
  }

  onSnapshot(_node: RaftSimNode, _offset: number, _texts: readonly string[]): void {}

  onLeading(node: RaftSimNode, epoch: number): void {
    // A node that stalled after its election may learn of the result late. By then, other leaders
    // may have committed records that the node lacks.
    if (epoch < Math.max(...this.leaders.keys())) return;
    const end = Math.max(-1, ...this.truth.keys());
    assert.ok(node.next > end || end < 0, `the leader of ${epoch} has every committed record (${node.next} of ${end})`);
  }

  onFailed(node: RaftSimNode): void {
    throw new Error(`node ${node.id} failed: ${node.failure}`);
  }

  afterEvent(): void {
    for (const node of this.nodes) {
      const { raft } = node;
      if (raft === null || node.process === null) continue;
      if (raft.isLeader) {
        const known = this.leaders.get(raft.epoch);
        if (known === undefined) this.leaders.set(raft.epoch, node.id);
        else assert.equal(node.id, known, `two leaders of epoch ${raft.epoch}`);
      }
      const before = this.watermarks.get(node) ?? 0;
      assert.ok(raft.highWatermark >= before, "the high watermark never decreases");
      if (raft.highWatermark > before) {
        this.watermarks.set(node, raft.highWatermark);
        this.highestWatermark = Math.max(this.highestWatermark, raft.highWatermark);
      }
      assert.ok(raft.highWatermark <= raft.log.appendEndOffset);
      this.checkCountedOffsets(raft);
    }
  }

  /**
   * Asserts that a replica really has the records on disk whenever a leader counts its end offset
   * towards a majority.
   */
  private checkCountedOffsets(raft: RaftNode): void {
    const { state } = raft.quorum;
    if (state.name !== "leader") return;
    assert.ok(state.localEndOffset <= raft.log.flushedOffset, "a leader counts only what is on its own disk");
    for (const { id, directoryId, endOffset } of state.followers.values()) {
      const follower = this.nodes[id - 1];
      if (directoryId !== ZERO_UUID && directoryId !== follower.directoryId) continue;
      const other = follower.raft;
      if (other === null || follower.process === null) continue;
      const followed = other.quorum.state;
      if (followed.name !== "follower" || followed.epoch !== state.epoch || !followed.hasFetched) continue;
      assert.ok(
        endOffset <= other.log.flushedOffset,
        `the end offset that ${id} reported is on its disk: ${endOffset}`,
      );
    }
  }

  /**
   * Records a vote, and asserts that the voter grants only one per epoch. The server calls this
   * method for each vote that the node grants.
   */
  onVoteGranted(voterId: number, epoch: number, candidateId: number): void {
    const key = `${voterId}/${epoch}`;
    const known = this.votes.get(key);
    assert.ok(known === undefined || known === String(candidateId), `${voterId} voted twice in ${epoch}`);
    this.votes.set(key, String(candidateId));
  }

  onThrown(process: SimProcess, error: unknown): void {
    throw new Error(`${process.name}: ${error instanceof Error ? error.stack : String(error)}`);
  }

  transcript(lines = 60): string {
    return this.ring.all().slice(-lines).map(formatLine).join("\n");
  }

  quorumState(node: RaftSimNode) {
    const file = node.disk.find(QUORUM_STATE_PATH);
    if (file === null || file.isDirectory) return null;
    const process = this.simulation.startProcess(node.machine, "read");
    return decodeQuorumState(node.disk.portFor(process).readFile(QUORUM_STATE_PATH));
  }
}

function openLogs(ports: Ports, node: RaftSimNode): LogManager {
  const config = { ...DEFAULT_STORAGE_CONFIG, clusterId: CLUSTER_ID, nodeId: node.id };
  return LogManager.open(ports, config, [DIRECTORY], { onDirectoryFailed: () => {} });
}

export function configRecord(name: string): MetadataRecord {
  return {
    kind: "ConfigRecord",
    version: 0,
    value: { resourceType: 2, resourceName: "t", name, value: "x".repeat(20) },
  };
}

class RaftServer implements ListenHandler {
  private readonly node: RaftSimNode;
  private readonly raft: RaftNode;
  constructor(node: RaftSimNode, raft: RaftNode) {
    this.node = node;
    this.raft = raft;
  }
  onListening(): void {}
  onListenError(): void {
    assert.fail("the port is free");
  }
  onAccept(connection: Connection): ConnectionHandler {
    return new ServedConnection(connection, this.node, this.raft);
  }
}

/** A server-side connection that sends responses in request order, as a broker does. */
class ServedConnection implements ConnectionHandler {
  private readonly connection: Connection;
  private readonly node: RaftSimNode;
  private readonly raft: RaftNode;
  private readonly reader = new FrameReader(100_000_000);
  private readonly queue: { chunks: Uint8Array[] | null }[] = [];
  private isOpen = true;

  constructor(connection: Connection, node: RaftSimNode, raft: RaftNode) {
    this.connection = connection;
    this.node = node;
    this.raft = raft;
  }

  onOpen(): void {}
  onDrain(): void {}
  onClose(): void {
    this.isOpen = false;
  }

  onData(bytes: Uint8Array): void {
    this.reader.push(bytes);
    for (let frame = this.reader.next(); frame !== null; frame = this.reader.next()) this.onFrame(frame);
  }

  private onFrame(frame: Uint8Array): void {
    const header = decodeRequestHeader(frame);
    const api = apiByKey(header.apiKey) as Api;
    const pending: { chunks: Uint8Array[] | null } = { chunks: null };
    this.queue.push(pending);
    const respond = (response: unknown): void => {
      assert.equal(pending.chunks, null, "a request gets one response");
      pending.chunks = encodeResponse(api, header.apiVersion, header.correlationId, response as never);
      while (this.queue.length > 0 && this.queue[0].chunks !== null) {
        const [next] = this.queue.splice(0, 1);
        if (this.isOpen) this.connection.send(next.chunks as Uint8Array[]);
      }
    };
    if (api.key === Apis.ApiVersions.key) {
      const apiKeys = Object.values(Apis).map((each) => ({
        apiKey: each.key,
        minVersion: each.minVersion,
        maxVersion: each.maxVersion,
      }));
      const supportedFeatures = header.apiVersion >= 4 ? [{ name: "kraft.version", minVersion: 0, maxVersion: 1 }] : [];
      respond({ apiKeys, supportedFeatures });
      return;
    }
    const body = decode(api.request, header.apiVersion, frame, header.bodyAt) as never;
    const request: RaftRequest = {
      api,
      version: header.apiVersion,
      body,
      connection: { listener: { name: "CONTROLLER" } },
      respond: (response) => {
        if (api === Apis.Vote) this.checkVote(body, response as never);
        respond(response);
      },
    };
    this.raft.handle(request);
  }

  private checkVote(request: Value<typeof Apis.Vote.request>, response: Input<typeof Apis.Vote.response>): void {
    const partition = request.topics[0].partitions[0];
    if (partition.preVote || response.topics?.[0]?.partitions?.[0]?.voteGranted !== true) return;
    const { node } = this;
    const stored = node.world.quorumState(node);
    assert.ok(stored !== null && stored.epoch >= partition.replicaEpoch, "a vote is on disk before it is returned");
    if (stored.epoch === partition.replicaEpoch) assert.equal(stored.voted?.id, partition.replicaId);
    node.world.onVoteGranted(node.id, partition.replicaEpoch, partition.replicaId);
  }
}
