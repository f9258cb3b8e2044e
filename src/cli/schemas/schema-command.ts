import { readFile } from "node:fs/promises";
import { Command, Option } from "commander";
import type { NewSchema } from "../../admin/registry/registry-reports.ts";
import { detectSchemaType, parseReference, parseSchemaChoice } from "../../admin/registry/schema-choice.ts";
import type { SchemaRegistry } from "../../admin/registry/schema-registry.ts";
import type { Subjects } from "../../admin/registry/subjects.ts";
import { parseAssignment } from "../../admin/topics/assignments.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { indentJson } from "../../schemas/json-text.ts";
import { COMPATIBILITY_LEVELS } from "../../schemas/levels.ts";
import { assignment, each, nonEmptyName, schemaRegistryOption } from "../options.ts";
import { note, print, printJson, table } from "../output/output.ts";
import type { RegistryChoice } from "../which-registry.ts";
import { addCommonOptions, type CommonOptions } from "../with-admin.ts";

type Options = CommonOptions & RegistryChoice;
type FileOptions = Options & { readonly type?: string; readonly reference: readonly string[] };

export function define(): Command {
  const schema = new Command("schema").description("list, register and check the schemas in the registry");
  const subjectName = nonEmptyName("subject");
  const subcommand = (name: string, description: string): Command =>
    addCommonOptions(schema.command(name).description(description)).addOption(schemaRegistryOption());
  const withFile = (command: Command): Command =>
    command
      .argument("<subject>", "name of the subject, such as orders-value", subjectName)
      .argument("<file>", "file with the schema; - for standard input")
      .addOption(
        new Option("--type <type>", "type of the schema (default: detected)").choices(["avro", "protobuf", "json"]),
      )
      .option(
        "--reference <name=subject>",
        "a schema that this one uses, NAME=SUBJECT[@VERSION]; repeatable",
        each(assignment("--reference")),
        [],
      );
  subcommand("list", "list the subjects").action(list);
  subcommand("get", "print a schema").argument("<subject>", "SUBJECT[@VERSION]", subjectName).action(get);
  withFile(subcommand("register", "add a version to a subject")).action(register);
  withFile(subcommand("check", "exit with code 1 if a schema is not compatible with a subject"))
    .option("--allow-new", "succeed if the subject has no versions yet")
    .action(check);
  subcommand("compatibility", "show or set the compatibility level")
    .argument("[subject]", "name of the subject (default: the whole registry)", subjectName)
    .addOption(new Option("--set <level>", "the new level").choices(COMPATIBILITY_LEVELS))
    .action(compatibility);
  subcommand("delete", "delete a subject or one version; records can still be decoded")
    .argument("<subject>", "SUBJECT[@VERSION]", subjectName)
    .option("--permanent", "remove what was deleted before, so that its records can no longer be decoded")
    .action(remove);
  return schema.addHelpText(
    "after",
    `
Examples:
  holdfast schema register orders-value order.avsc
  holdfast schema check orders-value order.proto --reference money.proto=money
  holdfast schema get orders-value@1`,
  );
}

async function subjectsOf(options: Options): Promise<Subjects> {
  return (await registryOf(options)).subjects;
}

async function registryOf(options: Options): Promise<SchemaRegistry> {
  const [{ requireRegistry }, { SchemaRegistry }] = await Promise.all([
    import("../which-registry.ts"),
    import("../../admin/registry/schema-registry.ts"),
  ]);
  return new SchemaRegistry(await requireRegistry(options));
}

async function list(options: Options): Promise<void> {
  const subjects = await (await subjectsOf(options)).list(Number.POSITIVE_INFINITY);
  const rows = subjects.map(({ name, type, version }) => [name, type, version ?? ""]);
  if (options.json) printJson(subjects.map(({ name, ...rest }) => ({ subject: name, ...rest })));
  else if (rows.length > 0) print(table(["subject", "type", "version"], rows));
}

async function get(choice: string, options: Options): Promise<void> {
  const wanted = parseSchemaChoice(choice);
  const found = await (await subjectsOf(options)).fetchVersion(wanted.subject, String(wanted.version));
  const { subject, version, id, schemaType: type = "AVRO", references = [], schema } = found;
  if (options.json) printJson({ subject, version, id, type, references, schema });
  else print(indentJson(schema) ?? schema.trim());
}

async function register(subject: string, file: string, options: FileOptions): Promise<void> {
  const schema = await readSchema(file, options);
  const { id, knownVersion, warnings } = await (await registryOf(options)).register(subject, schema);
  if (options.json) return printJson({ subject, id, knownVersion, warnings });
  print(
    knownVersion === null
      ? `Registered schema ${id} in ${subject}.`
      : `Schema ${id} is already version ${knownVersion} of ${subject}.`,
  );
  for (const warning of warnings) note(`Warning: ${warning}`);
}

async function check(
  subject: string,
  file: string,
  options: FileOptions & { readonly allowNew?: boolean },
): Promise<void> {
  const schema = await readSchema(file, options);
  const registry = await registryOf(options);
  const { isCompatible, messages, warnings } = await registry.check(subject, schema);
  const isNew = isCompatible && !(await registry.subjects.hasVersions(subject));
  if (isNew && !options.allowNew)
    throw new Failure(
      `${subject} has no versions, so nothing was checked.`,
      "`holdfast schema list` shows all subjects. Add --allow-new for a new one.",
    );
  if (options.json) printJson({ subject, compatible: isCompatible, messages, warnings });
  else if (isNew) print(`${subject} has no versions, so any schema is compatible with it.`);
  else print([`The schema is ${isCompatible ? "" : "not "}compatible with ${subject}.`, ...messages].join("\n  "));
  if (!options.json) for (const warning of warnings) note(`Warning: ${warning}`);
  if (!isCompatible) process.exitCode = ExitCode.failure;
}

async function compatibility(name: string | undefined, options: Options & { readonly set?: string }): Promise<void> {
  const [subjects, subject] = [await subjectsOf(options), name ?? null];
  if (options.set !== undefined) await subjects.setLevel(subject, options.set);
  const level = options.set ?? (await subjects.level(subject));
  if (options.json) printJson({ subject, compatibility: level });
  else print(level);
}

async function remove(choice: string, options: Options & { readonly permanent?: boolean }): Promise<void> {
  const subjects = await subjectsOf(options);
  const { subject, version: wanted } = parseSchemaChoice(choice);
  let version: number | null = null;
  if (choice !== subject)
    version = wanted === "latest" ? (await subjects.fetchVersion(subject, wanted)).version : wanted;
  await subjects.delete(subject, version, options.permanent);
  if (options.json) printJson({ subject, version, deleted: true });
  else print(`Deleted ${version === null ? "subject" : `version ${version} of`} ${subject}.`);
}

async function readSchema(file: string, options: FileOptions): Promise<NewSchema> {
  let schema: string;
  try {
    schema = decodeTextFile(file === "-" ? Buffer.concat(await process.stdin.toArray()) : await readFile(file));
  } catch (error) {
    throw new Failure(`The schema ${file} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
  if (schema.trim() === "") throw new Failure(`The schema ${file} is empty.`, "", ExitCode.usage);
  const type = (options.type?.toUpperCase() as NewSchema["type"] | undefined) ?? detectSchemaType(schema, file);
  if (type === null)
    throw new Failure(
      `The type of the schema ${file} is not clear.`,
      "Add --type avro, protobuf or json.",
      ExitCode.usage,
    );
  const references = options.reference.map((word) => parseReference(...parseAssignment(word, "--reference")));
  return { type, schema, references };
}
