import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { parseAssignments } from "../../admin/topics/assignments.ts";
import { environmentProperties } from "../../core/config/environment.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { parseProperties } from "../../core/config/properties.ts";
import type { Logger } from "../../core/ports/index.ts";
import { decodeInventory, INVENTORY_FILE } from "../../core/storage/inventory/inventory.ts";
import type { Seed } from "../../embedded/seed/seed-file.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import type { ServeOptions } from "../../runtime/process/node-process.ts";
import { note, print } from "../output/output.ts";
import { newClusterId } from "./container-cluster-id.ts";
import { containerProperties, isProbablyAlone, isSingleNode } from "./container-properties.ts";
import { takeSeed } from "./container-seed.ts";
import { findDataDirectory } from "./data-volume.ts";
import { FirstStart } from "./first-start.ts";
import { describeIgnoredVariables } from "./ignored-variables.ts";
import { applyMountedConfig } from "./mounted-config.ts";
import { addOwnLogin, checkSingleNode } from "./single-node.ts";
import { describeUnusedFile, findUnusedFiles, isMissed, restrictsAccess, type UnusedFile } from "./unused-files.ts";

const FIELDS = { component: "container" };
const LEGACY_ADDRESS_VARIABLES = ["KAFKA_", "KAFKA_CFG_"].flatMap((prefix) => [
  `${prefix}ADVERTISED_HOST_NAME`,
  `${prefix}ADVERTISED_PORT`,
]);

/** The kinds of unused files that a start reports. `doctor` reports all. */
const NOTABLE: readonly UnusedFile["kind"][] = ["broker config", "JAAS file", "JVM config", "init script"];

export interface ContainerCommand extends ServeOptions {
  readonly ignoreVariables?: boolean;
}

/** Returns the options of `serve --container`, and adds the image's defaults to the environment. */
export async function containerOptions(command: ContainerCommand): Promise<ServeOptions> {
  const readyFile = process.env.HOLDFAST_READY_FILE;
  const removeReadyFile = (): void => void (readyFile && rmSync(readyFile, { force: true }));
  removeReadyFile();
  const seed = await takeSeed(process.env);
  const { options, given, isSingle, unused, ignoredVariables } = applyImageDefaults(command);
  for (const file of unused) if (NOTABLE.includes(file.kind)) note(describeUnusedFile(file));
  const missed = unused.filter((file) => isMissed(file, options.config !== undefined));
  const hasUnusedConfig = missed.length > 0;
  const lostSettings = [...ignoredVariables, ...missed.filter(restrictsAccess).map(describeUnusedFile)];
  const directories = directoriesOf(given);
  const storedId = directories.map(storedClusterId).find(Boolean);
  const firstStart = new FirstStart(directories[0], storedId !== undefined);
  if (seed !== null) firstStart.begin();
  const onReady = async (config: NodeConfig, logger: Logger): Promise<void> => {
    const isNew = firstStart.isPending;
    if (seed !== null && config.isBroker && !(await trySeed(seed, config, logger, { isSingle, isNew }))) return;
    firstStart.end();
    try {
      if (readyFile) writeFileSync(readyFile, "");
      for (const event of ["SIGTERM", "SIGINT", "exit"]) process.once(event, removeReadyFile);
    } catch (error) {
      logger.warn(`HOLDFAST_READY_FILE cannot be written: ${messageOf(error)}`, FIELDS);
    }
    // Each Kafka module of Testcontainers waits for one of these lines of Apache Kafka.
    print(`Transitioning from RECOVERY to RUNNING\n[KafkaServer id=${config.nodeId}] started\nKafka Server started`);
  };
  const voters = given.get("controller.quorum.voters");
  const founders = voters === undefined ? process.env.KAFKA_INITIAL_CONTROLLERS || undefined : undefined;
  const clusterId = options.clusterId ?? storedId ?? newClusterId(voters ?? founders);
  // A node that is not among the initial controllers joins their quorum.
  const isFounder = founders?.split(",").some((each) => Number.parseInt(each, 10) === Number(given.get("node.id")));
  return {
    ...options,
    clusterId,
    initialControllers: isFounder && founders,
    hasUnusedConfig,
    lostSettings,
    onReady,
  };
}

