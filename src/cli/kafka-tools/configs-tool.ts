import type { Admin } from "../../admin/admin.ts";
import {
  alterConfigs,
  type ConfigChange,
  fetchConfigs,
  listConfigResources,
  parseResource,
  type ResourceType,
} from "../../admin/configs.ts";
import { topicExists } from "../../admin/lookups.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { print } from "../output/output.ts";
import { type Arguments, choose, type Tool, usage } from "./arguments.ts";
import { alterClient, describeClients } from "./client-configs.ts";
import { CONNECTION_OPTIONS, withCluster } from "./connection.ts";

/** Entity types, with the options that name an entity of each. */
const TYPES = {
  topics: "topic",
  brokers: "broker",
  "broker-loggers": "broker-logger",
  groups: "group",
  "client-metrics": "client-metrics",
  users: "user",
  clients: "client",
  ips: "ip",
} as const;
const TYPES_WITH_DEFAULTS = ["broker", "user", "client", "ip"];
const CHANGE_OPTIONS = ["add-config=", "add-config-file=", "delete-config="];
/** Kafka's names of the sources of a value, by protocol code. */
const SOURCES = [
  ...["UNKNOWN", "DYNAMIC_TOPIC", "DYNAMIC_BROKER", "DYNAMIC_DEFAULT_BROKER", "STATIC_BROKER", "DEFAULT"],
  ...["DYNAMIC_BROKER_LOGGER", "DYNAMIC_CLIENT_METRICS", "DYNAMIC_GROUP"],
];

interface Entity {
  readonly type: (typeof TYPES)[keyof typeof TYPES];
  /** Name of the entity; null for the default, and undefined for all entities. */
  readonly name: string | null | undefined;
}

export const configs: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    ...["alter", "describe", "all", "force", ...CHANGE_OPTIONS, "entity-type=", "entity-name=", "entity-default"],
    ...Object.values(TYPES).map((type) => `${type}=`),
    ...TYPES_WITH_DEFAULTS.map((type) => `${type}-defaults`),
  ],
  help: [`Entity types: ${Object.keys(TYPES).join(" ")}`],
  run,
};

function run(args: Arguments): Promise<void> {
  const action = args.oneOf(["alter", "describe"]);
  const entities = parseEntities(args);
  const [{ type, name }] = entities;
  const isClient = type === "user" || type === "client" || type === "ip";
  const clients = entities.map((each) => ({ ...each, type: each.type === "client" ? "client-id" : each.type }));
  if (action === "describe") {
    args.forbid(CHANGE_OPTIONS, "with --describe");
    return withCluster(args, (admin) =>
      isClient ? describeClients(admin, clients) : describe(admin, type, name, args.has("all")),
    );
  }
  if (entities.some((each) => each.name === undefined)) throw usage("--alter needs --entity-name or --entity-default.");
  const changes = parseChanges(args);
  return withCluster(args, async (admin) => {
    if (isClient) await alterClient(admin, clients, changes);
    else await alterConfigs(admin, parseResource(`${type}/${name ?? ""}`), changes);
    const what = name === null ? `default config for ${type}s in the cluster` : `config for ${type} ${name}`;
    print(`Completed updating ${what}.`);
  });
}

function parseEntities(args: Arguments): Entity[] {
  const names = args.given.filter(({ name }) => name === "entity-name" || name === "entity-default");
  const entities = args.all("entity-type").map(
    (type, at): Entity => ({
      type: TYPES[choose("--entity-type", type, Object.keys(TYPES) as (keyof typeof TYPES)[])],
      name: names[at]?.value,
    }),
  );
  if (names.length > entities.length) throw usage("Each --entity-name or --entity-default needs its --entity-type.");
  for (const type of Object.values(TYPES)) {
    if (args.has(type)) entities.push({ type, name: args.text(type) });
    if (args.has(`${type}-defaults`)) entities.push({ type, name: null });
  }
  if (
    entities.length !== 1 &&
    entities
      .map(({ type }) => type)
      .sort()
      .join() !== "client,user"
  )
    throw usage("Specify one --entity-type, or both users and clients.");
  for (const { type, name } of entities) {
    if (name === "") throw usage(`The name of the ${type} is empty.`);
    if (name === null && !TYPES_WITH_DEFAULTS.includes(type)) throw usage(`A ${type} has no --entity-default.`);
  }
  return entities;
}

function parseChanges(args: Arguments): ConfigChange[] {
  const changes = [
    ...args.all("add-config").flatMap(parseConfigs),
    ...[...parseProperties(args.file("add-config-file"))].map(([name, { value }]) => ({ name, value })),
    ...args.all("delete-config").flatMap((list) => list.split(",").map((name) => ({ name: name.trim(), value: null }))),
  ];
  if (changes.length === 0) throw usage("--alter needs --add-config, --add-config-file or --delete-config.");
  return changes;
}

/** Parses `a=1,b=[x,y]`. The errors do not show the text, which may have a password. */
function parseConfigs(text: string): ConfigChange[] {
  const entry = /\s*([^=,\s]+)\s*=\s*(?:\[([^\]]*)\]|([^,[]*))\s*(?:,|$)/y;
  const found: ConfigChange[] = [];
  do {
    const [, name, list, single] = entry.exec(text) ?? [];
    if (name === undefined) throw usage("--add-config must have the form NAME=VALUE,NAME=[VALUE,VALUE].");
    found.push({ name, value: (list ?? single).trim() });
  } while (entry.lastIndex < text.length);
  return found;
}

async function describe(admin: Admin, type: ResourceType, given: Entity["name"], showsAll: boolean): Promise<void> {
  if (type === "topic" && given && !(await topicExists(admin, given)))
    return print(`The topic '${given}' doesn't exist and doesn't have dynamic config.`);
  for (const name of given === undefined ? await allNames(admin, type) : [given ?? ""]) {
    const found = await fetchConfigs(admin, parseResource(`${type}/${name}`), null, true);
    const ownSource = `DYNAMIC_${name === "" ? "DEFAULT_" : ""}${type.toUpperCase().replace("-", "_")}`;
    if (name === "") print("Default configs for brokers in the cluster are:");
    else print(`${showsAll ? "All" : "Dynamic"} configs for ${type} ${name} are:`);
    for (const config of found.filter(({ configSource }) => showsAll || SOURCES[configSource] === ownSource)) {
      const synonyms = config.synonyms.map((each) => `${SOURCES[each.source]}_CONFIG:${each.name}=${each.value}`);
      print(`  ${config.name}=${config.value} sensitive=${config.isSensitive} synonyms={${synonyms.join(", ")}}`);
    }
  }
}

/** Takes topics and brokers from the metadata, which needs no right on the cluster. */
async function allNames(admin: Admin, type: ResourceType): Promise<string[]> {
  if (type === "topic") return (await admin.metadata(null)).topics.map(({ name }) => name ?? "").sort();
  if (type === "broker") return [...(await admin.metadata([])).brokers.map(({ nodeId }) => String(nodeId)), ""];
  return (await listConfigResources(admin)).filter((each) => each.type === type).map(({ name }) => name);
}
