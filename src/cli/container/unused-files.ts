// Another image's command or scripts may have read a file at any path, so files are recognized by their content.
import { basename, resolve } from "node:path";
import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { environmentProperties } from "../../core/config/environment.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { JaasFile } from "../../core/config/security/jaas-file.ts";
import { baseConfigName } from "../../core/config/synonyms.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import { GUARDED } from "./mounted-config.ts";
import { CONFIG_OR_SCRIPT, searchMounts } from "./mounts.ts";

/** Configs that neither clients nor Kafka's other services have. */
const BROKER_ONLY =
  /^(process\.roles|(node|broker)\.id|advertised\.listeners|super\.users|num\.partitions|ssl\.(client\.auth|principal)|sasl\.enabled|(log|listener|controller|authorizer|offsets|allow|auto|min|default)\.)/;

/** Settings that limit access, although Apache Kafka's metadata need not show that they were set. */
const RESTRICTION =
  /(authorizer\.class\.name|super\.users|\.no\.acl\.found|ssl\.(client\.auth|enabled\.protocols|cipher\.suites|principal\.mapping\.rules)|sasl\.enabled\.mechanisms)$/;
/** Settings that decide how long data stays. */
const RETENTION = /^log\.(retention\.(ms|minutes|hours|bytes)|cleanup\.policy)$/;
/** Properties of a JVM's java.security file that restrict TLS. */
const JVM_RESTRICTION = /^(jdk\.(tls|certpath)\.disabledAlgorithms|ocsp\.enable)$/;

export interface UnusedFile {
  readonly path: string;
  readonly kind: "broker config" | "JAAS file" | "JVM config" | "init script" | "script" | "other config" | "unchecked";
  /** Names of its settings for access or retention that the node lacks or contradicts. */
  readonly lost: readonly string[];
}

/** Returns the configs and scripts below `root` that a node with the file `config` and these properties does not use. */
export function findUnusedFiles(
  root: string,
  config: string | undefined,
  given: ReadonlyMap<string, string>,
): UnusedFile[] {
  const { files, unsearched } = searchMounts(root);
  const ofVariables = Object.entries(process.env).flatMap(([name, value]) =>
    /^(HOLDFAST_|KAFKA_.*_FILE$)/.test(name) ? value : [],
  );
  const references = [
    config,
    config && resolve(config),
    JaasFile.pathIn(process.env),
    ...given.values(),
    ...ofVariables,
  ];
  // A config provider's reference has a colon after the path.
  const isUsed = (path: string): boolean => references.some((text) => text === path || text?.includes(`${path}:`));
  return [
    ...files.flatMap((path) => (isUsed(path) ? [] : (classify(path, given) ?? []))),
    ...unsearched.map((path): UnusedFile => ({ path, kind: "unchecked", lost: [] })),
  ];
}

/** Returns null for a file that is neither a config nor a script, such as a certificate. */
function classify(path: string, given: ReadonlyMap<string, string>): UnusedFile | null {
  const as = (kind: UnusedFile["kind"], lost: readonly string[] = []): UnusedFile => ({ path, kind, lost });
  const file = PROCESS_FILES.read(path);
  if ("problem" in file) return as("unchecked");
  const isScript = file.text.startsWith("#!") || /^\s*export\s+KAFKA_/m.test(file.text);
  if (isScript || /\.((ba)?sh|env)$|\/etc\/confluent\/docker\//.test(path)) {
    const lost = lostOfScript(file.text, given);
    if (path.endsWith(".env") && lost.length === 0) return as("other config");
    return as(path.includes("/docker-entrypoint-initdb.d/") ? "init script" : "script", lost);
  }
  if (/KafkaServer\s*\{/.test(file.text)) return as("JAAS file");
  const properties = parseProperties(file.text);
  const ofJvm = [...properties.keys()].filter((name) => JVM_RESTRICTION.test(name));
  if (ofJvm.length > 0) return as("JVM config", ofJvm);
  const settings = [...properties].filter(([name]) => brokerDefinitions.has(baseConfigName(name) ?? name));
  const isOfClient = [...properties.keys()].some((name) => /^(kafkastore\.)?bootstrap\.servers$/.test(name));
  const isOfBroker = settings.some(([name]) => BROKER_ONLY.test(name)) || basename(path) === "server.properties";
  if (!isOfBroker || isOfClient) return CONFIG_OR_SCRIPT.test(path) ? as("other config") : null;
  const lost = settings.filter(([name, { value }]) => GUARDED.test(name) && given.get(name)?.trim() !== value.trim());
  const overridden = [...given].filter(([name, value]) => {
    const common = properties.has(name) ? undefined : properties.get(baseConfigName(name) ?? name);
    return common !== undefined && RESTRICTION.test(name) && common.value.trim() !== value.trim();
  });
  return as(
    "broker config",
    [...lost, ...overridden].map(([name]) => name),
  );
}

/**
 * Returns the settings for access or retention that a script mentions, as properties or as variables, unless the
 * node's value follows each time. What a script computes or replaces is unknown, so that counts as lost too.
 */
function lostOfScript(script: string, given: ReadonlyMap<string, string>): string[] {
  const code = script.replace(/^\s*#.*/gm, "").replaceAll("\\.", ".");
  const lost = [...code.matchAll(/(?<![\w.])([a-z]\w*[._][\w.]+)(?=[\s=:"']*(.{0,1000}))/gi)].flatMap(
    ([, word, rest]) => {
      const [name = word] = environmentProperties({ [word]: "" }).keys();
      if (!RESTRICTION.test(name) && !RETENTION.test(name)) return [];
      const value = given.get(name)?.trim();
      return value && rest.startsWith(value) && !/^[\w,;]/.test(rest.slice(value.length)) ? [] : name;
    },
  );
  return [...new Set(lost)];
}

const OUTCOMES: Readonly<Record<UnusedFile["kind"], string>> = {
  "broker config": "is a broker's config, but the node does not read it",
  "JAAS file": "has logins for a broker, but the node does not read it",
  "JVM config": "restricts TLS in a JVM, but the node does not read it",
  "init script": "is an init script, which this image does not run",
  script: "runs only if the container's command or health check calls it",
  "other config": "is not read by the node",
  unchecked: "is unreadable or too large, so it may hide a config",
};

/** Returns whether the node lacks what a file may have applied. If it reads a file, other configs are probably samples. */
export function isMissed({ kind, lost }: UnusedFile, readsFile: boolean): boolean {
  return lost.length > 0 && (kind !== "broker config" || !readsFile);
}

export function restrictsAccess({ lost }: UnusedFile): boolean {
  return lost.some((name) => RESTRICTION.test(name) || JVM_RESTRICTION.test(name));
}

/** It has no values, because they may be passwords. */
export function describeUnusedFile({ path, kind, lost }: UnusedFile): string {
  return `${path} ${OUTCOMES[kind]}.${lost.length === 0 ? "" : ` The node lacks or contradicts its ${lost.join(", ")}.`}`;
}
