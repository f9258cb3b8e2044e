import { readFile } from "node:fs/promises";
import { parseAssignments } from "../../admin/topics/assignments.ts";
import type { BrokerPlan, ClusterPlan } from "../../cluster/plan.ts";
import type { Property } from "../../core/config/properties.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { DIRECTORY_PROPERTIES, RESERVED_PROPERTIES, type UpOptions } from "../commands/up.ts";
import { note } from "../output/output.ts";

export type PropertyOptions = Pick<UpOptions, "config" | "set" | "engine" | "dataDir"> & {
  /** Properties of a compose file, which all others override. */
  readonly base?: { readonly label: string; readonly properties: Readonly<Record<string, string>> } | undefined;
};

/** The origin of a property, for error messages. */
interface Source {
  readonly where: string;
  readonly property: Property;
  /** Name of the environment variable; null if the property has another origin. */
  readonly variable: string | null;
}
type Sources = Map<string, Source>;

/**
 * Returns the properties for all brokers. Properties from --set override those from environment
 * variables, which override those from --config. The file or the variables may have been written
 * for another purpose, so properties that the cluster sets itself are ignored with a warning, as
 * are unknown and invalid variables. All other errors are reported before anything starts.
 */
export async function brokerPropertiesFrom(options: PropertyOptions): Promise<Record<string, string>> {
  const hasVariables = Object.keys(process.env).some((name) => name.startsWith("KAFKA_"));
  // Avoid loading the config definitions unless they are needed.
  if ((options.config ?? options.base) === undefined && options.set.length === 0 && !hasVariables) return {};
  const sources = await collectSources(options);
  ignoreReservedProperties(sources, options.dataDir);
  if (sources.size > 0) await validateAndWarn(sources, options.engine);
  return Object.fromEntries([...sources].map(([name, { property }]) => [name, property.value]));
}

async function collectSources(options: PropertyOptions): Promise<Sources> {
  const [{ badEscapeReason, parseProperties }, { decodeProperties }, { environmentProperties }] = await Promise.all([
    import("../../core/config/properties.ts"),
    import("../../core/config/file-text.ts"),
    import("../../core/config/environment.ts"),
  ]);
  const sources: Sources = new Map();
  for (const [name, value] of Object.entries(options.base?.properties ?? {}))
    sources.set(name, { where: `${options.base?.label}:`, property: { value, line: 0 }, variable: null });
  if (options.config !== undefined) {
    const where = `--config ${options.config}:`;
    for (const [name, property] of parseProperties(decodeProperties(await readConfigFile(options.config)))) {
      const { line, badEscape } = property;
      if (badEscape !== undefined) {
        throw new Failure(`${where} ${name} (line ${line}): ${badEscapeReason(badEscape)}.`, "", ExitCode.usage);
      }
      sources.set(name, { where, property, variable: null });
    }
  }
  for (const [name, { value, variable }] of environmentProperties(process.env)) {
    sources.set(name, { where: `environment variable ${variable}:`, property: { value, line: 0 }, variable });
  }
  for (const [name, value] of Object.entries(parseAssignments(options.set, "--set"))) {
    if (RESERVED_PROPERTIES.has(name.trim())) {
      throw new Failure(
        `--set ${name}=${value}: the cluster sets ${name} itself, from its brokers and ports.`,
        "Use --brokers, --port, --data-dir or --advertise, or run individual nodes with `holdfast serve`.",
        ExitCode.usage,
      );
    }
    sources.set(name.trim(), { where: "--set", property: { value: value.trim(), line: 0 }, variable: null });
  }
  return sources;
}

