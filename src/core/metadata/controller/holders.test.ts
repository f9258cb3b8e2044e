// Which replicas the metadata lists as holders, and which of them an election waits for.
import assert from "node:assert/strict";
import { test } from "node:test";
import { DIRECTORY_LOST } from "../../base/uuid.ts";
import { TestCluster, testUuid } from "../controller.test.support.ts";
import { ELR_VERSION } from "../feature-levels.ts";
import { type BrokerRegistration, type PartitionImage, RECOVERED, RECOVERING } from "../image.ts";
import { isUncleanElection, mergePartitionChange } from "../partition.ts";
import { BrokerSessions } from "./broker-sessions.ts";
import { reportedLeader } from "./evidence-election.ts";
import { changePartition, forgetHolders, leavesTooFewCopies, type PartitionTargets } from "./partition-change.ts";
import { ControllerState } from "./state.ts";

const TOPIC_ID = testUuid("topic", 1);
const directoriesWithLost = (lost: number) =>
  [1, 2, 3].map((id) => (id === lost ? DIRECTORY_LOST : testUuid("directory", id)));

/** A partition without a leader, on three running brokers that have not reported it. */
class Outage {
  private readonly cluster = new TestCluster();
  readonly state: ControllerState;
  partition: PartitionImage;

  constructor(partition: Partial<PartitionImage>) {
    for (const id of [1, 2, 3]) this.cluster.join(id);
    this.cluster.createTopicWithReplicas("t", [1, 2, 3]);
    this.state = new ControllerState(this.cluster.image);
    for (const id of [1, 2, 3]) this.state.evidence.onHeartbeat(id, []);
    this.partition = { ...this.cluster.partition("t"), leader: -1, isr: [], ...partition };
  }

  broker(id: number, changes: Partial<BrokerRegistration>): this {
    this.state.brokers.set(id, { ...(this.state.brokers.get(id) as BrokerRegistration), ...changes });
    return this;
  }

  withoutReports(id: number): this {
    this.state.evidence.onHeartbeat(id, null);
    return this;
  }

  unregister(id: number): this {
    this.state.brokers.delete(id);
    return this;
  }

  report(...ids: number[]): this {
    const log = { lastEpoch: 0, endOffset: 5, highWatermark: 0, isUnverified: true, lostEndOffset: -1 };
    const place = { topicId: TOPIC_ID, partition: 0, leaderEpoch: 0, directoryId: "reported" };
    for (const id of ids) this.state.evidence.onHeartbeat(id, [{ ...place, ...log }]);
    return this;
  }

  get election(): PartitionTargets | null {
    const ports = this.cluster.ports.asPorts();
    const scope = { ports, options: this.cluster.options, state: this.state, sessions: new BrokerSessions(ports, 1) };
    return reportedLeader({ ...scope, nextOffset: () => 0 }, TOPIC_ID, this.partition);
  }

  get waits(): boolean {
    return this.election === null;
  }

  change(targets: PartitionTargets) {
    const record = changePartition(this.state, TOPIC_ID, this.partition, 2, (id) => this.state.isActive(id), targets);
    if (record?.kind !== "PartitionChangeRecord") return null;
    this.partition = mergePartitionChange(this.partition, record.value);
    return record.value;
  }
}

test("an election waits for an outsider only if its report is on the way", () => {
  const outage = (rest = {}) => new Outage({ lastKnownElr: [1, 2], ...rest }).report(1, 2);
  assert.equal(outage().waits, true);
  assert.equal(outage({ directories: directoriesWithLost(3) }).waits, true);
  assert.equal(outage().broker(3, { fenced: true }).waits, false);
  assert.equal(outage().broker(3, { inControlledShutdown: true }).waits, false);
  assert.equal(outage().broker(3, { directories: [] }).waits, false);
  assert.equal(outage().unregister(3).waits, false);
  assert.equal(outage().withoutReports(3).waits, false);
});

