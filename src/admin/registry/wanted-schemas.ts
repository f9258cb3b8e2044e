import type { NewSchema } from "./registry-reports.ts";
import type { Subjects } from "./subjects.ts";

/** A schema that a subject must have. */
export interface WantedSchema extends NewSchema {
  readonly subject: string;
  readonly compatibility: string | undefined;
}

/** Registers a schema, unless its subject has or has had it. */
export async function registerIfNew(subjects: Subjects, schema: WantedSchema): Promise<void> {
  const { subject, compatibility } = schema;
  if (await subjects.hasHad(subject, schema)) return;
  if (compatibility !== undefined && compatibility !== (await subjects.level(subject)))
    await subjects.setLevel(subject, compatibility);
  await subjects.register(subject, schema);
}
