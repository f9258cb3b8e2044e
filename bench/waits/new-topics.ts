import { setTimeout as pause } from "node:timers/promises";
import { type Comparisons, Workbench } from "./workbench.ts";

export const NEW_TOPIC = "a new topic and its first record";
const BROKERS = 3;
const TURNS = 20;
/** Share of a core below which the brokers have created the files of their partitions. */
const IDLE_SHARE = 0.3;
const PARTITIONS_PER_TOPIC = 100;

/** Compares the brokers' processor time for a new topic beside `partitions` idle ones with that in an empty cluster. */
export async function compareNewTopics(partitions: number): Promise<Comparisons> {
  const idle = Array.from({ length: partitions / PARTITIONS_PER_TOPIC }, (_, i) => `idle-${i}:${PARTITIONS_PER_TOPIC}`);
  const options = idle.flatMap((topic) => ["--topic", topic]);
  const ours = await Workbench.run(options, costOfNewTopic, BROKERS);
  return { [NEW_TOPIC]: { ours, peer: await Workbench.run([], costOfNewTopic, BROKERS) } };
}

async function costOfNewTopic(bench: Workbench): Promise<number> {
  const createTopics = (prefix: string): Promise<number> =>
    bench.cost(`for i in $(seq ${TURNS}); do
      holdfast topic create ${prefix}-$i --partitions 3; echo first | kcat -P -t ${prefix}-$i; done`);
  while ((await bench.brokerCost(() => pause(1000))) > IDLE_SHARE);
  await createTopics("warm");
  return (await bench.brokerCost(() => createTopics("timed"))) / TURNS;
}
