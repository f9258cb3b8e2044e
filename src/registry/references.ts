import { MAX_REFERENCES, SchemaError } from "../schemas/limits.ts";
import type { Reference } from "../schemas/typed-value.ts";
import { Code, RegistryError } from "./errors.ts";
import { formatOf } from "./formats.ts";
import type { SchemaContent } from "./schema-content.ts";
import type { RegistryState } from "./state.ts";
import { contextOf, qualify } from "./subject-names.ts";

/** Maximum length of a schema together with all that it references, in characters. */
const MAX_SCHEMA_LENGTH = 1_000_000;

export type SubjectSchema = SchemaContent & { readonly subject: string };

export function parseSchema(state: RegistryState, content: SubjectSchema, isStrict = false): unknown {
  return formatOf(content.schemaType).parse(content.schema, referencedTexts(state, content), isStrict);
}

/**
 * Returns the schemas that `root` references, directly or not, each after those that it uses. Throws
 * if one is missing or they exceed a limit.
 */
export function referencedTexts(state: RegistryState, root: SubjectSchema): Reference[] {
  const found: Reference[] = [];
  const names = new Set<string>();
  const visit = ({ subject: owner, references = [] }: SubjectSchema): void => {
    for (const { name, subject, version } of references) {
      if (names.has(name)) continue;
      if (names.add(name).size > MAX_REFERENCES)
        throw new SchemaError(`it references more than ${MAX_REFERENCES} schemas`);
      const qualified = qualify(subject, contextOf(owner));
      const target = state.issued?.version(qualified, version) ?? state.version(qualified, version, true);
      if (target === undefined) throw missingReference(subject, version);
      visit(target);
      found.push({ name, text: target.schema });
    }
  };
  visit(root);
  const length = found.reduce((sum, { text }) => sum + text.length, root.schema.length);
  if (length <= MAX_SCHEMA_LENGTH) return found;
  const what = found.length === 0 ? "The schema has" : "The schema and its references have";
  throw new RegistryError(Code.schemaTooLarge, `${what} ${length} characters; the limit is ${MAX_SCHEMA_LENGTH}.`);
}

export function missingReference(subject: string, version: number): SchemaError {
  return new SchemaError(`it references version ${version} of the subject '${subject}', which does not exist`);
}
