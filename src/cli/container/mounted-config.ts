// The files that users of apache/kafka and bitnami/kafka mount. confluentinc/cp-kafka has only variables.
import { existsSync } from "node:fs";
import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { environmentProperties } from "../../core/config/environment.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { baseConfigName } from "../../core/config/synonyms.ts";
import { BITNAMI_CONFIG, configFiles, type MountedFile } from "../../embedded/switching/image-config-files.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import { note } from "../output/output.ts";

/** Configs that decide who has access, where the data is, or how long it stays. */
export const GUARDED: RegExp =
  /listener|ssl|sasl|security|principal|authorizer|super\.users|\.acl\.|retention|cleanup|cleaner|log\.dir/;
/** Configs that no other image knows, so that their variables always apply. */
const OWN = /^(holdfast\.|http\.listeners$)/;

/** A setting that another source takes precedence over. */
interface Shadowed {
  readonly name: string;
  readonly value: string;
  readonly origin: string;
}

export interface MountedConfig {
  readonly config: string | undefined;
  /** Properties as NAME=VALUE, which override all others. */
  readonly set: string[];
}

/**
 * Finds the configuration that is mounted below `root`, and makes `environment` agree with its image's precedence.
 * `onlyFile` replaces all other files and the variables, like the argument of kafka-server-start.
 * Throws a usage `Failure` if a setting for access or retention would have no effect.
 */
export function applyMountedConfig(root: string, environment: NodeJS.ProcessEnv, onlyFile?: string): MountedConfig {
  const folder = environment.KAFKA_MOUNTED_CONF_DIR ?? `${root}/bitnami/kafka/config`;
  const relocate = (path: string): string => {
    const mounted = folder + path.slice(BITNAMI_CONFIG.length);
    return path.startsWith(`${BITNAMI_CONFIG}/`) && existsSync(mounted) ? mounted : path;
  };
  const flags = environment.KAFKA_EXTRA_FLAGS ?? "";
  for (const name of ["KAFKA_MOUNTED_CONF_DIR", "KAFKA_EXTRA_FLAGS"]) delete environment[name];
  const files: MountedFile[] =
    onlyFile === undefined ? mountedFiles(root, folder) : [{ path: onlyFile, variables: "are ignored" }];
  const { config, properties } = chooseFile(files, environment);
  const jaas = [folder, root + BITNAMI_CONFIG].map((each) => `${each}/kafka_jaas.conf`).find(existsSync);
  const options = (environment.KAFKA_OPTS ?? "").replace(/(?<==["']?)\/[^\s"']+/g, relocate);
  environment.KAFKA_OPTS = jaas === undefined ? options : `${options} -Djava.security.auth.login.config="${jaas}"`;
  const moved = [...properties].flatMap(([name, value]) =>
    relocate(value) === value ? [] : `${name}=${relocate(value)}`,
  );
  return { config, set: [...moved, ...overridesIn(flags)] };
}

function mountedFiles(root: string, bitnamiFolder: string): MountedFile[] {
  // A file in a folder that this user may not enter must not count as absent.
  return configFiles(root, bitnamiFolder).filter(({ path }) => existsSync(path) || isDenied(path));
}

function isDenied(path: string): boolean {
  const file = PROCESS_FILES.read(path);
  return "problem" in file && file.problem.includes("EACCES");
}

/** Returns the file that applies and the resulting properties. Removes the variables that this file's image ignores. */
function chooseFile(
  files: readonly MountedFile[],
  environment: NodeJS.ProcessEnv,
): { config: string | undefined; properties: Map<string, string> } {
  const variables = Object.entries(environment)
    .flatMap(([variable, value]) => [...environmentProperties({ [variable]: value })])
    .map(([name, { value, variable }]) => ({ name, value: value.trim(), origin: variable }))
    .filter(({ name }) => brokerDefinitions.has(baseConfigName(name) ?? name) && !OWN.test(name));
  const chosen = files.find((file) => file.variables !== "replace the file" || variables.length === 0);
  const ignored = chosen?.variables === "are ignored" ? variables : [];
  for (const { origin } of ignored) delete environment[origin];
  const properties = new Map((chosen === undefined ? [] : settingsIn(chosen)).map(({ name, value }) => [name, value]));
  for (const [name, { value }] of environmentProperties(environment)) properties.set(name, value.trim());
  const shadowed = [...ignored, ...files.filter((file) => file !== chosen).flatMap(settingsIn)];
  reportShadowed(
    shadowed.filter(({ name, value }) => properties.get(name) !== value),
    chosen?.path ?? "the environment",
  );
  return { config: chosen?.path, properties };
}

function settingsIn({ path }: MountedFile): Shadowed[] {
  const file = PROCESS_FILES.read(path);
  if ("problem" in file) {
    const advice = isDenied(path)
      ? "Run the container as the file's owner, which is user 1001 for Bitnami's image."
      : "Mount the node's config as a file at this path. This image has none of Kafka's sample configs.";
    throw new Failure(`${path}: ${file.problem}.`, advice, ExitCode.usage);
  }
  return [...parseProperties(file.text)].map(([name, { value }]) => ({ name, value: value.trim(), origin: path }));
}

/** It prints no values, because they may be passwords. */
function reportShadowed(shadowed: readonly Shadowed[], source: string): void {
  const describe = (settings: readonly Shadowed[]): string =>
    `The configuration comes from ${source}, which lacks or contradicts ${settings.map(({ name, origin }) => `${name} in ${origin}`).join(", ")}.`;
  const guarded = shadowed.filter(({ name }) => GUARDED.test(name));
  if (guarded.length > 0) {
    const advice = `A setting for access or retention is never ignored. Remove it to keep the other image's behaviour, or move it to ${source}.`;
    throw new Failure(describe(guarded), advice, ExitCode.usage);
  }
  if (shadowed.length > 0) note(`${describe(shadowed)} As in the other images, that has no effect.`);
}

/** Returns the assignments in the options that Bitnami's image passes to Apache Kafka. */
function overridesIn(flags: string): string[] {
  const override = /--override[= ]\s*([^\s=]+=\S*)/g;
  if (flags.replace(override, "").trim() !== "")
    throw new Failure(
      "KAFKA_EXTRA_FLAGS has an unknown option.",
      "Only --override NAME=VALUE is allowed.",
      ExitCode.usage,
    );
  return [...flags.matchAll(override)].map(([, assignment]) => assignment);
}
