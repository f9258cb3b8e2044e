import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import kafkajs, { type Kafka, type Message, type ProducerConfig } from "kafkajs";
import type { Browser, Page } from "playwright-core";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { holdfast } from "../support/node-group.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { launch, navigate } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";
import { watchPage } from "./pages.ts";

// Real clients get into trouble. Each has a cluster of its own, so that all incidents develop at the same time.

const LOOKS: readonly Look[] = [
  { width: 390, height: 700, colorScheme: "dark" },
  { width: 1280, height: 700, colorScheme: "light" },
  { width: 390, height: 700, colorScheme: "light" },
  { width: 1280, height: 700, colorScheme: "dark" },
];
const WRITE = { user: "shop", operation: "write", topic: "orders" } as const;
const TEA = { topic: "orders", messages: [{ value: "tea" }] };
const ATTEMPT_MS = 1000;

interface Scene {
  readonly isSecure?: true;
  readonly headline: string;
  readonly cause: RegExp;
  readonly advice: RegExp;
  /** Starts the application, and breaks it. Returns what it keeps trying. */
  start(cluster: Holdfast): Promise<() => Promise<unknown>>;
}

const clusters = new Map<string, Holdfast>();
const clients: { disconnect(): Promise<void> }[] = [];
let isOver = false;
let browser: Browser;
let page: Page;

function client(cluster: Holdfast, password = "secret", usesTls = true): Kafka {
  const ssl = cluster.clientSettings?.kafkajs.ssl;
  return new kafkajs.Kafka({
    ...{
      clientId: "checkout",
      brokers: [...cluster.brokerList],
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 30_000,
    },
    ...(ssl && {
      ssl: usesTls && { ca: [...ssl.ca] },
      sasl: { mechanism: "scram-sha-512", username: "shop", password },
    }),
  });
}

async function connect(kafka: Kafka, config: ProducerConfig = {}) {
  const producer = kafka.producer({ allowAutoTopicCreation: false, retry: { retries: 0 }, ...config });
  clients.push(producer);
  await producer.connect();
  return producer;
}

/** Returns a function that sends `message`, which has worked once. */
async function flowing(cluster: Holdfast, message: Message = TEA.messages[0]): Promise<() => Promise<unknown>> {
  const producer = await connect(client(cluster));
  const send = () => producer.send({ topic: "orders", messages: [message] });
  await send();
  return send;
}

async function run(cluster: Holdfast, line: string): Promise<string> {
  const { code, stdout, stderr } = await holdfast([...line.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  assert.equal(code, 0, stderr + stdout);
  return stdout;
}

function brokenBy(line: string, message?: Message): Scene["start"] {
  return async (cluster) => {
    const send = await flowing(cluster, message);
    await run(cluster, line);
    return send;
  };
}

/** Starts a consumer, and resolves when it has committed the first record. */
async function consuming(cluster: Holdfast) {
  const send = await flowing(cluster);
  const consumer = client(cluster).consumer({ groupId: "shipping", maxWaitTimeInMs: 1000 });
  clients.push(consumer);
  const committed = new Promise((resolve) => consumer.on(consumer.events.COMMIT_OFFSETS, resolve));
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => assert.equal(String(message.value), "tea") });
  await committed;
  return send;
}

