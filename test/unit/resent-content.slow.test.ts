// The recorded topics come from Spring Cloud Stream 4.3.0 and Quarkus 3.20.3 (failure strategies dead-letter-queue and
// delayed-retry-topic). Their listeners took a class without the field "coupon", and threw an exception. "halfway" is
// what commit 4dd88f39 left when it was killed between two batches.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { deliver } from "../../src/admin/dead-letters/delivery.ts";
import { parseHeaderNames } from "../../src/admin/dead-letters/formats.ts";
import { ledgerTopic } from "../../src/admin/dead-letters/ledger-names.ts";
import { reportLines } from "../../src/admin/dead-letters/reports.ts";
import { isInSync, waitOnEveryBroker } from "../../src/admin/every-broker.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { searchRecords } from "../../src/admin/search/search-records.ts";
import { createTopic, deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { countingFetches, DeadLetterTopic, interruptedAt, Killed, type TextRecord } from "../support/dead-letters.ts";
import { repositoryRoot } from "../support/repository.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

const ANY_TIME = { "retention.ms": "-1", "message.timestamp.after.max.ms": "9223372036854775807" };
const COMPACTED = { "cleanup.policy": "compact" };
let simulated: SimulatedConsole;
before(async () => {
  simulated = await SimulatedConsole.start();
});

function scenario(
  title: string,
  origin: string,
  work: (dlq: DeadLetterTopic, admin: Admin) => Promise<void>,
  configs = {},
): void {
  test(title, () =>
    simulated.admin(async (admin) =>
      work(await DeadLetterTopic.create(admin, origin, 1, { ...ANY_TIME, ...configs }, ANY_TIME), admin),
    ),
  );
}

function recorded(file: string, topic: string): TextRecord[] {
  const text = readFileSync(join(repositoryRoot(), "test", "interop", "dead-letters", `${file}.jsonl`), "utf8");
  const revive = (_: string, json: { base64?: string } | null): unknown =>
    json?.base64 ? Buffer.from(json.base64, "base64") : json;
  return text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line, revive))
    .filter((each) => each.topic === topic);
}

async function createLedger(admin: Admin, name: string): Promise<void> {
  await createTopic(admin, { name, partitions: 1, replicationFactor: 1 }, ANY_TIME, false);
  await waitOnEveryBroker(admin, [name], isInSync, 60_000);
}

function from({ origin }: DeadLetterTopic, offset: number, prefix = "kafka_dlt-original-"): Record<string, string> {
  return { [`${prefix}topic`]: origin, [`${prefix}partition`]: "0", [`${prefix}offset`]: String(offset) };
}

for (const name of ["cloud", "quarkus", "delayed"]) {
  scenario(
    `the recorded dead letters "${name}" are selected and sent as the records that failed`,
    name,
    async (dlq) => {
      for (const topic of [dlq.origin, dlq.topic]) await dlq.write(topic, recorded(name, topic));
      const originals = await dlq.read(dlq.origin);
      const [{ error, waiting, firstTimestamp, lastTimestamp }] = (await dlq.survey()).groups;
      const [first, , last] = recorded(name, dlq.topic).map(({ timestamp }) => timestamp);
      assert.deepEqual(
        [error, waiting, firstTimestamp, lastTimestamp],
        ["IllegalStateException: No customer #", 2, first, last],
      );
      const { sent, undecided } = await dlq.resend({ filter: { where: ['json.coupon != "X"'] } });
      assert.deepEqual([sent, undecided], [1, [{ reason: "The value is not valid JSON.", first: "0@1", count: 1 }]]);
      await dlq.resend();
      await dlq.resend({ records: [{ partition: 0, offset: 1 }], content: "dead-letter" }, { force: true });
      assert.deepEqual(await dlq.read(dlq.origin), [...originals, ...originals, originals[1]]);
    },
  );
}

