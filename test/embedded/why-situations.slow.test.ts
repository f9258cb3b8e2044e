import assert from "node:assert/strict";
import { before, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { Explanation } from "../../src/admin/reports.ts";
import { createTopic, deleteTopics } from "../../src/admin/topics/topics.ts";
import { why } from "../../src/admin/why/why.ts";
import { brokerAddresses } from "../../src/console/server/target.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { PROTOCOLS, type Protocol, ScriptedConsumer } from "../support/scripted-consumer.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { sampleSize } from "../support/variants.ts";
import { RECORD, SITUATIONS, type Stage, type Truth } from "../support/why-situations.ts";

const WATCH_MS = 500;
/** Every ten consecutive seeds cover each protocol on a quiet and on a busy topic. */
const SEEDS_PER_SITUATION = sampleSize(1, 20);

let simulated: SimulatedConsole;

before(async () => {
  simulated = await SimulatedConsole.start();
  // With a slow network, the log and the committed offset move between any two requests of `why`.
  simulated.cluster.setDelays(3000, 40);
  await simulated.admin((admin) =>
    createTopic(admin, { name: "other", partitions: 1, replicationFactor: 1 }, {}, false),
  );
});

/** Stages a situation on a new topic and group, and asks `why`. */
async function explain(
  admin: Admin,
  arrange: (stage: Stage) => Promise<Truth>,
  seed: number,
): Promise<{ truth: Truth; found: Explanation; protocol: Protocol; isBusy: boolean }> {
  const { runtime } = admin;
  const random = new SeededRandom(seed);
  const [protocol, isBusy] = [PROTOCOLS[seed % PROTOCOLS.length], seed % 2 === 1];
  const [topic, group] = [`topic-${seed}`, `group-${seed}`];
  const clients: Admin[] = [];
  const connect = async (): Promise<Admin> => {
    clients.push(await Admin.connect(brokerAddresses(simulated.cluster), "service", undefined, runtime));
    return clients[clients.length - 1];
  };
  const newConsumer = async () => new ScriptedConsumer(await connect(), protocol, group, `member-${clients.length}`);
  const loops: Promise<void>[] = [];
  let isAnswered = false;
  const keepDoing = (step: () => Promise<unknown>): void => {
    const repeat = async (): Promise<void> => {
      while (!isAnswered) await step();
    };
    loops.push(repeat());
  };
  await createTopic(admin, { name: topic, partitions: 1, replicationFactor: 1 + random.below(3) }, {}, false);
  const ports = await runtime.recordPorts();
  const sender = new RecordSender(await connect(), topic, ports, 0);
  await sender.open();
  let end = 0;
  const write = async (count: number): Promise<void> => {
    end = (await sender.sendTo(0, Array(count).fill(RECORD)))[0].baseOffset + count;
  };
  await write(2 + random.below(20));
  const offset = 1 + random.below(end - 1);
  if (isBusy) keepDoing(() => write(1 + random.below(5)));
  try {
    const consumer = await newConsumer();
    const truth = await arrange({
      admin,
      topic,
      group,
      protocol,
      consumer,
      offset,
      end: () => end,
      newConsumer,
      keepDoing,
    });
    const question = { topic, partition: 0, offset: truth.offset ?? offset, group };
    return { truth, found: await why(await connect(), ports, question, WATCH_MS), protocol, isBusy };
  } finally {
    isAnswered = true;
    await Promise.all(loops);
    for (const client of clients) client.close();
    await deleteTopics(admin, [topic]);
  }
}

for (const [index, [title, arrange]] of Object.entries(SITUATIONS).entries()) {
  test(`\`why\` names or lists the true cause if ${title}`, async () => {
    for (let round = 0; round < SEEDS_PER_SITUATION; round++) {
      const seed = 101 * index + round + 1;
      const { truth, found, protocol, isBusy } = await simulated.admin((admin) => explain(admin, arrange, seed));
      const context = `seed ${seed}, ${protocol}, ${isBusy ? "busy" : "quiet"}: ${found.message}`;
      assert.equal(found.reason, truth.reason, context);
      const causes: string[] = found.possible.length === 0 ? [found.reason] : found.possible.map(({ cause }) => cause);
      assert.ok(causes.includes(truth.cause), `${truth.cause} is missing; ${context}`);
      for (const { description } of found.possible) assert.ok(found.message.includes(description), context);
    }
  });
}
