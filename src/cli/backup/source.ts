import type { Admin } from "../../admin/admin.ts";
import { type CutSource, Cutter } from "../../admin/backup/cut.ts";
import { printable } from "../output/damage-text.ts";
import { note } from "../output/output.ts";

export interface SourceOptions {
  readonly newBrokers?: readonly number[];
}

/** Returns the source of cuts that the options select. For another Kafka, prints what does not carry over. */
export async function chooseSource(
  admin: Admin,
  { newBrokers }: SourceOptions,
  patienceMs?: number,
): Promise<CutSource> {
  if (newBrokers === undefined) return new Cutter(admin, patienceMs);
  const { KafkaSource } = await import("../../admin/backup/kafka-source.ts");
  const onNote = (text: string): void => note(printable(text));
  const source = new KafkaSource(admin, newBrokers, { patienceMs, onNote });
  for (const text of await source.describe()) onNote(text);
  return source;
}
