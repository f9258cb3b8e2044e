import { existsSync, realpathSync } from "node:fs";
import { createRequire, Module } from "node:module";
import { fileURLToPath } from "node:url";
import { CachedScript } from "./code-cache.ts";
import type { ServeOptions } from "./node-process.ts";
import { reportFailures } from "./report-failures.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

// Entry point of a broker process. This file imports almost nothing, because it is compiled on
// every start, whereas the main program runs from cached code.

type Program = typeof import("./serve-node.ts");

/** The bundled program, located next to the bundled version of this module. */
const BUNDLE = new URL("serve-node.cjs", import.meta.url);

/**
 * Runs one node until it is stopped. Reports failures on standard error and through the exit code.
 */
export async function serve(options: ServeOptions): Promise<void> {
  await reportFailures(async () => {
    const { program, saveCode } = await load();
    await program.serveNode(options, { saveCode });
  });
}

/** Runs the program's CommonJS bundle, from cached code if there is any. Without a bundle, imports the modules. */
async function load(): Promise<{ program: Program; saveCode: () => void }> {
  const path = fileURLToPath(BUNDLE);
  if (!existsSync(path)) return { program: await import("./serve-node.ts"), saveCode: () => undefined };
  const script = CachedScript.ofModule(path);
  const module = new Module(path);
  const require = createRequire(path);
  (script.run() as (...scope: unknown[]) => void)(module.exports, require, module, path);
  // The optional parts require the program, and must get this copy.
  module.loaded = true;
  require.cache[path] = module;
  return { program: module.exports as Program, saveCode: () => script.save() };
}

const USAGE = "usage: node main.cjs [--config FILE] [--cluster-id ID] [--set NAME=VALUE]…";

/**
 * Parses the arguments that a supervisor passes. Loading the full command-line parser would take
 * longer than the rest of startup.
 */
function parseServeOptions(args: readonly string[]): ServeOptions {
  let config: string | undefined;
  let clusterId: string | undefined;
  const set: string[] = [];
  for (let at = 0; at < args.length; at += 2) {
    const value = args[at + 1];
    if (value === undefined) throw new StartFailure(USAGE, ExitCode.usage);
    if (args[at] === "--config") config = value;
    else if (args[at] === "--cluster-id") clusterId = value;
    else if (args[at] === "--set") set.push(value);
    else throw new StartFailure(`Unknown option: ${args[at]}\n${USAGE}`, ExitCode.usage);
  }
  return { config, set, clusterId };
}

function isMainModule(): boolean {
  const [, script] = process.argv;
  try {
    return script !== undefined && realpathSync(script) === realpathSync(fileURLToPath(import.meta.url));
  } catch {
    // The module was imported rather than run, for example by `node -`.
    return false;
  }
}

// This module is bundled as CommonJS, which has no top-level await.
if (isMainModule()) void reportFailures(async () => serve(parseServeOptions(process.argv.slice(2))));
