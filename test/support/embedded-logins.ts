import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import kafkajs from "kafkajs";
import { type AclSpec, type ClientSettings, Holdfast, type Login } from "../../src/index.ts";

/** A password with characters that must be escaped in JAAS lines and properties files. */
const PASSWORD = 'a "b" \\c;\nü';

/** Returns a client that gives up at the first error. */
export function kafkaJsWith(login: Pick<Login, "brokerList" | "kafkajs">, changes: object = {}): kafkajs.Kafka {
  const options = { brokers: login.brokerList, logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 0 } };
  const timeouts = { connectionTimeout: 20_000, authenticationTimeout: 20_000 };
  // kafkajs modifies the `sasl` object, so each client gets its own copy.
  return new kafkajs.Kafka({ ...options, ...timeouts, ...login.kafkajs, sasl: { ...login.kafkajs.sasl }, ...changes });
}

export async function topicsOf(kafka: kafkajs.Kafka): Promise<string[]> {
  const admin = kafka.admin();
  try {
    await admin.connect();
    return (await admin.listTopics()).sort();
  } finally {
    await admin.disconnect();
  }
}

/** Declares the tests of a secured cluster that must pass in both modes. */
export function loginTests(mode: "in-process" | "processes"): void {
  describe(`a secured cluster in the mode ${mode}`, () => {
    let cluster: Holdfast;

    before(async () => {
      const acls: AclSpec[] = [
        { user: "shop", operation: "write", topic: "ord", prefixed: true },
        { user: "*", operation: "describe", topic: "news" },
      ];
      const secure = { users: { shop: PASSWORD, guest: "wrong" }, acls };
      cluster = await Holdfast.start({ mode, secure, topics: ["orders:1", "news:1", "salaries:1"] });
    });
    after(() => cluster?.stop());

    test("a client can send records with the cluster's login settings", async () => {
      const { kafkajs } = cluster.clientSettings as ClientSettings;
      const producer = kafkaJsWith({ brokerList: cluster.brokerList, kafkajs }, { retry: { retries: 5 } }).producer();
      await producer.connect();
      const [{ baseOffset }] = await producer.send({ topic: "salaries", messages: [{ value: "a" }] });
      await producer.disconnect();
      assert.equal(baseOffset, "0");
    });

    test("with either SCRAM mechanism, each user sees the topics that the ACLs allow", async () => {
      const shop = await cluster.login({ user: "shop" });
      assert.deepEqual(await topicsOf(kafkaJsWith(shop)), ["news", "orders"]);
      const sasl = { ...shop.kafkajs.sasl, mechanism: "scram-sha-256" };
      assert.deepEqual(await topicsOf(kafkaJsWith(shop, { sasl })), ["news", "orders"]);
      assert.deepEqual(await topicsOf(kafkaJsWith(await cluster.login({ user: "guest" }))), ["news"]);
      assert.deepEqual(await topicsOf(kafkaJsWith(await cluster.login())), ["news", "orders", "salaries"]);
    });

    test("a client without TLS cannot connect", async () => {
      await assert.rejects(topicsOf(kafkaJsWith(await cluster.login(), { ssl: false })));
    });

    for (const [problem, error] of [
      ["wrong-password", /invalid credentials/],
      ["untrusted-certificate", /self.signed certificate in certificate chain/],
      ["expired-certificate", /certificate has expired/],
    ] as const) {
      test(`a login with the problem ${problem} fails with the matching client error`, async () => {
        await assert.rejects(topicsOf(kafkaJsWith(await cluster.login({ user: "guest", problem }))), error);
      });
    }

    test("a connected producer's access to a topic can be revoked and restored", async () => {
      const producer = kafkaJsWith(await cluster.login({ user: "shop" }), { retry: { retries: 5 } }).producer();
      const send = (value: string) => producer.send({ topic: "orders", messages: [{ value }] });
      const denial = { user: "shop", operation: "write", topic: "orders", deny: true } as const;
      await producer.connect();
      try {
        await send("before");
        await cluster.createAcl(denial);
        await assert.rejects(send("denied"), { type: "TOPIC_AUTHORIZATION_FAILED" });
        await cluster.deleteAcl(denial);
        await send("after");
      } finally {
        await producer.disconnect();
      }
      const records = await cluster.records("orders");
      assert.deepEqual(
        records.map((record) => record.text()),
        ["before", "after"],
      );
      await assert.rejects(cluster.deleteAcl(denial), { code: "INVALID_ARGUMENT", message: /does not exist/ });
    });

    test("the error for an unknown user or login problem lists the valid choices", async () => {
      const code = "INVALID_ARGUMENT";
      await assert.rejects(cluster.login({ user: "bob" }), { code, message: /"bob".* one of admin, shop, guest/ });
      await assert.rejects(cluster.login({ problem: "old" as never }), { code, message: /"old".* wrong-password, / });
      const acl = { user: "bob", operation: "read", group: "g" } as const;
      await assert.rejects(cluster.createAcl(acl), { code, message: /"bob".*\(shop, guest\)/ });
    });

    test("users and ACLs still apply after a broker is killed and restarted", async () => {
      const leader = await cluster.leader("orders");
      await leader.kill();
      await leader.restart();
      await cluster.waitFor("isr", { topic: "orders", isr: [1, 2, 3] });
      const kafka = kafkaJsWith(await cluster.login({ user: "shop" }), { retry: { retries: 5 } });
      assert.deepEqual(await topicsOf(kafka), ["news", "orders"]);
    });
  });
}