async function readConfigFile(path: string): Promise<Uint8Array> {
  try {
    return await readFile(path);
  } catch (error) {
    throw new Failure(`--config ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}

/** Removes properties that the cluster sets itself, with one warning for all of them. */
function ignoreReservedProperties(sources: Sources, dataDir: string | undefined): void {
  const reserved = [...sources].filter(([name]) => RESERVED_PROPERTIES.has(name));
  if (reserved.length === 0) return;
  for (const [name] of reserved) sources.delete(name);
  const reservedNames = (areDirectories: boolean): string =>
    reserved
      .filter(([name]) => DIRECTORY_PROPERTIES.has(name) === areDirectories)
      .map(([name, { variable }]) => variable ?? name)
      .join(", ");
  const otherNames = reservedNames(false);
  const directories = reservedNames(true);
  const sentences: string[] = [];
  if (otherNames !== "") sentences.push(`Ignored, because the cluster sets them itself: ${otherNames}.`);
  if (directories !== "") {
    const data = dataDir === undefined ? "deleted at exit (--data-dir DIR keeps it)" : `kept in ${dataDir}`;
    sentences.push(`Ignored: ${directories}. The data is ${data}.`);
  }
  note(sentences.join(" "));
}

/**
 * Removes unknown and invalid environment variables, with one warning for all of them. Throws a
 * `Failure` for all other errors.
 */
async function validateAndWarn(sources: Sources, engine: UpOptions["engine"]): Promise<void> {
  const removed = await removeInvalidVariables(sources, engine);
  // Apache Kafka supports all properties and validates their combinations itself.
  if (engine === "holdfast") {
    removed.push(...(await validateTogether(sources)));
    const ignored = (await import("../../core/config/unsupported.ts")).describeIgnoredConfigs(sources.keys());
    if (ignored !== null) note(ignored);
  }
  if (removed.length > 0) note(`Ignored environment variables: ${removed.join("; ")}.`);
}

/**
 * Checks each property separately. Removes invalid environment variables, because they may belong
 * to another application, and returns descriptions of them for the warning.
 */
async function removeInvalidVariables(sources: Sources, engine: UpOptions["engine"]): Promise<string[]> {
  const [{ brokerDefinitions }, { parseValue }, { describeUnknownConfig }] = await Promise.all([
    import("../../core/config/catalogue.ts"),
    import("../../core/config/values.ts"),
    import("../../core/config/unsupported.ts"),
  ]);
  const messages: string[] = [];
  const unknown = new Map<string, string[]>();
  for (const [name, { variable, property }] of [...sources]) {
    if (variable === null) continue;
    const definition = brokerDefinitions.get(name);
    if (definition !== undefined) {
      const { reason } = parseValue(definition, property.value);
      if (reason === null) continue;
      messages.push(`${variable}=${definition.isSensitive ? "[hidden]" : property.value} (${reason})`);
    } else {
      // Apache Kafka plugins may define their own properties.
      const why = engine === "kafka" ? null : describeUnknownConfig(name);
      if (why === null) continue;
      unknown.set(why, [...(unknown.get(why) ?? []), variable]);
    }
    sources.delete(name);
  }
  return [...messages, ...[...unknown].map(([why, variables]) => `${variables.join(", ")} (${why})`)];
}

/**
 * Validates the properties in combination with those that the cluster sets, as a node would.
 * Removes invalid environment variables and returns descriptions of them for the warning.
 */
async function validateTogether(sources: Sources): Promise<string[]> {
  const [{ nodeConfigFrom }, { brokerProperties }, { PROCESS_FILES: files }] = await Promise.all([
    import("../../core/config/node-config-from.ts"),
    import("../../cluster/plan.ts"),
    import("../../runtime/process/config-files.ts"),
  ]);
  const reserved = Object.entries(brokerProperties(PLAN, BROKER)).map(
    ([name, value]) => [name, { value, line: 0 }] as const,
  );
  const validate = (except: string | null = null) => {
    const given = [...sources]
      .filter(([name]) => name !== except)
      .map(([name, each]) => [name, each.property] as const);
    return nodeConfigFrom({ properties: new Map([...reserved, ...given]), files, workingDirectory: "/" });
  };
  const sentenceOf = ({ name, message }: { name: string; message: string }): string =>
    `${sources.get(name)?.where ?? "In combination with the cluster's properties:"} ${message}`;
  const removed: string[] = [];
  for (;;) {
    const { problems, warnings } = validate();
    if (problems.length === 0) {
      for (const warning of warnings) if (sources.has(warning.name)) note(sentenceOf(warning));
      return removed;
    }
    const variables = [...sources.keys()].filter((name) => sources.get(name)?.variable !== null);
    const invalidName = variables.find((name) => validate(name).problems.length < problems.length);
    if (invalidName === undefined) throw new Failure(problems.map(sentenceOf).join("\n"), "", ExitCode.usage);
    const problem = problems.find(({ name }) => name === invalidName) ?? problems[0];
    const about = problem.name === invalidName ? "" : `${problem.name}: `;
    removed.push(`${sources.get(invalidName)?.variable} (${about}${problem.reason})`);
    sources.delete(invalidName);
  }
}

/**
 * A placeholder broker. Its addresses are arbitrary, because only the other properties are
 * validated.
 */
const BROKER: BrokerPlan = {
  id: 1,
  port: 9092,
  controllerPort: 19092,
  httpPort: null,
  advertisedPorts: [],
  dataDir: "/broker-1",
  configFile: "",
  logFile: "",
};
const PLAN: Omit<ClusterPlan, "ports"> = {
  clusterId: "",
  directory: "/",
  ephemeral: true,
  host: "127.0.0.1",
  secondHost: null,
  brokers: [BROKER],
  consolePort: null,
  properties: {},
  advertise: [],
};