scenario("without its original, a dead letter is sent only if it has a value", "expired", async (dlq) => {
  const contents = [{ value: '{"n":1}' }, { value: null }, { key: "k", value: null }];
  await dlq.write(
    dlq.topic,
    contents.map((each, offset) => ({ ...each, headers: from(dlq, offset) })),
  );
  const preview = reportLines(await dlq.resend({}, { dryRun: true }), true).join("\n");
  assert.match(
    preview,
    /1 record come from the dead letter, which may be re-encoded.*\n.*0@1.*no copy.*\n.*0@2.*no value/,
  );
  assert.equal((await dlq.resend({ filter: { where: ["json.n != 1"] } })).undecided.length, 2);
  await assert.rejects(dlq.resend({ filter: { where: ["json.m != 1"] } }), /No record in expired-dlt has `json.m`/);
  assert.equal((await dlq.resend({ content: "origin" })).sent, 0);
  await dlq.resend({ content: "dead-letter" });
  assert.deepEqual(await dlq.arrived(), ['{"n":1} null null', ""]);
});

scenario("the records of a recreated origin are not taken for those that failed", "reborn", async (dlq) => {
  const contents = [{ key: "a", value: "old" }, { value: null }];
  await dlq.write(
    dlq.topic,
    contents.map((each, offset) => ({ ...each, timestamp: 1000, headers: from(dlq, offset, "__streams.errors.") })),
  );
  await dlq.write(
    dlq.origin,
    ["a", "b"].map((key) => ({ key, value: "new", timestamp: 2000 })),
  );
  const [other, unsure] = (await dlq.resend()).problems;
  assert.match(other.reason, /the origin has another record at that offset/);
  assert.match(unsure.reason, /may be another one/);
  await dlq.resend({ records: [{ partition: 0, offset: 0 }], content: "dead-letter" });
  assert.deepEqual(await dlq.arrived(), ["new new old", ""]);
});

scenario(
  "a key that has changed in a compacted topic is held back until it may be overwritten",
  "states",
  async (dlq) => {
    const failed = ["changed", "deleted", "moved", "kept"].map((key) => ({ key, value: key }));
    await dlq.write(dlq.origin, [...failed, { key: "changed", value: "2" }, { key: "deleted", value: null }]);
    await dlq.write(dlq.origin, [{ key: "moved", value: "2" }], 1);
    await dlq.write(dlq.topic, [
      ...failed.map((each, offset) => ({ ...each, headers: from(dlq, offset) })),
      { key: "cleaned", value: "cleaned", headers: from(dlq, 99) },
    ]);
    const lines = reportLines(await dlq.resend(), false).join("\n");
    assert.match(lines, /^Sent 1 .*\n.*0@0 and 1 more.*another value.*\n.*0@1 and 1 more.*been deleted/);
    await dlq.resend({ filter: { key: "changed" } }, { overwrite: true });
    assert.deepEqual(await dlq.arrived(), ["changed deleted moved kept 2 null kept changed", "2"]);
  },
  COMPACTED,
);

scenario(
  "an interrupted batch does not replace a value that has arrived since",
  "paused",
  async (dlq, admin) => {
    await dlq.write(dlq.origin, [{ key: "k", value: "1" }]);
    await dlq.write(dlq.topic, [{ key: "k", value: "1", headers: from(dlq, 0) }]);
    await assert.rejects(dlq.resend({}, {}, interruptedAt(admin, 2)), Killed);
    await dlq.write(dlq.origin, [{ key: "k", value: "2" }]);
    assert.match((await dlq.resend()).problems[0].reason, /is compacted/);
    assert.deepEqual(await dlq.arrived(), ["1 2", ""]);
  },
  COMPACTED,
);

scenario("a user's own headers name the origin and the error, and are removed", "custom", async (dlq) => {
  await dlq.write(dlq.topic, [
    { value: "a", headers: { src: "custom", p: Uint8Array.of(0, 0, 0, 1), why: "timeout", trace: "t" } },
  ]);
  assert.match((await dlq.resend({ error: "timeout" })).undecided[0].reason, /--dlq-header/);
  await dlq.resend({ error: "timeout", headerNames: parseHeaderNames(["topic=src", "partition=p", "message=why"]) });
  assert.deepEqual(await dlq.read(dlq.origin), [
    { partition: 1, key: null, value: "a", headers: [{ key: "trace", value: "t" }] },
  ]);
});

