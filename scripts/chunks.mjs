// Decides which modules of the package are bundled into the same file.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * Root modules of each use case. By default, the bundler writes hundreds of small files, and Node
 * takes a millisecond to load each. Modules share a file only if the same use cases need them, so
 * that no program loads unnecessary code.
 */
const USE_CASES = {
  // Modules that `holdfast up` needs before it starts its brokers.
  up: ["cli/main", "cli/commands/up", "cli/launch/up-run", "cluster/engines/holdfast"],
  console: ["admin/readiness", "console/server/serve"],
  library: ["index"],
  // Modules that an in-process cluster needs.
  embedded: ["cluster/in-process/in-process-cluster"],
  registry: ["registry/server"],
  codecs: ["schemas/codec"],
  protocol: ["core/protocol/index"],
};

/**
 * Returns the groups for the bundler's option `codeSplitting`. `entries` are the modules that the
 * package exports or runs.
 */
export function chunkGroups(root, entries) {
  const source = join(root, "dist", "src");
  const path = (module) => join(source, `${module}.js`);
  const closure = closures();
  const commands = readdirSync(join(source, "cli"), { recursive: true })
    .filter((name) => /^[^.]+\.js$/.test(name))
    .map((name) => `cli/${name.slice(0, -3)}`)
    .filter((module) => !closure([path(module)]).has(path("core/server/node")));
  /** Names of the use cases that need each module. */
  const useCasesByModule = new Map();
  for (const [use, modules] of Object.entries({ ...USE_CASES, commands }))
    for (const module of closure(modules.map(path)))
      useCasesByModule.set(module, [...(useCasesByModule.get(module) ?? []), use]);
  // Each entry point gets its own file. In a shared file, it would gain extra exports or be run by
  // other importers.
  for (const entry of entries) useCasesByModule.delete(path(entry));
  const names = new Map([...useCasesByModule].map(([module, found]) => [module, found.join("-")]));
  return [...new Set(names.values())].map((name) => ({
    name,
    test: (id) => names.get(id) === name,
    // Widely used modules are dependencies of less widely used ones, so they must be grouped first.
    priority: name.split("-").length,
  }));
}

/**
 * Returns a function that expands a list of modules with all their static imports, recursively.
 * Each file is read only once.
 */
function closures() {
  const imports = new Map();
  const importsOf = (module) => {
    const found = readFileSync(module, "utf8").matchAll(/^(?:import|export) (?:[^;"=]* from )?"(\.[^"]+)";/gm);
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
