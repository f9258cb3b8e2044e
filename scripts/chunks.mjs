// Decides which modules of the package are bundled into the same file.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * Root modules of each use case. By default, the bundler writes hundreds of small files, and Node
 * takes a millisecond to load each. Modules share a file if the same use cases need them, so that
 * programs load little unnecessary code.
 */
const USE_CASES = {
  // Modules that `holdfast up` needs before it starts its brokers.
  up: ["cli/main", "cli/commands/up", "cli/launch/up-run", "cluster/engines/holdfast"],
  // Modules that `holdfast serve` needs beside the broker's program, which has its own core.
  serve: ["cli/main", "cli/commands/serve", "cluster/engines/broker-program"],
  console: ["admin/readiness", "console/server/serve"],
  library: ["index"],
  // Modules that an in-process cluster needs.
  embedded: ["cluster/in-process/in-process-cluster"],
  registry: ["registry/server"],
  codecs: ["schemas/codec"],
  protobuf: ["schemas/protobuf/proto-codec"],
  json: ["schemas/json/json-codec"],
  protocol: ["core/protocol/index"],
  backup: [
    ...["cli/backup/command", "cli/backup/actions", "backup/create", "cli/backup/restore", "backup/restore"],
    ...["runtime/process/properties-file", "runtime/process/initial-voters"],
  ],
};

/**
 * Root modules of the everyday commands, with those that they import dynamically on their usual path. All
 * but the first also load the files of `topics`. test/e2e/command-line.start.test.ts fails if a root is missing.
 */
const EVERYDAY = {
  help: ["cli/main"],
  topics: ["cli/commands/topic", "cli/which-cluster", "admin/admin", "admin/topics/topics", "admin/topics/tiers"],
  names: ["cli/clusters-file"],
  logins: ["admin/client/client-security"],
  produce: ["cli/commands/produce", "cli/input/produce-run"],
  consume: [
    ...["cli/commands/consume", "cli/consume-bounds", "cli/which-registry", "admin/client/record-ports"],
    ...["admin/records/replica-reads", "admin/search/search-records", "admin/records/record-reader"],
  ],
  reports: [
    ...["cli/commands/status", "admin/status", "admin/applications/applications", "cli/output/damage-text"],
    ...["cli/output/health-text", "cli/commands/group", "cli/output/group-list", "cli/output/group-text"],
    "admin/groups/group-rebalance",
  ],
  // `produce` and `consume` load these only for an input or a schema that needs them.
  imports: ["cli/input/csv-records", "cli/input/import-check"],
  schemas: ["admin/registry/record-encoder", "schemas/avro/avro-codec"],
};

/** Further commands that become scripts. They split no file of the everyday commands. */
const REPAIRS = {
  letters: ["cli/dead-letters/command", "cli/dead-letters/actions"],
  undo: ["cli/undo/command", "cli/undo/actions"],
};

/**
 * The other use cases share the modules of `Holdfast.start()` in over thirty combinations. To save
 * files, each of these modules goes into the file of the first use case in this list that needs it.
 */
const START_FILES = ["protocol", "console", "registry", "commands", "library", "embedded"];

/**
 * Returns the groups for the bundler's option `codeSplitting`. `entries` are the modules that the
 * package exports or runs.
 */
export function chunkGroups(root, entries) {
  const source = join(root, "src");
  const path = (module) => join(source, `${module}.ts`);
  const closure = closures();
  const commands = readdirSync(join(source, "cli"), { recursive: true })
    .filter((name) => /^[^.]+\.ts$/.test(name))
    .map((name) => `cli/${name.slice(0, -3)}`)
    .filter((module) => !closure([path(module)]).has(path("core/server/node")));
  /** Names of the use cases that need each module. */
  const useCasesByModule = new Map();
  for (const [use, modules] of Object.entries({ ...EVERYDAY, ...REPAIRS, ...USE_CASES, commands }))
    for (const module of closure(modules.map(path)))
      useCasesByModule.set(module, [...(useCasesByModule.get(module) ?? []), use]);
  // Each entry point gets its own file. In a shared file, it would gain extra exports or be run by
  // other importers.
  for (const entry of entries) useCasesByModule.delete(path(entry));
  const chunks = new Map([...useCasesByModule].map(([module, found]) => [module, chunkFor(found)]));
  const priorities = new Map([...chunks.values()].map(({ name, priority }) => [name, priority]));
  return [...priorities].map(([name, priority]) => ({ name, priority, test: (id) => chunks.get(id)?.name === name }));
}