scenario(
  "a ledger that an earlier release left halfway is continued, and can be moved",
  "halfway",
  async (dlq, admin) => {
    const former = "holdfast-resent-halfway-dlt";
    await createLedger(admin, former);
    for (const topic of [dlq.topic, former]) await dlq.write(topic, recorded("halfway", topic));
    const [first, , second] = recorded("halfway", former).map(({ value }) => JSON.parse(value ?? ""));
    const arrived = recorded("halfway", dlq.origin).map(({ value }) => ({
      key: null,
      value: Buffer.from(value ?? ""),
    }));
    for (const claim of [first, second])
      await deliver(
        admin,
        await admin.runtime.recordPorts(),
        { ...claim, timeMs: admin.runtime.wallMs() },
        arrived.splice(0, claim.letters.length),
      );
    assert.deepEqual(await dlq.states(), ["sent", "unconfirmed", "unconfirmed", "unconfirmed", "waiting"]);
    assert.equal((await dlq.resend()).sent, 2);

    await createLedger(admin, ledgerTopic(dlq.topic));
    await dlq.write(ledgerTopic(dlq.topic), await dlq.read(former));
    assert.equal((await dlq.resend()).alreadySent, 5);
    await deleteTopicAndWait(admin, former);
    assert.equal((await dlq.resend()).alreadySent, 5);
    assert.deepEqual(await dlq.arrived(), ["a parcel d", "c e"]);
  },
);

scenario(
  "a ledger is found under any prefix, and overlapping claims of two ledgers all count",
  "teams",
  async (dlq, admin) => {
    await dlq.add([{ value: "a" }, { value: "b" }]);
    await dlq.resend({}, { ledgerPrefix: "shop." });
    const [claim, outcome] = (await dlq.read(ledgerTopic(dlq.topic, "shop."))).map(({ value }) =>
      JSON.parse(value ?? ""),
    );
    await createLedger(admin, "holdfast-resent-teams-dlt");
    const entries = [{ ...claim, letters: claim.letters.slice(0, 1) }, outcome];
    await dlq.write(
      "holdfast-resent-teams-dlt",
      entries.map((each) => ({ value: JSON.stringify({ ...each, producerId: 77_777 }) })),
    );
    assert.equal((await dlq.resend()).alreadySent, 2);
  },
);

scenario(
  "an original loses the headers of an earlier failure, but not its own of the same name",
  "own",
  async (dlq) => {
    const own = { "x-original-topic": "upstream" };
    const originals = [own, { ...own, "x-exception-message": "old" }];
    await dlq.write(
      dlq.origin,
      originals.map((headers) => ({ value: "a", headers })),
    );
    await dlq.write(
      dlq.topic,
      originals.map((headers, at) => ({ value: "a", headers: { ...headers, ...from(dlq, at, "__connect.errors.") } })),
    );
    await dlq.resend();
    assert.deepEqual(
      (await dlq.read(dlq.origin)).slice(2).map(({ headers }) => headers),
      [[{ key: "x-original-topic", value: "upstream" }], []],
    );
  },
);

scenario("inherited headers do not choose the origin", "later", async (dlq) => {
  const old = { "x-original-topic": "upstream", "x-original-partition": "1", "x-exception-message": "old" };
  await dlq.write(dlq.topic, [
    { value: "karafka", headers: { ...old, source_topic: "later", source_attempts: "2" } },
    { value: "own", headers: { ...old, src: "later" } },
    { value: "quarkus", headers: { "dead-letter-topic": "later", ...old } },
  ]);
  assert.match(
    (await dlq.resend({ headerNames: { topic: ["src"] } })).problems[0].reason,
    /topic=dead-letter-topic or/,
  );
  await dlq.resend({ headerNames: { topic: ["dead-letter-topic"] } });
  assert.deepEqual(await dlq.arrived(), ["karafka own quarkus", ""]);
});

