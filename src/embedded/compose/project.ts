// Reads compose files as `docker compose config` does. project.test.ts compares the two.
import { existsSync } from "node:fs";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { Failure } from "../../runtime/failure.ts";
import { isPlainObject } from "../options.ts";
import { isFile } from "../switching/container-files.ts";
import { type ComposeDocument, merge, readDocuments } from "./documents.ts";
import { readEnvFile } from "./env-file.ts";
import { type Fields, fieldsOf, listOf } from "./fields.ts";
import { interpolate, type Variables } from "./interpolation.ts";
import { HOOKS, inLongSyntax } from "./long-syntax.ts";

const DEFAULT_FILES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDE_FILES = ["compose", "docker-compose"].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
]);

export interface Project {
  /** The services whose profile is active, in the long syntax and with their whole environment. */
  readonly services: Readonly<Record<string, Fields>>;
  /** The names of all services. */
  readonly names: readonly string[];
  /** Each has a `file` or its `content`, unless it is external. */
  readonly configs: Fields;
  readonly secrets: Fields;
}

interface Scope {
  /** The folder that relative paths start from. */
  readonly folder: string;
  readonly variables: Variables;
  /** Collects the variables that are used without a value or a default. */
  readonly unset: Set<string>;
  /** The files and services that led here through `include` and `extends`. */
  readonly trail: readonly string[];
}

/** `given` has files, or one folder. Adds remarks for the user to `notes`. Throws a `Failure` if a file is invalid. */
export function readProject(given: readonly string[], environment: Variables, notes: string[]): Project {
  const isFolder = given.length === 1 && existsSync(`${given[0]}/`) && !isFile(given[0]);
  const folder = isFolder ? given[0] : dirname(given[0]);
  const envFiles = environment.COMPOSE_ENV_FILES?.match(/[^,]+/g) ?? [];
  const outer =
    envFiles.length === 0 && skipsEnvFile(environment) ? environment : withEnvFiles(environment, folder, envFiles);
  const paths = isFolder ? filesIn(folder, outer) : withOverride(given);
  const variables: Variables = { ...outer, COMPOSE_PROJECT_NAME: outer.COMPOSE_PROJECT_NAME || nameOf(paths, outer) };
  if (paths.join() !== given.join())
    notes.push(`Read ${paths.join(" and ")}, like \`docker compose up\` in that folder.`);
  const unset = new Set<string>();
  const model = load(paths, { folder: dirname(paths[0]), variables, unset, trail: [] });
  if (unset.size > 0) notes.push(`Not set, and therefore empty: ${[...unset].join(", ")}.`);
  const profiles = variables.COMPOSE_PROFILES?.split(",").map((each) => each.trim()) ?? [];
  const active = Object.entries(fieldsOf(model.services)).filter(([, service]) => {
    const own = listOf(fieldsOf(service).profiles).map(String);
    return own.length === 0 || [...own, "*"].some((each) => profiles.includes(each));
  });
  return {
    services: mapValues(Object.fromEntries(active), (service) => withEnvironment(service, variables)),
    names: Object.keys(fieldsOf(model.services)),
    configs: fieldsOf(model.configs),
    secrets: fieldsOf(model.secrets),
  };
}

function skipsEnvFile({ COMPOSE_DISABLE_ENV_FILE: value = "false" }: Variables): boolean {
  if (/^(1|t|true|0|f|false)$/i.test(value)) return /^[1t]/i.test(value);
  throw new Failure(`COMPOSE_DISABLE_ENV_FILE is "${value}", but must be true, false, 1 or 0.`);
}

/** Returns the `name` of the last file that has one, or else that of the first file's folder. */
function nameOf(paths: readonly string[], variables: Variables): string {
  const names = paths.flatMap((path) => readDocuments(path, String)).map(({ fields }) => fields.name);
  const named = names.findLast((name) => typeof name === "string" && name !== "");
  const normalized = (name: string): string =>
    name
      .toLowerCase()
      .replace(/[^\w-]/g, "")
      .replace(/^[_-]+/, "");
  return normalized(interpolate(String(named ?? ""), variables)) || normalized(basename(resolve(dirname(paths[0]))));
}

function filesIn(folder: string, { COMPOSE_FILE, COMPOSE_PATH_SEPARATOR }: Variables): readonly string[] {
  if (COMPOSE_FILE) return COMPOSE_FILE.split(COMPOSE_PATH_SEPARATOR || delimiter).map((path) => resolve(folder, path));
  const found = DEFAULT_FILES.map((name) => join(folder, name)).find(isFile);
  if (found === undefined)
    throw new Failure(`The folder has no file with any of these names: ${DEFAULT_FILES.join(", ")}.`);
  return withOverride([found]);
}

