import assert from "node:assert/strict";
import { test } from "node:test";
import { END_MARK, type EndMark, roundName, seal } from "../../src/backup/rounds/round.ts";
import { Service } from "../../src/backup/service.ts";
import { followBackup } from "../../src/backup/standby/follow.ts";
import { type PromoteOptions, promoteStandby } from "../../src/backup/standby/promote.ts";
import { type Site, Standby } from "../../src/backup/standby/standby.ts";
import { nodeConfigFrom } from "../../src/core/config/node-config-from.ts";
import { parseProperties } from "../../src/core/config/properties.ts";
import { STANDARD_AUTHORIZER } from "../../src/core/config/unsupported.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { formatNode, type InitialVoters } from "../../src/core/server/format.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { numbered, RoundsScene } from "./backup-rounds-scene.ts";
import { StandbyMachine } from "./standby-machine.ts";

const DYNAMIC = "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=host:9";

/** A combined node of a standby site, whose source has the brokers 1 to 3. */
class Node {
  readonly said: string[] = [];
  readonly service: Service;
  readonly machine: StandbyMachine;
  site: Site;

  private constructor(rounds: RoundsScene, machine: StandbyMachine, nodeId: number) {
    this.service = new Service(rounds.admin.runtime, (text) => this.said.push(text));
    this.machine = machine;
    this.site = { ...machine.site, layout: { ...machine.site.layout, nodeId, savedId: nodeId } };
  }

  static async of(rounds: RoundsScene, nodeId: number, properties = ""): Promise<Node> {
    return new Node(rounds, new StandbyMachine((await rounds.timeline()).rounds), nodeId).with(properties);
  }

  with(properties: string): this {
    const text = `node.id=${this.site.layout.nodeId}
      process.roles=broker,controller
      listeners=PLAINTEXT://host:1,CONTROLLER://host:9
      controller.listener.names=CONTROLLER
      controller.quorum.voters=1@host:9,2@host:10,3@host:11,4@host:12
      ${properties}`;
    const { parsed } = nodeConfigFrom({ properties: parseProperties(text), workingDirectory: "/" });
    this.site = { ...this.site, config: parsed ?? assert.fail(text) };
    return this;
  }

  async reach(round: number): Promise<this> {
    const standby = await Standby.open(this.site);
    await standby.advance(await this.site.rounds.read(await numbered(this.site.rounds.repository.store, round)));
    await standby.save();
    return this;
  }

  follow(): Promise<string> {
    return followBackup(this.site, this.service, () => undefined);
  }

  promote(options: Partial<PromoteOptions> = {}): Promise<EndMark> {
    return promoteStandby(this.site, this.service, { initialVoters: null, ...options });
  }
}

function voters(...ids: number[]): InitialVoters {
  const all = ids.map((id) => ({ id, host: "host", port: id, directoryId: `${id}`.padEnd(22, "A") }));
  return { listenerName: "CONTROLLER", voters: all };
}

async function stoppedBackup(): Promise<RoundsScene> {
  const rounds = await RoundsScene.start();
  await rounds.base();
  await rounds.round(true);
  return rounds;
}

async function withoutConditions(): Promise<RoundsScene> {
  const rounds = await RoundsScene.start();
  rounds.store.putNew = (name, bytes) => rounds.store.put(name, bytes).then(() => true);
  await rounds.base();
  return rounds;
}

test("a further controller gets the same metadata and no logs, and a misnumbered site is refused", async () => {
  const rounds = await stoppedBackup();
  const stranger = await Node.of(rounds, 7, "controller.quorum.voters=7@host:9,8@host:10");
  await assert.rejects(stranger.follow(), {
    message: /are 1, 2, 3, and its quorum has none/,
    advice: /--extra-broker/,
  });
  await assert.rejects(stranger.promote(), /its quorum has none/);
  assert.equal((await rounds.timeline()).head.mark, null);
  const [first, further] = [await Node.of(rounds, 1), await Node.of(rounds, 4)];
  for (const node of [first, further]) await (await node.reach(1)).promote();
  const { "/a": a, "/b": b } = first.machine.contents();
  assert.deepEqual(further.machine.contents(), { "/a": a, "/b": b });
  assert.match(further.said[0], /needs brokers 1, 2, 3, and controllers 1, 2, 3, 4\. Node 4 gets the metadata, but no/);
  stranger.site = { ...stranger.site, extraBroker: true };
  await stranger.promote();
  assert.match(stranger.said.join(), /was promoted with controllers 1, 2, 3, 4, but this node has controllers 7, 8/);
});