const SCENES: Readonly<Record<string, Scene>> = {
  "a deleted ACL": {
    isSecure: true,
    headline: "User shop is denied access",
    cause: /lacks the right Write on topic orders\. Seen \d+ times, last from checkout at 127\.0\.0\.1/,
    advice: /holdfast acl create/,
    async start(cluster) {
      const send = await flowing(cluster);
      await cluster.deleteAcl(WRITE);
      return send;
    },
  },
  "an outdated password": {
    isSecure: true,
    headline: "User shop cannot log in",
    cause: /fails to log in/,
    advice: /current password/,
    start: async (cluster) => () => connect(client(cluster, "former")),
  },
  "a client without TLS": {
    isSecure: true,
    headline: "A client at 127.0.0.1 fails the TLS handshake",
    cause: /cannot connect to the listener/,
    advice: /uses TLS/,
    start: async (cluster) => () => connect(client(cluster, "secret", false)),
  },
  "a lowered size limit": {
    headline: "Client checkout sends too large records",
    cause: /too large for topic orders/,
    advice: /max\.message\.bytes/,
    start: brokenBy("config alter topic/orders max.message.bytes=500", { value: "x".repeat(1000) }),
  },
  "records without a schema": {
    headline: "Client checkout sends invalid records",
    cause: /topic orders rejects with INVALID_RECORD.*schema/,
    advice: /producer's schema/,
    start: brokenBy("config alter topic/orders confluent.value.schema.validation=true"),
  },
  "an incompatible schema": {
    headline: "A client at 127.0.0.1 cannot register its schema",
    cause: /incompatible schema for topic orders/,
    advice: /Roll the application back/,
    async start({ registryUrl }) {
      const register = async (type: string): Promise<string> => {
        const request = {
          method: "POST",
          headers: { "Content-Type": "application/json" },
          body: JSON.stringify({ schema: `"${type}"` }),
        };
        return (await fetch(`${registryUrl}/subjects/orders-value/versions`, request)).text();
      };
      assert.match(await register("string"), /"id"/);
      return () => register("int");
    },
  },
  "a quota": {
    headline: "Client checkout is over its quota",
    cause: /Produce requests wait/,
    advice: /holdfast quota list/,
    start: brokenBy("quota set --client-id checkout producer_byte_rate=1000", { value: "x".repeat(4000) }),
  },
  "a deleted topic": {
    headline: "Client checkout uses a missing topic",
    cause: /topic orders, which does not exist/,
    advice: /holdfast undo/,
    start: brokenBy("topic delete orders"),
  },
  "two instances with one transactional id": {
    headline: "Client checkout cannot finish its transactions",
    cause: /INVALID_PRODUCER_EPOCH for transactional id importer/,
    advice: /its own transactional\.id/,
    async start(cluster) {
      const begin = async () =>
        (await connect(client(cluster), { transactionalId: "importer", retry: {} })).transaction();
      const fenced = await begin();
      await begin();
      return () => fenced.send(TEA);
    },
  },
  "an open transaction": {
    headline: "Group shipping waits for a transaction",
    cause: /wait at offset 1 until the transaction of importer ends/,
    advice: /commit or abort/,
    async start(cluster) {
      const send = await consuming(cluster);
      const importer = await connect(client(cluster), {
        transactionalId: "importer",
        transactionTimeout: 900_000,
        retry: {},
      });
      await (await importer.transaction()).send(TEA);
      return send;
    },
  },
};

const IN_GATE = ["a deleted ACL", "a lowered size limit", "an open transaction"];
const CHOSEN = Object.entries(SCENES).filter(([name]) => IN_GATE.includes(name) || !unlessAllVariants);

async function keepTrying(attempt: () => Promise<unknown>): Promise<void> {
  while (!isOver) await Promise.allSettled([attempt(), pause(ATTEMPT_MS)]);
}

async function open(name: string): Promise<Holdfast> {
  const cluster = clusters.get(name) as Holdfast;
  await page.goto(String(cluster.consoleUrl));
  await page.goto(new URL("/overview", cluster.consoleUrl).href);
  return cluster;
}

checkPagesAfterEachTest();
before(async () => {
  for (const [name, { isSecure, start }] of CHOSEN) {
    const secure = isSecure && { users: { shop: "secret" }, acls: [WRITE] };
    const cluster = await Holdfast.start({ brokers: 1, mode: "in-process", topics: ["orders"], console: true, secure });
    clusters.set(name, cluster);
    void keepTrying(await start(cluster));
  }
  browser = await launch();
  page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
  watchPage(page, /status of 409|ERR_/);
});
after(async () => {
  isOver = true;
  await browser?.close();
  await Promise.all(clients.map((each) => each.disconnect()));
  for (const cluster of clusters.values()) await cluster.stop();
});

for (const [name, { headline, cause, advice }] of CHOSEN) {
  test(`after ${name}, the first screen says whose traffic fails, why, since when and what to do`, async () => {
    await open(name);
    const cells = page.getByRole("row", { name: headline }).getByRole("cell");
    const [broke, next] = [cells.first(), cells.last()];
    await expect(broke).toHaveText(cause);
    await expect(broke).toHaveText(/Since \d/);
    await expect(next).toHaveText(advice);
    await checkEachLook(page, name.replaceAll(" ", "-"), LOOKS, async () => {
      for (const cell of [broke, next]) await expect(cell).toBeInViewport({ ratio: 1 });
    });
  });
}

test("the group's page, status and why name the same transaction, and the cluster passes its check", async () => {
  const cluster = await open("an open transaction");
  const { cause } = SCENES["an open transaction"];
  await page.getByRole("link", { name: "Open the transactions" }).press("Enter");
  await expect(page.locator("main")).toHaveText(/importer/);
  await navigate(page, "groups?group=shipping");
  await expect(page.locator("[data-why]")).toHaveText(cause);
  const [status, why] = await Promise.all([
    run(cluster, "status --check"),
    run(cluster, "why orders:0@2 --group shipping"),
  ]);
  assert.match(
    status,
    /^Group shipping waits for a transaction\. It began .* ago\. \[application: transaction-open\]$/m,
  );
  for (const text of [status, why]) assert.match(text, cause);
});

test("Events shows the start of an incident after the change that caused it", async () => {
  await open("a deleted ACL");
  await navigate(page, "events");
  await expect(page.locator("tbody tr").nth(0)).toHaveText(/began: User shop is denied access/);
  await expect(page.locator("tbody tr").nth(1)).toHaveText(/deleted: allow User:shop write topic orders/);
  await checkEachLook(page, "story", LOOKS);
});