function withOverride(paths: readonly string[]): readonly string[] {
  if (paths.length > 1 || !DEFAULT_FILES.includes(basename(paths[0]))) return paths;
  return [
    ...paths,
    ...OVERRIDE_FILES.map((name) => join(dirname(paths[0]), name))
      .filter(isFile)
      .slice(0, 1),
  ];
}

function withEnvFiles(environment: Variables, folder: string, named: readonly string[]): Variables {
  const files = named.length > 0 ? named : [join(folder, ".env")].filter(isFile);
  return { ...files.reduce<Variables>((earlier, path) => readEnvFile(path, environment, earlier), {}), ...environment };
}

function load(paths: readonly string[], scope: Scope): Fields {
  let model: Fields = {};
  for (const path of new Set(paths)) {
    const inner = entering(scope, resolve(path));
    for (const document of documentsOf(path, inner)) {
      const { include, services, configs, secrets } = document.fields;
      const located = ({ file, content, environment }: Fields): Fields => ({
        file: file && resolve(scope.folder, String(file)),
        content: content ?? scope.variables[String(environment)],
      });
      for (const entry of listOf(include)) model = merge(model, { fields: included(entry, inner), resets: [] });
      const fields = {
        services: mapValues(services, (_, name) => extended(name, path, document, inner)),
        configs: mapValues(configs, located),
        secrets: mapValues(secrets, located),
      };
      model = merge(model, { fields, resets: document.resets });
    }
  }
  return model;
}

function documentsOf(path: string, { variables, unset }: Scope): ComposeDocument[] {
  return readDocuments(path, (text) => interpolate(text, variables, unset)).map(({ fields, resets }) => {
    // The first format had its services at the top.
    const isOld = !["services", "include", "version", "volumes", "networks", "name"].some((name) => name in fields);
    return { fields: isOld ? { services: fields } : fields, resets };
  });
}

function included(entry: unknown, scope: Scope): Fields {
  const { path, project_directory, env_file }: Fields = isPlainObject(entry) ? entry : { path: entry };
  const [paths, folders, envFiles] = [path ?? "", project_directory, env_file].map((list) =>
    listOf(list).map((each) => resolve(scope.folder, String(each))),
  );
  const folder = folders[0] ?? dirname(paths[0] ?? "");
  return load(paths, { ...scope, folder, variables: withEnvFiles(scope.variables, folder, envFiles) });
}

/** Returns a service of the document at `path` in the long syntax, merged into the one that it extends. */
function extended(name: string, path: string, document: ComposeDocument | undefined, scope: Scope): Fields {
  const given = fieldsOf(document?.fields.services)[name];
  if (document === undefined || given === undefined)
    throw new Failure(`\`extends\` names the service ${name}, which ${path} does not have.`);
  const { extends: parent, ...fields } = inLongSyntax(fieldsOf(given), scope.folder, scope.variables);
  if (parent === undefined) return fields;
  const { service, file }: Fields = isPlainObject(parent) ? parent : { service: parent };
  const inner = entering(scope, `The service ${name} of ${resolve(path)}`);
  const other = resolve(scope.folder, String(file));
  const base =
    file === undefined
      ? extended(String(service), path, document, inner)
      : extended(String(service), other, documentsOf(other, scope).at(0), { ...inner, folder: dirname(other) });
  const resets = document.resets
    .filter((each) => each[0] === "services" && each[1] === name)
    .map((each) => each.slice(2));
  return merge(base, { fields, resets });
}

function entering(scope: Scope, place: string): Scope {
  if (scope.trail.includes(place)) throw new Failure(`${place} includes or extends itself.`);
  return { ...scope, trail: [...scope.trail, place] };
}

function withEnvironment(container: Fields, variables: Variables): Fields {
  const hooks = HOOKS.filter((kind) => kind in container).map((kind) => [
    kind,
    listOf(container[kind]).map((hook) => withEnvironment(fieldsOf(hook), variables)),
  ]);
  return { ...container, ...Object.fromEntries(hooks), environment: environmentOf(container, variables) };
}

function environmentOf({ environment, env_file }: Fields, variables: Variables): Variables {
  const own = Object.fromEntries(
    Object.entries(fieldsOf(environment)).map(([name, value]) => [
      name,
      value === null ? variables[name] : String(value),
    ]),
  );
  const files = new Map(listOf(env_file).map((each) => [String(fieldsOf(each).path), fieldsOf(each)]));
  let fromFiles: Variables = {};
  for (const [path, { required, format }] of files)
    if (String(required) !== "false" || isFile(path))
      fromFiles = readEnvFile(path, { ...defined(own), ...variables }, fromFiles, format === "raw");
  return defined({ ...fromFiles, ...own });
}

function defined(variables: Variables): Variables {
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== undefined));
}

function mapValues(mapping: unknown, change: (fields: Fields, name: string) => Fields): Record<string, Fields> {
  return Object.fromEntries(
    Object.entries(fieldsOf(mapping)).map(([name, value]) => [name, change(fieldsOf(value), name)]),
  );
}