test("a broker without a standby is named before the backup ends, and is promoted from the place", async () => {
  const rounds = await stoppedBackup();
  await rounds.scene.create("invoices", undefined, [2]);
  await rounds.write("a=1 b=2", "invoices");
  await rounds.round(true);
  const alone = "controller.quorum.voters=1@host:9";
  const [first, late, twin] = [await Node.of(rounds, 1, alone), await Node.of(rounds, 2), await Node.of(rounds, 2)];
  await first.reach(1);
  let saidBefore = "";
  rounds.store.beforePut = () => void (saidBefore ||= first.said.join());
  await first.promote();
  assert.match(saidBefore, /does not name brokers 2, 3, .* partitions of invoices have no replica/);
  await assert.rejects(late.follow(), { advice: /^Run `holdfast backup promote` on this node/ });
  const { disk } = twin.site.ports;
  disk.makeDirectory("/b/invoices-0");
  await assert.rejects(twin.promote(), /\/b is not empty: it contains invoices-0/);
  await late.promote();
  assert.deepEqual((late.machine.contents()["invoices-0"] as { range: number[] }).range, [0, 2]);
  await assert.rejects(twin.promote(), { message: /so has another node 2/, advice: /^If the new cluster is running/ });
});

test("a repeated promotion succeeds, but a node that was only formatted does not pass for a promoted one", async () => {
  const rounds = await stoppedBackup();
  const [first, { site }] = [await (await Node.of(rounds, 1)).reach(1), await Node.of(rounds, 2)];
  const { restoredClusterId: clusterId } = await first.promote();
  assert.equal((await first.promote()).restoredClusterId, clusterId);
  const places = { nodeId: 2, directories: site.layout.logDirs, metadataDirectory: site.layout.metadataLogDir };
  formatNode({ ...places, clusterId, release: "1.0.0", timestamp: 0, ignoreFormatted: false }, site.ports);
  await assert.rejects(promoteStandby(site, first.service, { initialVoters: null }), /was formatted .* not promoted/);
});

test("a mark of an earlier release promotes its standbys, but no node that may have lost its disk", async () => {
  const rounds = await stoppedBackup();
  const [followed, empty] = [await (await Node.of(rounds, 1)).reach(1), await Node.of(rounds, 2)];
  const { clusterId, takenAt, generation } = await followed.site.rounds.read(await numbered(rounds.store, 2));
  const mark = {
    kind: "end",
    generation,
    number: 3,
    clusterId,
    takenAt,
    round: 2,
    roundGeneration: generation,
    restoredClusterId: "A".repeat(22),
  };
  rounds.store.objects.set(roundName(mark), seal(mark));
  // Only the first node has ever needed the right to write.
  rounds.store.beforePut = () => Promise.reject(new Failure("Access denied."));
  assert.equal((await followed.promote()).restoredClusterId, mark.restoredClusterId);
  assert.match(followed.said.join(), /does not record this promotion.*Access denied/);
  await assert.rejects(empty.promote(), /this node has not followed it/);
});

test("a node that would found a second quorum is refused while it can still be promoted otherwise", async () => {
  const rounds = await stoppedBackup();
  const [first, second] = [await Node.of(rounds, 1, DYNAMIC), await Node.of(rounds, 2, DYNAMIC)];
  for (const node of [first, second]) await node.reach(1);
  await first.promote({ initialVoters: voters(1) });
  await assert.rejects(second.promote({ initialVoters: voters(2) }), {
    message: /Node 1 was promoted with controller 1, but this node has controller 2/,
    advice: /--no-initial-controllers/,
  });
  const fixed = await (await Node.of(rounds, 3)).reach(1);
  await assert.rejects(fixed.promote(), { advice: /with no controller.quorum.voters/ });
  await second.promote();
  assert.deepEqual(second.machine.contents()["/a"], first.machine.contents()["/a"]);
});

