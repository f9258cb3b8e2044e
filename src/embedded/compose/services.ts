// What a service's container would have: its variables, ports, files and commands.
import { existsSync, readdirSync } from "node:fs";
import { Failure } from "../../runtime/failure.ts";
import { ContainerFiles, isFile, type Mount } from "../switching/container-files.ts";
import { readBuild } from "./dockerfile.ts";
import { merge } from "./documents.ts";
import { type Fields, fieldsOf, listOf } from "./fields.ts";
import type { Project } from "./project.ts";
import { ScriptSteps, type Step } from "./script-steps.ts";
import { splitWords } from "./shell-words.ts";
import { showCommand } from "./step-effects.ts";

/** Bitnami's image runs the scripts in this folder. */
const INIT_FOLDER = "/docker-entrypoint-initdb.d";
const REDPANDA_ENTRY = "/entrypoint.sh";
const REDPANDA_IMAGE = /(^|\/)redpanda(-nightly|-unstable)?(:|@|$)/;

export interface Service {
  readonly name: string;
  /** The names by which other containers reach it, in lower case. */
  readonly hosts: readonly string[];
  readonly image: string;
  readonly isRedpanda: boolean;
  readonly environment: Readonly<Record<string, string>>;
  /** The variables that its scripts set. */
  readonly assigned: Readonly<Record<string, string>>;
  /** `published` is 0 if the host's port is not fixed. */
  readonly ports: readonly { readonly published: number; readonly target: number }[];
  readonly isOnHostNetwork: boolean;
  readonly files: ContainerFiles;
  /** Whether it replaces the command of its image. */
  readonly hasCommand: boolean;
  /** The steps of the command, and those of the health check that create something. */
  readonly steps: readonly Step[];
  /** What could not be read, for the user. */
  readonly unread: readonly string[];
  /** Its hooks `pre_start` and `post_start`, each as a service with the same name. */
  readonly before: readonly Service[];
  readonly after: readonly Service[];
}

export function servicesOf(project: Project): Service[] {
  const started = Object.entries(project.services).filter(([, fields]) => replicasOf(fields) > 0);
  return started.map(([name, fields]) => serviceOf(name, fields, project));
}

function serviceOf(name: string, fields: Fields, project: Project, isHook = false): Service {
  const built = readBuild({ context: fieldsOf(fields.build).folder, ...fieldsOf(fields.build) });
  const image =
    [built.base, String(fields.image ?? "")].find((each) => /kafka|confluent/.test(each)) ??
    (built.base || String(fields.image ?? ""));
  const isRedpanda = REDPANDA_IMAGE.test(image);
  const environment = { ...built.environment, ...(fields.environment as Record<string, string>) };
  const files = new ContainerFiles([...built.mounts, ...mountsOf(fields, project)]);
  const script = new ScriptSteps(environment, files, String(fields.working_dir ?? built.folder));
  const command = [fields.entrypoint ?? built.entrypoint, fields.command ?? (fields.entrypoint ? [] : built.command)]
    .flat()
    .map(String);
  const unread = built.unread.map((line) => `not run: ${showCommand([line])}`);
  if (replicasOf(fields) > 1) unread.push(`only one of its ${replicasOf(fields)} replicas counts`);
  let ownSteps = Number.POSITIVE_INFINITY;
  try {
    // The entry point of Redpanda's image splits the words again, and passes them to rpk.
    const isForRpk =
      isRedpanda && !fields.entrypoint && /^(redpanda|start|topic|cluster|acl|security)\b/.test(command[0] ?? "");
    script.add(isForRpk ? ["rpk", ...splitWords(command.join(" ").replace(/^start/, "redpanda start"))] : command);
    if (isRedpanda && !fields.entrypoint && files.has(REDPANDA_ENTRY)) script.add([REDPANDA_ENTRY]);
    for (const path of isHook ? [] : initScripts(files)) script.add([path]);
    ownSteps = script.steps.length;
    const [kind = "", ...check] = listOf(fieldsOf(fields.healthcheck).test).map(String);
    script.add(kind === "CMD" ? check : ["sh", "-c", check[0] ?? kind]);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    unread.push(error.message);
  }
  const aliases = Object.values(fieldsOf(fields.networks)).flatMap((network) => [
    ...listOf(fieldsOf(network).aliases),
    fieldsOf(network).ipv4_address,
  ]);
  return {
    name,
    hosts: [name, fields.hostname, fields.container_name, ...aliases].flatMap((host) =>
      host ? String(host).toLowerCase() : [],
    ),
    image,
    isRedpanda,
    environment,
    assigned: Object.fromEntries(Object.entries(script.variables).filter(([key, value]) => environment[key] !== value)),
    ports: listOf(fields.ports) as Service["ports"],
    isOnHostNetwork: fields.network_mode === "host",
    files,
    hasCommand: command.length > 0,
    steps: script.steps.filter(
      ({ words }, at) => at < ownSteps || words.some((word) => /^(--)?(create|alter|add)$/.test(word)),
    ),
    unread,
    before: listOf(fields.pre_start).map((hook) => hookOf(name, fields, fieldsOf(hook), project)),
    // This hook runs in the service's container, without the image's entry point.
    after: listOf(fields.post_start)
      .map(fieldsOf)
      .map(({ command = [], ...hook }) => hookOf(name, fields, { ...hook, entrypoint: command }, project)),
  };
}

/** A hook has the service's image, variables and files, unless it has its own. */
function hookOf(name: string, service: Fields, hook: Fields, project: Project): Service {
  const { image, build, environment, working_dir, volumes, configs, secrets, network_mode } = service;
  const inherited = { environment, working_dir, volumes, configs, secrets, network_mode };
  const fields = merge({ ...inherited, ...(hook.image ? {} : { image, build }) }, { fields: hook, resets: [] });
  return serviceOf(name, fields, project, true);
}

function replicasOf({ scale, deploy }: Fields): number {
  return Number(scale ?? fieldsOf(deploy).replicas ?? 1);
}

function mountsOf(service: Fields, project: Project): Mount[] {
  const bound = listOf(service.volumes)
    .map(fieldsOf)
    .filter(({ type }) => type === "bind");
  const granted = (["configs", "secrets"] as const).flatMap((kind) =>
    listOf(service[kind])
      .map(fieldsOf)
      .flatMap(({ source, target }) => {
        const { file, content } = fieldsOf(project[kind][String(source)]);
        return (file ?? content) === undefined ? [] : { source: file ?? Buffer.from(String(content)), target };
      }),
  );
  // Bitnami's image copies its mounted configs to the folder at which they are named.
  return [...bound, ...granted].flatMap(({ source, target }) => {
    const targets = new Set([String(target), String(target).replace(/^(?=\/bitnami\/kafka\/config)/, "/opt")]);
    return [...targets].map((each) => ({ source: source as Mount["source"], target: each }));
  });
}

function initScripts({ mounts }: ContainerFiles): string[] {
  const paths = mounts
    .filter(({ target }) => target.startsWith(INIT_FOLDER))
    .flatMap(({ source, target }) => {
      const isFolder = typeof source === "string" && existsSync(source) && !isFile(source);
      return isFolder ? readdirSync(source).map((name) => `${target}/${name}`) : target;
    });
  return paths.filter((path) => path.endsWith(".sh")).sort();
}
