import assert from "node:assert/strict";
import { DeniedFailure } from "../../../src/admin/access/rights.ts";
import { recordPorts } from "../../../src/admin/client/record-ports.ts";
import { GroupReader } from "../../../src/admin/groups/group-reader.ts";
import { committedOffsets } from "../../../src/admin/groups/groups.ts";
import { pause } from "../../../src/admin/readiness.ts";
import { ProducerTransaction } from "../../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../../src/admin/records/record-sender.ts";
import { withAdmin } from "../../support/cluster.ts";
import { allRecords, type TextRecord } from "../../support/records.ts";
import { type Deployment, eventually } from "./deployment.ts";

const PARTITIONS = 3;
const LOAD_PAUSE_MS = 100;
type Topic = "orders" | "prices";

/** An application with transactions, a compacted topic and a group, which remembers what was acknowledged. */
export class Shop {
  deployment: Deployment;
  private readonly acknowledged: Record<Topic, TextRecord[]> = { orders: [], prices: [] };
  private readonly users: string[] = [];
  private access: string[][] = [];
  private offsets = new Map<string, number>();
  private sequence = 0;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  /** Creates the topics, works once, and waits until the cleaner has left a gap. */
  async open(): Promise<void> {
    const { deployment } = this;
    await deployment.run(`topic create orders --partitions ${PARTITIONS}`);
    await deployment.run(
      "topic create prices --partitions 1 --config cleanup.policy=compact --config segment.ms=1 --config min.cleanable.dirty.ratio=0",
    );
    await deployment.untilServing();
    await this.work();
    await eventually("prices is compacted", async () =>
      assert.ok((await allRecords(deployment.group, "prices"))[0].offset > 0),
    );
  }

  /** Adds a user with ACLs, a committed and an aborted transaction, new prices, and offsets of the group. */
  async work(): Promise<void> {
    const { deployment } = this;
    const user = `clerk${this.users.length}`;
    this.users.push(user);
    await deployment.run(`user create ${user} --password ${user}-secret`);
    for (const rule of ["--topic * --operation read", "--topic pri --prefixed --operation read --deny"])
      await deployment.run(`acl create --principal User:${user} ${rule}`);
    await withAdmin(deployment.group, async (admin) => {
      const ports = await recordPorts();
      for (const commits of [false, true]) {
        const transaction = new ProducerTransaction(admin, "checkout");
        const sender = new RecordSender(admin, "orders", ports, 0, { transaction });
        await sender.open();
        const sent: TextRecord[] = [];
        for (let partition = 0; partition < PARTITIONS; partition++)
          sent.push(await this.send(sender, partition, user));
        await transaction.end(commits);
        if (commits) this.acknowledged.orders.push(...sent);
      }
      const sender = new RecordSender(admin, "prices", ports, 0);
      await sender.open();
      for (const key of ["tea", "tea", user, "tea"]) this.acknowledged.prices.push(await this.send(sender, 0, key));
      await new GroupReader(admin, "billing", "orders", ports, {
        fromBeginning: true,
        follow: false,
        assignors: ["range"],
      }).read(() => true);
      this.offsets = new Map(await committedOffsets(admin, "billing"));
      assert.equal(this.offsets.size, PARTITIONS);
    });
    await eventually("the user and its ACLs are listed", async () => {
      this.access = await this.listAccess();
      assert.deepEqual(
        this.access.map((rows) => rows.filter((row) => row.includes(user)).length),
        [1, 2],
      );
    });
  }

  /** Runs `move` while one idempotent producer keeps writing. */
  underLoad(move: () => Promise<void>): Promise<void> {
    return withAdmin(this.deployment.group, async (admin) => {
      const sender = new RecordSender(admin, "orders", await recordPorts(), 0);
      await sender.open();
      let isMoving = true;
      const produce = async (): Promise<void> => {
        for (let count = 0; isMoving; count++) {
          this.acknowledged.orders.push(await this.send(sender, count % PARTITIONS, "load"));
          await pause(LOAD_PAUSE_MS);
        }
      };
      for (const outcome of await Promise.allSettled([move().finally(() => (isMoving = false)), produce()]))
        if (outcome.status === "rejected") throw outcome.reason;
    });
  }

  /** Waits until exactly the acknowledged records are readable, which takes the transactions' markers. */
  assertRecords(keepsOffsets: boolean): Promise<void> {
    const view = (topic: Topic, records: readonly TextRecord[]): TextRecord[] =>
      [...(topic === "prices" ? new Map(records.map((each) => [each.key, each])).values() : records)]
        .sort((a, b) => a.partition - b.partition || a.offset - b.offset)
        .map((each) => (keepsOffsets ? each : { ...each, offset: -1 }));
    return eventually("the acknowledged records are readable", async () => {
      const found = { orders: await this.read("orders"), prices: await this.read("prices") };
      for (const topic of ["orders", "prices"] as const)
        assert.deepEqual(view(topic, found[topic]), view(topic, this.acknowledged[topic]));
      // Later records continue after the new offsets.
      if (!keepsOffsets) Object.assign(this.acknowledged, found);
    });
  }

  /** Asserts that records, offsets, users and ACLs are as acknowledged, and that logins and ACLs take effect. */
  async assertIntact(): Promise<void> {
    const { deployment } = this;
    await this.assertRecords(true);
    await eventually("the group's offsets are loaded", async () =>
      assert.deepEqual(await withAdmin(deployment.group, (admin) => committedOffsets(admin, "billing")), this.offsets),
    );
    assert.deepEqual(await this.listAccess(), this.access);
    for (const user of this.users) {
      assert.notDeepEqual(await allRecords(deployment.as(user), "orders"), []);
      await assert.rejects(allRecords(deployment.as(user), "prices"), DeniedFailure);
    }
  }

  private read(topic: Topic): Promise<TextRecord[]> {
    return allRecords(this.deployment.group, topic, "read_committed");
  }

  private async listAccess(): Promise<string[][]> {
    const lists = [await this.deployment.run("user list"), await this.deployment.run("acl list")];
    return lists.map((text) => text.split("\n").sort());
  }

  private async send(sender: RecordSender, partition: number, key: string): Promise<TextRecord> {
    const value = String(this.sequence++);
    // Timestamps that differ by more than segment.ms give each price its own segment.
    const timestamp = Date.now() + 2 * this.sequence;
    const [{ baseOffset }] = await sender.send([
      { partition, timestamp, key: Buffer.from(key), value: Buffer.from(value) },
    ]);
    return { partition, offset: baseOffset, key, value };
  }
}
