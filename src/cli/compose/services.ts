// Reads the services of a compose file.
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { parseEnv } from "node:util";
import { parse } from "yaml";
import { decodeTextFile } from "../../core/config/file-text.js";
import { isPlainObject } from "../../embedded/options.js";
import { Failure, messageOf } from "../../runtime/failure.js";
import { interpolate, type Variables } from "./interpolation.js";

export interface Service {
  readonly name: string;
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  /** The ports that have a fixed number on the host. */
  readonly ports: readonly { readonly published: number; readonly target: number }[];
  /** The entry point, the command and the hooks, followed by the mounted scripts that they name. */
  readonly script: string;
  /** Whether the service has no profile, or one that COMPOSE_PROFILES names. */
  readonly isActive: boolean;
}

type Fields = Record<string, unknown>;

/** Returns the services. `environment` overrides the file `.env`. Throws a `Failure` if a file is invalid. */
export function readServices(path: string, environment: Variables): Service[] {
  const folder = dirname(path);
  const variables = { ...readVariables({ path: ".env", required: false }, folder), ...environment };
  const file = readYaml(path, variables);
  const services = Object.entries(fieldsOf(file.services ?? file));
  if ("include" in file || services.some(([, service]) => "extends" in fieldsOf(service)))
    throw new Failure("`include` and `extends` are not supported.", "Use the output of `docker compose config`.");
  const profiles = variables.COMPOSE_PROFILES?.split(",") ?? [];
  return services.map(([name, value]) => {
    const service = fieldsOf(value);
    const own = listOf(service.profiles).map(String);
    return {
      name,
      image: String(service.image ?? ""),
      environment: environmentOf(service, folder, variables),
      ports: listOf(service.ports).flatMap(portsOf),
      script: scriptOf(service, folder),
      isActive: own.length === 0 || [...own, "*"].some((each) => profiles.includes(each)),
    };
  });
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

function portsOf(port: unknown): Service["ports"] {
  const text = isPlainObject(port) ? `${port.published}:${port.target}` : String(port);
  const [, published, first, last = first] = /(?:^|:)([1-9]\d*)(?:-\d+)?:(\d+)(?:-(\d+))?(?:\/tcp)?$/.exec(text) ?? [];
  if (published === undefined) return [];
  if (Math.max(Number(published), Number(last)) > 65_535)
    throw new Failure(`Invalid port: ${text}.`, "Use 1 to 65535.");
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => ({
    published: Number(published) + index,
    target: Number(first) + index,
  }));
}

function scriptOf(service: Fields, folder: string): string {
  const hooks = listOf(service.post_start).map((hook) => listOf(fieldsOf(hook).command).join(" "));
  const command = [[...listOf(service.entrypoint), ...listOf(service.command)].join(" "), ...hooks].join("\n");
  const files = listOf(service.volumes).flatMap((volume) => {
    const [source, target] = (isPlainObject(volume) ? `${volume.source}:${volume.target}` : String(volume)).split(":");
    const named = (command.match(/[\w./-]+\.sh\b/g) ?? []).map((word) => word.replace(/^\.?\/?/, "/"));
    return named
      .filter((word) => word.startsWith(target))
      .map((word) => resolve(folder, `${source}/${word.slice(target.length)}`));
  });
  return [command, ...[...new Set(files)].filter(isFile).map(readText)].join("\n");
}

function readText(path: string): string {
  try {
    return decodeTextFile(readFileSync(path)).replaceAll("\r\n", "\n");
  } catch (error) {
    throw new Failure(`A file cannot be read: ${messageOf(error)}.`);
  }
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function fieldsOf(value: unknown): Fields {
  return isPlainObject(value) ? value : {};
}

function listOf(value: unknown): unknown[] {
  return [value ?? []].flat();
}
