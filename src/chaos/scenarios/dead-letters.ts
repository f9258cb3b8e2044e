// A write to the dead-letter topic fails.

import { idsCarried } from "../dependencies/writes.ts";
import { PARTITIONS } from "../inputs/templates.ts";
import type { Input } from "../ledger.ts";
import type { Trial } from "../trial/trial.ts";
import { sendFails } from "./failed-sends.ts";
import type { Injection } from "./injection.ts";
import { CONFIRMATION_MS, FIRST_WAVE, holdWrites } from "./moments.ts";

export async function deadLetterFails(trial: Trial): Promise<Injection> {
  const { ledger } = trial;
  const { held, stop } = holdWrites(trial.deadLetters ?? {});
  const hasGivenUp = async (): Promise<boolean> => {
    await trial.until(() => held.length > 0 || trial.inputs.every((input) => ledger.isDone(input)), trial.patienceMs);
    return trial.until(() => held.length > 0, trial.scaled(CONFIRMATION_MS));
  };
  const invalid = await feedInvalid(trial);
  await trial.feed(FIRST_WAVE);
  // Some programs skip invalid records, and give up only on those whose output fails.
  if (!(await hasGivenUp()) && trial.output.hold !== undefined) await sendFails(trial).then(hasGivenUp);
  stop();
  const known = new Set([...invalid, ...trial.inputs].map(({ id }) => id));
  const ids = (held[0]?.contents?.() ?? []).flatMap((bytes) => [...idsCarried(bytes, known)]);
  if (ids.length > 0) held[0].fail("fatal");
  for (const write of held) write.release();
  if (ids.length === 0)
    return {
      when: "Your program got invalid records.",
      missed: "The program wrote no dead letter with a record's id.",
    };
  // A program may skip an invalid record, so it owes only those that it has tried to keep.
  for (const list of [trial.inputs, ledger.inputs]) list.push(...invalid.filter(({ id }) => ids.includes(id)));
  const when = `A write to "${trial.options.deadLetter}" was rejected with UNKNOWN_SERVER_ERROR, which clients do not retry.`;
  return { when };
}

/** Writes records that no format can parse, but in which an id can be recognized. */
async function feedInvalid({ records, ledger, stage, scenario }: Trial): Promise<Input[]> {
  const inputs: Input[] = [];
  for (const { id, topic, key } of records.take(PARTITIONS, ledger.pattern, null)) {
    const record = { partition: id % PARTITIONS, key, value: Buffer.from(`\xff\xfe ${id} {`, "latin1") };
    const [position] = await stage.client.produce(topic, [record], {
      keySchema: stage.encodings.get(topic)?.keySchema,
    });
    inputs.push({ id, scenario, topic, key, ...position, isInvalid: true });
  }
  return inputs;
}