scenario("Karafka's dead letters, whose key is a partition, return with their own key", "ruby", async (dlq) => {
  const headers = { original_topic: "ruby", original_partition: "0", original_consumer_group: "g" };
  await dlq.write(dlq.topic, [
    { key: "0", value: "keyed", headers: { ...headers, original_key: "user-42" } },
    { key: "0", value: "unkeyed", headers: { ...headers, original_key: "" } },
    { key: "0", value: "from an older release", headers },
  ]);
  assert.match((await dlq.resend()).problems[0].reason, /lacks its record's key/);
  assert.deepEqual(
    (await dlq.read("ruby")).map(({ key, value, headers }) => [key, value, headers]),
    [
      ["user-42", "keyed", []],
      [null, "unkeyed", []],
    ],
  );
});

scenario("an open transaction is reported, and an aborted record is not revived", "pending", async (dlq, admin) => {
  const transaction = new ProducerTransaction(admin, "pending");
  const begin = async (topic: string, own: ProducerTransaction): Promise<void> => {
    const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction: own });
    await sender.open();
    await sender.sendTo(0, [{ key: null, value: Buffer.from("a") }]);
  };
  await begin(dlq.origin, transaction);
  await transaction.end(false);
  await dlq.add([{ value: "a", offset: 0 }]);
  await begin(dlq.topic, new ProducerTransaction(admin, "open"));
  const { sent, problems, hidden } = await dlq.resend();
  assert.match(problems[0].reason, /was aborted/);
  assert.deepEqual([sent, hidden], [0, ["An open transaction hides the records of pending-dlt from 0@1 on."]]);
  assert.deepEqual((await dlq.survey()).notes, hidden);
});

scenario("without offsets, only a later dead letter with resent content has failed again", "looping", async (dlq) => {
  const letter = { value: "a", headers: { topic_poisoned: "looping" } };
  const first = { records: [{ partition: 0, offset: 0 }] };
  await dlq.write(dlq.topic, [letter, letter]);
  await dlq.resend(first);
  await dlq.write(dlq.topic, [letter, { ...letter, value: "b" }]);
  assert.deepEqual(await dlq.states(), ["sent", "waiting", "failedAgain", "waiting"]);
  const correction = { value: Buffer.from("c"), hasSchemaId: false };
  assert.match((await dlq.resend(first, { correction })).problems[0].reason, /--force/);
});

scenario(
  "without a partition, a record joins its key in a compacted topic",
  "hashed",
  async (dlq) => {
    const records = [..."abcdef"].map((key) => ({ key, value: key }));
    await dlq.write(dlq.origin, records, 1);
    for (const overwrite of [false, true]) {
      await dlq.write(
        dlq.topic,
        records.map((each) => ({ ...each, headers: { topic_poisoned: "hashed" } })),
      );
      assert.equal((await dlq.resend({}, { overwrite, failedAgain: true })).sent, 6);
    }
    assert.equal((await dlq.arrived())[0], "");
  },
  COMPACTED,
);

scenario("an earlier count of retries does not get a dead letter past a limit", "counted", async (dlq) => {
  const counts = [["1"], ["5"], ["0", "5"], ["5", "0"], ["0", "2"]];
  const records = counts.map((_, at) => ({ value: `v${at}`, timestamp: 1000, headers: { retries: "0" } }));
  await dlq.write(dlq.origin, records);
  const headersAt = (at: number) =>
    [...Object.entries(from(dlq, at)), ...counts[at].map((count) => ["retries", count])].map(([key, value]) => ({
      key,
      value,
    }));
  await dlq.write(
    dlq.topic,
    records.map((each, at) => ({ ...each, headers: headersAt(at) })),
  );
  const { sent, undecided } = await dlq.resend({ filter: { where: ["headers.retries < 3"] } });
  assert.deepEqual([sent, undecided[0].first, undecided[0].count], [2, "0@1", 3]);
});