/**
 * Returns the groups for the broker's program. Its file has the modules that most brokers run, because only its compiled
 * code is cached. Other dynamic imports become files that take the core from that file.
 */
export function programGroups(root) {
  const roots = ["process/serve-node", "http/http-server", "metrics/metrics"];
  const modules = closures()(roots.map((module) => join(root, "src", "runtime", `${module}.ts`)));
  return [{ name: "serve-node", test: (id) => modules.has(id) }];
}

/**
 * Returns the name and priority of the file for a module that the given use cases need. A group also
 * takes the dependencies of its modules, so more widely used modules must have a higher priority.
 */
function chunkFor(useCases) {
  if (useCases.some((each) => each in EVERYDAY || each in REPAIRS)) return everydayChunkFor(useCases);
  if (!useCases.includes("library") && !useCases.includes("embedded"))
    return { name: useCases.join("-"), priority: useCases.length };
  const first = START_FILES.findIndex((each) => useCases.includes(each));
  if (useCases.includes("serve"))
    return useCases.includes("protocol")
      ? { name: "start-serve-protocol", priority: 301 }
      : { name: "start-serve", priority: 300 };
  // `up` keeps its own files, because it must load as little as possible before it starts its brokers.
  return useCases.includes("up")
    ? { name: `start-up-${START_FILES[first]}`, priority: 200 - first }
    : { name: `start-${START_FILES[first]}`, priority: 100 - first };
}

/** Like `chunkFor`, for a module of an everyday command. No other use case gets the parser of the command line. */
function everydayChunkFor(useCases) {
  const has = (...names) => names.some((each) => useCases.includes(each));
  const chunk = (name, rank) => ({ name: `everyday-${name}`, priority: 1000 - rank });
  const isInLibrary = has("library", "embedded", "protocol", "registry", "codecs");
  if (has("help", "serve")) return isInLibrary || has("console") ? chunk("base", 0) : chunk("help", 1);
  if (has("protocol")) return has("up") ? chunk("up-protocol", 2) : chunk("protocol", 3);
  const users = has("topics")
    ? ["topics"]
    : ["names", "logins", "produce", "consume", "reports"].filter((each) => has(each));
  if (users.length === 0 && has("schemas", "imports"))
    return has("schemas") ? chunk("schemas", 55) : chunk("imports", 56);
  const repairs = Object.keys(REPAIRS).filter((each) => has(each));
  const [name, rank] =
    users.length === 0
      ? [repairs.join("-"), 80 - 10 * repairs.length]
      : [users.join("-"), has("topics") ? 10 : 50 - 5 * users.length];
  if (has("up")) return chunk(`${name}-up`, rank);
  if (isInLibrary) return chunk(`${name}-library`, rank + 1);
  return has("console") ? chunk(`${name}-console`, rank + 2) : chunk(name, rank + 3);
}

/** Returns whether a file becomes a script (script-chunks.mjs). @type {(name: string) => boolean} */
export function isScript(name) {
  return name.startsWith("everyday-") || name === "rolldown-runtime" || name === "cli";
}

/** Returns whether a file is loaded mainly by commands. @type {(name: string) => boolean} */
export function isLoadedByCommands(name) {
  return /^(?!start-).*commands$/.test(name);
}

/**
 * Returns a function that expands a list of modules with all their static imports, recursively.
 * Each file is read only once.
 */
function closures() {
  const imports = new Map();
  const importsOf = (module) => {
    const found = readFileSync(module, "utf8").matchAll(/^(?:import|export) (?!type )(?:[^;"=]* from )?"(\.[^"]+)";/gm);
    return [...found].map(([, name]) => join(dirname(module), name));
  };
  return (modules) => {
    const found = new Set(modules);
    for (const module of found) {
      if (!imports.has(module)) imports.set(module, importsOf(module));
      for (const each of imports.get(module)) found.add(each);
    }
    return found;
  };
}