/** Adds the mounted files to the options, and the image's defaults to the environment. Changes no file. */
export function applyImageDefaults(command: ContainerCommand): {
  options: ServeOptions;
  given: ReadonlyMap<string, string>;
  isSingle: boolean;
  unused: readonly UnusedFile[];
  ignoredVariables: readonly string[];
} {
  const root = mountRoot(command);
  const options = root === undefined ? command : withMountedConfig(command, root);
  const overrides = parseAssignments(options.set, "--set");
  const given = new Map([
    ...(options.config === undefined ? [] : propertiesIn(options.config)),
    ...[...environmentProperties(process.env)].map(([name, { value }]) => [name, value] as const),
    ...Object.entries(overrides),
  ]);
  const dataDirectory = findDataDirectory();
  const ignoredVariables = describeIgnoredVariables(process.env, directoriesOf(given)[0] ?? dataDirectory);
  const isSingle = isSingleNode(given);
  if (isSingle) checkSingleNode(given);
  if (isSingle || isProbablyAlone(given)) addOwnLogin(given, process.env);
  const set = [...options.set];
  for (const [name, value] of containerProperties(given, dataDirectory)) {
    if (name in overrides) set.push(`${name}=${value}`);
    else process.env[`KAFKA_${name.toUpperCase().replaceAll(".", "_")}`] = value;
    given.set(name, value);
  }
  // The node would warn that it ignores these variables.
  if (given.has("advertised.host.name")) for (const name of LEGACY_ADDRESS_VARIABLES) delete process.env[name];
  const unused = root === undefined ? [] : findUnusedFiles(root, options.config, given);
  return { options: { ...options, set }, given, isSingle, unused, ignoredVariables };
}

/** Only the image looks for mounted files, because elsewhere these paths may belong to an installed Apache Kafka. */
function mountRoot({ config, ignoreVariables }: ContainerCommand): string | undefined {
  const root = process.env.HOLDFAST_IMAGE_ROOT?.replace(/\/$/, "");
  if (ignoreVariables === true) return root ?? "";
  return config === undefined ? root : undefined;
}

function withMountedConfig(options: ServeOptions, root: string): ServeOptions {
  const { config, set } = applyMountedConfig(root, process.env, options.config);
  return { ...options, config, set: [...set, ...options.set] };
}

/**
 * Applies the seed, and returns whether the node keeps running. A failure stops only a new node,
 * because clients may need the data of any other.
 */
async function trySeed(
  seed: Seed,
  config: NodeConfig,
  logger: Logger,
  { isSingle, isNew }: { isSingle: boolean; isNew: boolean },
): Promise<boolean> {
  let isStopping = false;
  for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => (isStopping = true));
  try {
    const { seedNode } = await import("../../embedded/seed/node-seed.ts");
    await seedNode(seed, config, !isSingle, (text) => logger.warn(text, FIELDS));
  } catch (error) {
    if (isStopping) return false;
    logger.error("KAFKA_CREATE_TOPICS or HOLDFAST_SEED_FILE could not be applied.", {
      ...FIELDS,
      reason: error instanceof Failure ? `${error.message} ${error.advice}`.trim() : messageOf(error),
    });
    if (!isNew) return true;
    process.once("exit", () => (process.exitCode = 1));
    process.emit("SIGTERM");
  }
  return !isStopping;
}

function directoriesOf(given: ReadonlyMap<string, string>): string[] {
  const lists = [given.get("metadata.log.dir"), given.get("log.dirs") ?? given.get("log.dir")];
  return lists.flatMap((list) => list?.split(",") ?? []).map((each) => each.trim());
}

/** The inventory has the id too, and the node restores a lost `meta.properties` from it. */
function storedClusterId(directory: string): string | undefined {
  const inventory = `${directory}/${INVENTORY_FILE}`;
  const id = propertiesIn(`${directory}/meta.properties`).get("cluster.id");
  if (id !== undefined || !("text" in PROCESS_FILES.read(inventory))) return id;
  return decodeInventory(readFileSync(inventory))?.head.clusterId;
}

/** Returns a file's properties, or none if it cannot be read, which the node reports itself. */
function propertiesIn(path: string): Map<string, string> {
  const file = PROCESS_FILES.read(path);
  return new Map([...parseProperties("text" in file ? file.text : "")].map(([name, { value }]) => [name, value]));
}