scenario("a filter cannot tell by a header that the framework has replaced", "replaced", async (dlq) => {
  const record = { value: "v", timestamp: 1000 };
  await dlq.write(dlq.origin, [{ ...record, headers: { __TypeId__: "com.Refund" } }]);
  await dlq.write(dlq.topic, [{ ...record, headers: { ...from(dlq, 0), __TypeId__: "[B" } }]);
  const { sent, undecided } = await dlq.resend({ filter: { where: ['headers.__TypeId__ != "com.Refund"'] } });
  assert.equal(sent, 0);
  assert.match(undecided[0].reason, /another value in the original/);
});

scenario("the original keeps a header whose name the dead letter uses for its error", "namesake", async (dlq) => {
  await dlq.write(dlq.origin, [{ value: "a", headers: { error: "none so far" } }]);
  await dlq.write(dlq.topic, [{ value: "a", headers: { ...from(dlq, 0, "src-"), error: "timeout" } }]);
  const names = ["topic=src-topic", "partition=src-partition", "offset=src-offset", "message=error"];
  await dlq.resend({ headerNames: parseHeaderNames(names) });
  const [original, resent] = await dlq.read(dlq.origin);
  assert.deepEqual(resent, original);
});

scenario(
  "headers that neither the origin nor the dead letter has any more are not taken as absent",
  "bare",
  async (dlq) => {
    await dlq.write(dlq.topic, [
      { value: "share", headers: from(dlq, 100, "__dlq.errors.") },
      { value: "spring", headers: from(dlq, 101) },
    ]);
    for (const filter of [{ header: ["env"] }, { header: ["env=prod"] }, { contains: "prod" }])
      assert.equal((await dlq.resend({ filter })).undecided[0].first, "0@0");
    const { undecided } = await dlq.resend({ filter: { where: ['headers.env == null || headers.env != "test"'] } });
    assert.match(undecided[0].reason, /lacks any headers that its record had/);
    assert.deepEqual(await dlq.arrived(), ["spring", ""]);
    assert.match((await dlq.resend()).problems[0].reason, /lacks any headers .* --content dead-letter sends it/);
    await dlq.resend({ content: "dead-letter" });
    assert.deepEqual(await dlq.arrived(), ["spring share", ""]);
  },
);

scenario(
  "on a compacted topic, a key whose headers alone have changed is held back",
  "retyped",
  async (dlq) => {
    const event = (key: string, type: string) => ({ key, value: "{}", headers: { type } });
    await dlq.write(dlq.origin, [event("a", "created"), event("b", "created"), event("a", "cancelled")]);
    await dlq.write(
      dlq.topic,
      ["a", "b"].map((key, offset) => ({ key, value: "{}", headers: from(dlq, offset) })),
    );
    const { sent, problems } = await dlq.resend();
    assert.deepEqual([sent, problems.map(({ first }) => first)], [1, ["0@0"]]);
    assert.match(problems[0].reason, /the key now has other headers/);
  },
  COMPACTED,
);

/** Writes records with the keys k0, k1, … to the origin's partitions in turn, and a dead letter for each. */
async function failAll(dlq: DeadLetterTopic, count: number): Promise<void> {
  const records = Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: `v${at}`.padEnd(60) }));
  for (const partition of [0, 1])
    await dlq.write(
      dlq.origin,
      records.filter((_, at) => at % 2 === partition),
      partition,
    );
  const headersAt = (at: number) => ({ ...from(dlq, at >> 1), "kafka_dlt-original-partition": String(at % 2) });
  await dlq.write(
    dlq.topic,
    records.map((each, at) => ({ ...each, headers: headersAt(at) })),
  );
}

