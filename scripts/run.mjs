#!/usr/bin/env node
// The entry point for all of the project's commands, for people and CI. It is plain Node without
// dependencies, so that it works before anything is installed.
//
//   start [up's arguments]   install and build only the product, then run the cluster in this process
//   build [product…]         install and build these products or all, which include the type checks
//   prepare                  called by npm and pnpm before packing and when installing from git
//   test [suite…] [path…]    the quick suites, or the given ones; docs/development/testing.md lists the options
//   check                    format, lint, types, house rules, quick tests
//   format, lint [path…]     fix what the formatter or the linter can fix, by default in the changed files
//   bench [arguments]        benchmarks, compared with Apache Kafka
//   proof [arguments]        faults on real processes, with real clients and a checker
//   kafka-tests [options]    Apache Kafka's own integration tests, on Holdfast's processes
//   sim [arguments]          the simulator
//   site [--into folder]     the console with simulated brokers, as files for any static host
import "./node-check.mjs";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ALL_PRODUCTS, build, RUNNING_PRODUCTS, root } from "./build.mjs";
import { install, isBuildNeeded } from "./install.mjs";
import { onInterruption } from "./interruption.mjs";
import { simulatorArguments } from "./seeds.mjs";

const [verb = "help", ...words] = process.argv.slice(2);
const parent = process.ppid;

switch (verb) {
  case "start":
    await prepare(RUNNING_PRODUCTS, "product");
    await runInThisProcess("dist/lib/cli.cjs", ["up", ...words]);
    break;
  case "build":
    for (const word of words)
      if (!ALL_PRODUCTS.includes(word)) fail(`Unknown product: ${word}. Available: ${ALL_PRODUCTS.join(", ")}.`);
    await prepare(words.length > 0 ? words : ALL_PRODUCTS);
    break;
  case "prepare":
    if (!isBuildNeeded()) break;
    await prepare();
    break;
  case "test":
    await test(words);
    break;
  case "check":
    if ((await biome(["ci", "--error-on-warnings"])) !== 0)
      fail("The format or lint check failed. `npx biome check --write` fixes most problems.");
    await prepare();
    await test(["house", "unit"]);
    break;
  case "format":
    process.exitCode = await fix(["check", "--write", "--linter-enabled=false"]);
    break;
  case "lint":
    process.exitCode = await fix(["lint", "--fix"]);
    break;
  case "bench":
    await prepare(RUNNING_PRODUCTS);
    await runInThisProcess("bench/main.ts", words);
    break;
  case "proof":
    await prepare(["bundles"]);
    await runInThisProcess("proof/main.ts", words);
    break;
  case "kafka-tests":
    await prepare(["bundles"]);
    await runInThisProcess("test/kafka-tests/main.ts", words);
    break;
  case "sim":
    await prepare([]);
    process.exitCode = await node(simulatorArguments(words));
    break;
  case "site":
    await prepare(RUNNING_PRODUCTS);
    await site(words);
    break;
  default:
    process.stderr.write(
      "usage: node scripts/run.mjs start|build|prepare|test|check|format|lint|bench|proof|kafka-tests|sim|site [arguments]\n",
    );
    process.exitCode = 2;
}

async function test(args) {
  const { runTests } = await import("./run-tests.mjs");
  process.exitCode = await runTests(args, prepare);
}

async function prepare(products = ALL_PRODUCTS, scope = "all") {
  // Listen for signals even while no child process is running, because npm would otherwise continue
  // with the next step after an interruption.
  const forget = onInterruption(() => undefined);
  try {
    await install(scope);
    await build(products);
  } catch (error) {
    fail(error.message);
  } finally {
    forget();
  }
}

async function site(options) {
  const { writeSite, SiteFailure } = await import("./site.mjs");
  try {
    await writeSite(options);
  } catch (error) {
    if (!(error instanceof SiteFailure)) throw error;
    fail(error.message);
  }
}

/**
 * Runs a program in this process, like exec(2), so that the program receives signals
 * directly.
 */
async function runInThisProcess(file, args) {
  const path = join(root, file);
  // npm signals only its shell, so a new parent process is the only sign of an interruption during
  // the build.
  if (process.env.npm_lifecycle_event !== undefined && process.ppid !== parent) process.exit(1);
  process.argv = [process.argv[0], path, ...args];
  await import(pathToFileURL(path).href);
}

/** Runs Biome on the paths among the arguments, or else on the changed files. */
async function fix(command) {
  if (words.some((word) => !word.startsWith("-"))) return biome([...command, ...words]);
  const { pathsToFormat } = await import("./changed-paths.mjs");
  const paths = pathsToFormat();
  if (paths.length > 0) return biome([...command, "--no-errors-on-unmatched", ...words, ...paths]);
  console.log("No file has changed since main. To read all files, add `-- .`");
  return 0;
}

async function biome(args) {
  await install().catch((error) => fail(error.message));
  return node([join("node_modules", "@biomejs", "biome", "bin", "biome"), ...args]);
}

function node(args) {
  return new Promise((resolve) => {
    spawn(process.execPath, args, { cwd: root, stdio: "inherit" }).on("close", (code) => resolve(code ?? 1));
  });
}

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