test("an election waits for every holder, unless it has lost its replica, or runs Apache Kafka and is not eligible", () => {
  const outage = (rest = {}) => new Outage({ lastKnownElr: [1, 2, 3], ...rest }).report(1, 2);
  assert.equal(outage().unregister(3).withoutReports(3).waits, true);
  assert.equal(outage().broker(3, { directories: [] }).waits, true);
  assert.equal(outage().report(3).broker(3, { fenced: true }).waits, true);
  assert.equal(outage({ directories: directoriesWithLost(3) }).broker(3, { fenced: true }).waits, false);
  assert.equal(outage().withoutReports(3).waits, false);
  assert.equal(outage({ elr: [3] }).withoutReports(3).waits, true);
});

test("the winner gets its reported directory only in place of a lost one", () => {
  const election = (lost: number) =>
    new Outage({ lastKnownElr: [1, 2], directories: directoriesWithLost(lost) }).report(1, 2, 3).election;
  assert.deepEqual([election(1)?.directory, election(3)?.directory], [{ brokerId: 1, id: "reported" }, undefined]);
});

test("a former holder is listed beside an unregistered broker, but not beside one of Apache Kafka", () => {
  const outage = () => new Outage({ leader: 1, isr: [1], elr: [2] }).withoutReports(3);
  assert.deepEqual(
    outage()
      .unregister(3)
      .change({ uncleanShutdown: [2] })?.lastKnownElr,
    [2],
  );
  assert.deepEqual(outage().change({ uncleanShutdown: [2] })?.lastKnownElr, null);
});

test("a replica that is moved away is no holder, even if Apache Kafka has left it in the ELR", () => {
  assert.deepEqual(
    new Outage({ leader: 1, isr: [1], lastKnownElr: [3] }).change({ replicas: [1, 2] })?.lastKnownElr,
    [],
  );
  const back = new Outage({ leader: 1, isr: [1], elr: [4] }).change({ replicas: [1, 2, 3, 4], adding: [4] });
  assert.deepEqual(back?.eligibleLeaderReplicas, []);
});

test("unchanged lists of holders are not written again", () => {
  const healthy = new Outage({ leader: 1, isr: [1, 2, 3] });
  const record = healthy.change({ isr: [1, 2] });
  assert.deepEqual([record?.eligibleLeaderReplicas, record?.lastKnownElr], [null, null]);
  assert.equal(forgetHolders(healthy.state, TOPIC_ID, healthy.partition, 1), null);
});

for (const isProven of [true, false])
  test(`a recovering leader keeps the other holders, and ${isProven ? "is marked as proven" : "raises the alarm"}`, () => {
    const outage = new Outage({ lastKnownElr: [1, 2] });
    const before = outage.partition;
    outage.change({ leader: 1, verdict: { leader: 1, isProven } });
    outage.change({ directory: { brokerId: 3, id: DIRECTORY_LOST } });
    assert.equal(isUncleanElection(before, outage.partition), !isProven);
    outage.change({ leaderRecoveryState: RECOVERED });
    assert.deepEqual(outage.partition.lastKnownElr, [2]);
  });

test("an unproven leader does not become proven by returning as the last leader", () => {
  const outage = new Outage({ elr: [1], lastKnownElr: [1], leaderRecoveryState: RECOVERING });
  assert.deepEqual(outage.change({})?.lastKnownElr, []);
});

test("Apache Kafka's last leader is not elected once the ELR has been switched off", () => {
  const outage = new Outage({ lastKnownElr: [1] }).withoutReports(1);
  outage.state.features.delete(ELR_VERSION);
  assert.equal(outage.change({}), null);
});

test("a holder is moved away only once two of three replicas have its records, also with a minimum of 1", () => {
  const mustStay = (isr: number[], replicas: number[]): boolean => {
    const { partition } = new Outage({ leader: 1, isr, replicas });
    return leavesTooFewCopies(partition, partition, [3], 1);
  };
  assert.equal(mustStay([1, 3], [1, 2, 3, 4]), true);
  assert.equal(mustStay([1, 3, 4], [1, 2, 3, 4]), false);
  assert.equal(mustStay([1, 3], [1, 2, 3]), false);
});
