import type { ConfigFiles } from "./config-files.ts";
import type { SettingProblem } from "./problems.ts";
import { parseProperties } from "./properties.ts";

const PROVIDERS = "config.providers";
const PACKAGE = "org.apache.kafka.common.config.provider.";
/** Matches `${provider:key}` and `${provider:path:key}`. */
const REFERENCE = /\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}/g;

type Lookup = { readonly text: string } | { readonly problem: string };
type Provider = (
  path: string,
  key: string,
  files: ConfigFiles,
  parameter: (name: string) => string | undefined,
) => Lookup;

/** Apache Kafka's built-in providers, by the name of their class. */
const CLASSES: ReadonlyMap<string, Provider> = new Map<string, Provider>([
  [
    "FileConfigProvider",
    (path, key, files, parameter) => {
      const file = readAllowed(path, files, parameter("allowed.paths"));
      if ("problem" in file) return file;
      const text = parseProperties(file.text).get(key)?.value;
      return text === undefined ? { problem: `the file has no property ${key}` } : { text };
    },
  ],
  [
    "DirectoryConfigProvider",
    (path, key, files, parameter) =>
      /[\\/]/.test(key)
        ? { problem: "the key must be the name of a file in the directory" }
        : readAllowed(`${path}/${key}`, files, parameter("allowed.paths")),
  ],
  [
    "EnvVarConfigProvider",
    (_path, key, { environment }, parameter) => {
      const text = Object.hasOwn(environment, key) ? environment[key] : undefined;
      if (!matchesWhole(parameter("allowlist.pattern") ?? ".*", key))
        return { problem: "the variable does not match allowlist.pattern" };
      return text === undefined ? { problem: "the environment variable is not set" } : { text };
    },
  ],
]);

/**
 * Returns the properties that refer to a provider in `config.providers`, with each reference, such as
 * `${file:secrets.properties:password}`, replaced by its value. Apache Kafka keeps a reference that
 * has no value, which could become a password. Here it is an error.
 */
export function resolveProviders(
  properties: ReadonlyMap<string, string>,
  files: ConfigFiles,
  onProblem: (problem: SettingProblem) => void,
): Map<string, string> {
  const providers = new Map<string, Provider>();
  for (const alias of (properties.get(PROVIDERS) ?? "").split(",").map((each) => each.trim())) {
    if (alias === "") continue;
    const name = `${PROVIDERS}.${alias}.class`;
    const className = properties.get(name)?.trim() ?? "";
    const provider = className.startsWith(PACKAGE) ? CLASSES.get(className.slice(PACKAGE.length)) : undefined;
    if (provider !== undefined) providers.set(alias, provider);
    else onProblem({ name, reason: `it must be ${[...CLASSES.keys()].join(" or ")}, after ${PACKAGE}` });
  }
  const resolved = new Map<string, string>();
  if (providers.size === 0) return resolved;
  for (const [name, value] of properties) {
    const text = value.replace(REFERENCE, (reference, alias: string, path: string | undefined, key: string) => {
      const parameter = (own: string): string | undefined => properties.get(`${PROVIDERS}.${alias}.param.${own}`);
      // The colon of a Windows drive letter does not end the path.
      const drive = /^[A-Za-z]$/.test(path ?? "") ? /^([\\/][^:]*):(.*)$/s.exec(key) : null;
      const place = drive === null ? (path ?? "") : `${path}:${drive[1]}`;
      const found = providers.get(alias)?.(place, drive?.[2] ?? key, files, parameter) ?? { text: reference };
      if ("text" in found) return found.text;
      onProblem({ name, reason: `${PROVIDERS} cannot resolve ${reference}: ${found.problem}` });
      return reference;
    });
    if (text !== value) resolved.set(name, text);
  }
  return resolved;
}

function readAllowed(path: string, files: ConfigFiles, allowedPaths: string | undefined): Lookup {
  const folders = (allowedPaths ?? "").split(",").filter((each) => each.trim() !== "");
  const isWithin = (folder: string): boolean => `${path}/`.startsWith(`${folder.trim().replace(/\/$/, "")}/`);
  const isAllowed = folders.length === 0 || (folders.some(isWithin) && !path.split(/[\\/]/).includes(".."));
  return isAllowed ? files.read(path) : { problem: "the file is not within allowed.paths" };
}

function matchesWhole(pattern: string, text: string): boolean {
  try {
    return new RegExp(`^(?:${pattern})$`).test(text);
  } catch {
    // An invalid pattern allows nothing.
    return false;
  }
}