test("a standby reports a new broker and new ACLs as they come, and is not promoted without an authorizer", async () => {
  const rounds = await RoundsScene.start(undefined, [1], {
    "authorizer.class.name": STANDARD_AUTHORIZER,
    "super.users": "User:ANONYMOUS",
    "allow.everyone.if.no.acl.found": "true",
  });
  rounds.scene.simulated.cluster.broker(3).kill();
  await rounds.scene.simulated.pass(20_000);
  await rounds.base();
  const node = await Node.of(rounds, 1);
  const following = node.follow();
  await rounds.do((admin) => admin.runtime.pause(2000));
  assert.match(node.said.join("\n"), /^The new cluster needs brokers 1, 2, [^\n]*$/);
  rounds.scene.simulated.cluster.broker(3).start();
  const resource = { resourceType: 2, resourceName: "salaries", resourcePatternType: 3 };
  const creations = [{ ...resource, principal: "User:payroll", host: "*", operation: 3, permissionType: 3 }];
  await rounds.do(async (admin) => (await admin.broker(1)).call(Apis.CreateAcls, { creations }));
  await rounds.scene.simulated.pass(20_000);
  await rounds.round(true);
  await rounds.do((admin) => admin.runtime.pause(2000));
  assert.match(
    node.said.join("\n"),
    /has gained broker 3\..*less protection .* 1 ACL, but this node has no authorizer/s,
  );
  await assert.rejects(node.promote(), { message: /no authorizer/, advice: /holdfast.allow.weaker.access=true/ });
  assert.equal((await rounds.timeline()).head.mark, null);
  node.service.stop();
  assert.equal(await rounds.do(() => following), "stopped");
  node.said.length = 0;
  await node.with("holdfast.allow.weaker.access=true").promote();
  assert.match(node.said.join(), /no authorizer/);
});

test("without conditional writes, a slow round does not undo a promotion", async () => {
  const rounds = await withoutConditions();
  const [first, second] = [await (await Node.of(rounds, 1)).reach(1), await (await Node.of(rounds, 2)).reach(1)];
  const marks: EndMark[] = [];
  rounds.store.beforePut = async () => {
    rounds.store.beforePut = () => undefined;
    marks.push(await first.promote({ force: true }));
  };
  await rounds.write("a=1");
  await rounds.round();
  await assert.rejects(rounds.round(true), {
    message: new RegExp(`promoted to the cluster ${marks[0].restoredClusterId}`),
  });
  await assert.rejects(rounds.resume(), /has ended/);
  assert.equal((await second.promote({ force: true })).round, 1);
  assert.deepEqual(second.machine.contents()["/a"], first.machine.contents()["/a"]);
});

test("without conditional writes, nodes that choose different moments at once get one cluster", async () => {
  const rounds = await withoutConditions();
  const { takenAt: at } = await rounds.round();
  await rounds.write("a=1");
  await rounds.round(true);
  const nodes = [await (await Node.of(rounds, 1)).reach(2), await (await Node.of(rounds, 2)).reach(3)];
  // Each node has chosen before the other writes.
  const waiting: (() => void)[] = [];
  rounds.store.beforePut = (name) =>
    new Promise((resolve) => {
      if (!name.startsWith("end/")) resolve();
      else if (waiting.push(resolve) >= 2) for (const release of waiting) release();
    });
  await Promise.all([nodes[0].promote({ at }), nodes[1].promote()]);
  assert.deepEqual(nodes[1].machine.contents()["/a"], nodes[0].machine.contents()["/a"]);
});

test("without conditional writes, a promotion that dies while it agrees stops the writer, and can be repeated", async () => {
  const rounds = await withoutConditions();
  const node = await (await Node.of(rounds, 1)).reach(1);
  rounds.store.beforePut = (name) => (name === END_MARK ? Promise.reject(new Failure("killed")) : undefined);
  await assert.rejects(node.promote({ force: true }), /killed/);
  rounds.store.beforePut = () => undefined;
  await assert.rejects(rounds.round(true), /`holdfast backup promote` has begun/);
  assert.equal((await node.promote({ force: true })).round, 1);
});
