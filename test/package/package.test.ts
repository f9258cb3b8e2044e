import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { unlessAllVariants } from "../support/variants.ts";
import { REVALIDATE, ROUND_TRIP_COMMAND, root, run, Workplace } from "./newcomer.ts";

// Tests the package as users get it: an archive of this build, installed into an empty project.
// first-hour.test.ts tests packing in a new clone and installing from git.

/** Maximum size of the package without its dependencies, in bytes. */
const MAX_BYTES = 13_000_000;
let place: Workplace;
let archive = "";
let project = "";
/** A project with the linters that the tests use. */
let tools = "";

before(() => {
  place = new Workplace();
  archive = place.pack(root, "whole");
  tools = place.project("tools", REVALIDATE, "publint@0.3.25", "@arethetypeswrong/core@0.18.5");
  project = place.project("project", archive, "kafkajs@2");
});
after(() => place.remove());

test("the package is small, and contains no tests or source maps", () => {
  const files = readdirSync(join(project, "node_modules", "holdfast"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  assert.deepEqual(
    files.filter((path) => /\.test\.|\.map$|\.tsbuildinfo$/.test(path)),
    [],
  );
  const bytes = files.reduce((sum, path) => sum + statSync(path).size, 0);
  assert.ok(bytes <= MAX_BYTES, `${bytes} bytes`);
});

test("the package has the notices of the libraries that it bundles", () => {
  const dist = join(project, "node_modules", "holdfast", "dist");
  const lists = readdirSync(dist, { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith("licenses.md"));
  const text = lists.map((path) => readFileSync(join(dist, path), "utf8")).join("\n");
  const holders = [
    "Meta Platforms",
    "Leon Sorokin",
    "Tanner Linsley",
    "Jeremy Danyow",
    "Google Inc.",
    "Atkinson",
    "Amazon.com",
  ];
  assert.deepEqual(
    holders.filter((holder) => !text.includes(holder)),
    [],
  );
  assert.doesNotMatch(text, /^## .*\n+## \S+ - \d/m, "a library is listed without a notice");
});

test("the libraries that are loaded on first use work without further packages", () => {
  const load = (name: string): string => `require("./node_modules/holdfast/dist/libraries/${name}.cjs")`;
  const script = `[typeof ${load("aws-credentials")}.fromIni, typeof ${load("openid")}.discovery].join()`;
  assert.equal(run(project, process.execPath, "--input-type=commonjs", "-p", script).trim(), "function,function");
});

test("publint and Are The Types Wrong report no problems", () => {
  writeFileSync(join(tools, "check.js"), CHECK);
  assert.equal(run(tools, process.execPath, "check.js", archive), "");
});

/**
 * A program that runs both tools. It ignores problems with `node10` resolution, because that mode
 * does not support `exports`, whereas Node does.
 */
const CHECK = `
import { readFileSync } from "node:fs";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
const tarball = readFileSync(process.argv[2]);
const { messages, pkg } = await publint({ pack: { tarball: new Uint8Array(tarball).buffer }, strict: true });
for (const message of messages) console.log(message.type, formatMessage(message, pkg));
const { problems } = await checkPackage(createPackageFromTarballData(tarball));
for (const problem of problems) if (problem.resolutionKind !== "node10") console.log(JSON.stringify(problem));
`;

test("the package's types resolve and are valid for both `import` and `require`", () => {
  const use = `
    export const names = [Holdfast, vitest.namespace, jest.useHoldfast, Apis, runSeed];
    export async function start(options: ClusterOptions): Promise<string> {
      const cluster: Holdfast = await Holdfast.start(options);
      return cluster.bootstrapServers;
    }`;
  const subpaths = `
    import * as vitest from "holdfast/vitest";
    import * as jest from "holdfast/jest";
    import { Apis } from "holdfast/protocol";
    import { runSeed } from "holdfast/sim";`;
  const modules = `import { Holdfast, type ClusterOptions } from "holdfast";${subpaths}${use}`;
  writeFileSync(join(project, "use.mts"), modules);
  writeFileSync(join(project, "use.cts"), modules);
  const options = ["--noEmit", "--strict", "--module", "nodenext", "--target", "es2022", "--typeRoots"];
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  const types = join(root, "node_modules", "@types");
  run(project, process.execPath, tsc, ...options, types, "--types", "node", "use.mts", "use.cts");
});

test("CommonJS and ES modules get the same classes", () => {
  const use = `
    const required = require("holdfast");
    import("holdfast").then((imported) => console.log(required.Holdfast === imported.Holdfast));
    for (const name of ["vitest", "jest", "jest/teardown", "testcontainers", "protocol", "sim"]) require("holdfast/" + name);`;
  assert.equal(run(project, process.execPath, "--input-type=commonjs", "-e", use), "true\n");
});

for (const [manager, version, program] of [
  ["pnpm", 10, "bin/pnpm.cjs"],
  ["yarn", 1, "bin/yarn.js"],
] as const) {
  test(`the archive can be installed with ${manager} and runs a cluster`, { skip: unlessAllVariants }, () => {
    const script = join(place.project(manager, REVALIDATE, `${manager}@${version}`), "node_modules", manager, program);
    const at = place.project(`by ${manager}`);
    run(at, process.execPath, script, "add", `file:${archive}`);
    const words = manager === "yarn" ? ["--silent", "run", ...ROUND_TRIP_COMMAND] : ["exec", ...ROUND_TRIP_COMMAND];
    assert.equal(run(at, process.execPath, script, ...words), "hello\n");
  });
}

test("a package without build output reports what is missing and how to get it", () => {
  const unbuiltArchive = place.pack(place.clone("holdfast"), "bare", "--ignore-scripts");
  const at = place.project("without build", unbuiltArchive);
  const { status, stderr } = spawnSync("npx", ["holdfast", "up"], { cwd: at, encoding: "utf8" });
  assert.equal(status, 1);
  assert.match(
    stderr,
    /^This package of Holdfast was made without its build: .*cli\.cjs is missing\.\n.*--ignore-scripts/,
  );
});

test("clients can use snappy and lz4 even if the broker lacks its optional native modules", () => {
  const at = place.project("without native modules", "--omit=optional", archive);
  const native = readdirSync(join(at, "node_modules")).filter((name) => /snappy|lz4|@node-rs/.test(name));
  assert.deepEqual(native, []);
  writeFileSync(join(project, "codecs.js"), CODECS);
  const read = "for topic in snappy lz4; do holdfast consume $topic --from-beginning | tail -n 1; done";
  const words = ["exec", "--topic", "snappy", "--topic", "lz4", "--", "sh", "-c", `node "$0" && ${read}`];
  assert.equal(run(at, "npx", "holdfast", ...words, join(project, "codecs.js")), "order 999\norder 999\n");
});

/**
 * A client with native codecs. Each batch is decompressed by the broker for validation and by
 * `consume` for printing.
 */
const CODECS = `
import { createRequire } from "node:module";
import kafkajs from "kafkajs";
const require = createRequire(import.meta.url);
const { CompressionCodecs, CompressionTypes, Kafka } = kafkajs;
const { compressSync } = require("snappy");
const { compressFrameSync } = require("lz4-napi");
CompressionCodecs[CompressionTypes.Snappy] = () => ({ compress: async ({ buffer }) => compressSync(buffer) });
CompressionCodecs[CompressionTypes.LZ4] = () => ({ compress: async ({ buffer }) => compressFrameSync(buffer) });
const producer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(","), logLevel: 0 }).producer();
await producer.connect();
const messages = Array.from({ length: 1000 }, (_, index) => ({ value: "order " + index }));
await producer.send({ topic: "snappy", compression: CompressionTypes.Snappy, messages });
await producer.send({ topic: "lz4", compression: CompressionTypes.LZ4, messages });
await producer.disconnect();
`;
