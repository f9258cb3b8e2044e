// Reads a compose file.
import { dirname, resolve } from "node:path";
import { parseEnv } from "node:util";
import { parse } from "yaml";
import { isPlainObject } from "../../embedded/options.js";
import { isFile } from "../../embedded/switching/container-files.js";
import { Failure, messageOf } from "../../runtime/failure.js";
import { type Fields, fieldsOf, listOf, readText } from "./fields.js";
import { interpolate, type Variables } from "./interpolation.js";
import { inLongSyntax } from "./long-syntax.js";

export interface Project {
  /** The services whose profile is active, in the long syntax and with their whole environment. */
  readonly services: Readonly<Record<string, Fields>>;
  /** The names of all services. */
  readonly names: readonly string[];
  readonly configs: Fields;
  readonly secrets: Fields;
}

export function readProject(path: string, environment: Variables): Project {
  const folder = dirname(path);
  const variables = { ...readVariables({ path: ".env", required: false }, folder), ...environment };
  const file = readYaml(path, variables);
  const services = Object.entries(fieldsOf(file.services ?? file));
  if ("include" in file || services.some(([, service]) => "extends" in fieldsOf(service)))
    throw new Failure("`include` and `extends` are not supported.", "Use the output of `docker compose config`.");
  const profiles = variables.COMPOSE_PROFILES?.split(",") ?? [];
  const active = services.flatMap(([name, value]) => {
    const service = inLongSyntax(fieldsOf(value), folder);
    const own = listOf(service.profiles).map(String);
    const isActive = own.length === 0 || [...own, "*"].some((each) => profiles.includes(each));
    return isActive ? [[name, { ...service, environment: environmentOf(service, folder, variables) }]] : [];
  });
  return { services: Object.fromEntries(active), names: services.map(([name]) => name), configs: {}, secrets: {} };
}

function readYaml(path: string, variables: Variables): Fields {
  const text = readText(path);
  const resolved = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(resolved);
    if (isPlainObject(value))
      return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, resolved(each)]));
    return typeof value === "string" ? interpolate(value, variables) : value;
  };
  try {
    return fieldsOf(resolved(parse(text, { merge: true, intAsBigInt: true, uniqueKeys: false, logLevel: "error" })));
  } catch (error) {
    throw error instanceof Failure ? error : new Failure(`Invalid YAML: ${messageOf(error).trim()}`);
  }
}

function environmentOf(
  { environment, env_file }: Fields,
  folder: string,
  variables: Variables,
): Record<string, string> {
  const entries = Array.isArray(environment)
    ? environment.map((line) => String(line).split(/=(.*)/s, 2))
    : Object.entries(fieldsOf(environment));
  const own = entries.map(([name, value]) => [name, String(value ?? variables[name] ?? "")]);
  const files = listOf(env_file).map((file) => readVariables(isPlainObject(file) ? file : { path: file }, folder));
  return Object.assign({}, ...files, Object.fromEntries(own));
}

function readVariables({ path, required }: Fields, folder: string): Variables {
  const file = resolve(folder, String(path));
  return required === false && !isFile(file) ? {} : (parseEnv(readText(file)) as Variables);
}
