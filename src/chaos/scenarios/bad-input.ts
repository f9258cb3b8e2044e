// Scenarios with records that the program must not handle.

import { PARTITIONS, render } from "../inputs/templates.ts";
import type { Trial } from "../trial/trial.ts";
import type { Injection } from "./injection.ts";
import { FIRST_WAVE } from "./moments.ts";

export async function abortedInput(trial: Trial): Promise<Injection> {
  const aborted = await trial.feed(FIRST_WAVE, "abort");
  await trial.feed(FIRST_WAVE);
  return { when: `${aborted.length} records were written to the input in a transaction that was aborted.`, aborted };
}

export async function poison(trial: Trial): Promise<Injection> {
  const { client, encodings } = trial.stage;
  // The fetches that already wait get the first records. The next ones get invalid and valid records together.
  const fetches = trial.holdRequests({ apis: ["Fetch"] });
  await trial.feed(PARTITIONS);
  for (const { topic, key } of trial.options.sources) {
    const records = [Uint8Array.of(0xff, 0xfe, 0x00, 0x80, 0x7b), null].flatMap((value) =>
      Array.from({ length: PARTITIONS }, (_, partition) => ({ partition, key: render(key, 0, 0), value })),
    );
    await client.produce(topic, records, { keySchema: encodings.get(topic)?.keySchema });
  }
  await trial.feed(FIRST_WAVE);
  fetches.stop();
  for (const fetch of fetches.held) fetch.release();
  return { when: "Each partition got a record with invalid bytes and a record without a value (a tombstone)." };
}