scenario(
  "a resend of many rounds reads each record only a few times, even from a compacted topic",
  "linear",
  async (dlq, admin) => {
    await failAll(dlq, 12_000);
    let [stored, fetched] = [0, 0];
    const ports = await admin.runtime.recordPorts();
    for (const topic of [dlq.origin, dlq.topic])
      await searchRecords(
        countingFetches(admin, (bytes) => (stored += bytes)),
        topic,
        ports,
        {},
        () => true,
      );
    const { sent } = await dlq.resend(
      {},
      {},
      countingFetches(admin, (bytes) => (fetched += bytes)),
    );
    assert.equal(sent, 12_000);
    assert.ok(fetched < 3 * stored, `${fetched} bytes were fetched for topics of ${stored} bytes`);
  },
  COMPACTED,
);

async function sendInTransaction(admin: Admin, topic: string, key: string): Promise<ProducerTransaction> {
  const transaction = new ProducerTransaction(admin, `${topic}-${key}`);
  const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction });
  await sender.open();
  await sender.sendTo(0, [{ key: Buffer.from(key), value: Buffer.from("new") }]);
  return transaction;
}

scenario(
  "a key that changes between two rounds is held back, unless that change is aborted",
  "changing",
  async (dlq, admin) => {
    await failAll(dlq, 2005);
    const aborted = await sendInTransaction(admin, dlq.origin, "k2000");
    const change = async (): Promise<void> => {
      await aborted.end(false);
      await dlq.write(dlq.origin, [{ key: "k2001", value: null }], 1);
      await sendInTransaction(admin, dlq.origin, "k2002");
      await dlq.write(dlq.origin, [{ key: "k2004", value: "new" }]);
      await admin.runtime.pause(1000);
    };
    await dlq.resend({}, {}, interruptedAt(admin, 4, change));
    assert.deepEqual((await dlq.states()).slice(1999), ["sent", "sent", "waiting", "waiting", "sent", "waiting"]);
  },
  COMPACTED,
);

scenario(
  "a key is checked in the new topic if the origin is recreated between two rounds",
  "recreated",
  async (dlq, admin) => {
    await failAll(dlq, 2001);
    const recreate = async (): Promise<void> => {
      await deleteTopicAndWait(admin, dlq.origin);
      await createTopic(admin, { name: dlq.origin, partitions: 2, replicationFactor: 1 }, COMPACTED, false);
      await waitOnEveryBroker(admin, [dlq.origin], isInSync, 60_000);
      await dlq.write(dlq.origin, [{ key: "k2000", value: "new" }]);
    };
    const { problems } = await dlq.resend({}, {}, interruptedAt(admin, 4, recreate));
    assert.match(problems[0].reason, /the key now has another value/);
  },
  COMPACTED,
);

scenario(
  "a key is not revived if compaction removes its tombstone between two rounds",
  "forgetful",
  async (dlq, admin) => {
    await failAll(dlq, 2001);
    const deleteAndClean = async (): Promise<void> => {
      await dlq.write(dlq.origin, [{ key: "k2000", value: null }]);
      do {
        await dlq.write(dlq.origin, [{ key: "filler", value: "closes a segment" }]);
        await admin.runtime.pause(8000);
      } while ((await dlq.read(dlq.origin)).some(({ key }) => key === "k2000"));
    };
    const { problems } = await dlq.resend({}, {}, interruptedAt(admin, 4, deleteAndClean));
    assert.match(problems[0].reason, /the key has since been deleted/);
  },
  { ...COMPACTED, "delete.retention.ms": "1000", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0" },
);

scenario(
  "keys that the dead letters lack are checked in later rounds too",
  "keyless",
  async (dlq) => {
    const records = Array.from({ length: 2002 }, (_, at) => ({ key: `k${at}`, value: "old" }));
    await dlq.write(dlq.origin, [...records, { key: "k2001", value: "new" }]);
    await dlq.write(
      dlq.topic,
      records.map((_, at) => ({ value: null, headers: from(dlq, at, "__dlq.errors.") })),
    );
    const { sent, problems } = await dlq.resend();
    assert.deepEqual([sent, problems.map(({ first }) => first)], [2001, ["0@2001"]]);
  },
  COMPACTED,
);
