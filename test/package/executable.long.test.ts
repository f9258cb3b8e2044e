import assert from "node:assert/strict";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { read } from "../house/source.ts";
import { Program, skipWithoutProc } from "../support/project.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { shellExamplesOf } from "./guide-examples.ts";
import { REVALIDATE, root, run, runWithNode } from "./newcomer.ts";

describe("the single executable, without Node on the PATH", { skip: skipWithoutProc }, () => {
  const [, build, usage] = shellExamplesOf("install");
  const programs: Program[] = [];
  let folder = "";

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "executable ü-"));
    const version = read("scripts/release/node-version").trim();
    const archive = run(folder, "npm", "pack", "--silent", REVALIDATE, `node-linux-${process.arch}@${version}`).trim();
    run(folder, "tar", "-xzf", archive, "package/bin/node", "package/LICENSE");
    const node = join(folder, "package", "bin", "node");
    runWithNode(node, root, "sh", "-c", build.replace("dist/release", `'${folder}/bin'`));
    rmSync(join(folder, "package"), { recursive: true });
    for (const tool of ["sh", "rm", "cat", "sleep"]) symlinkSync(`/bin/${tool}`, join(folder, "bin", tool));
  });
  after(() => {
    for (const program of programs) program.discard();
    rmSync(folder, { recursive: true, force: true });
  });

  function start(command: string, variables: Record<string, string> = {}): Program {
    const environment = { PATH: join(folder, "bin"), XDG_CACHE_HOME: join(folder, "cache"), ...variables };
    programs.unshift(new Program(folder, command, environment));
    return programs[0];
  }

  async function outputOf(command: string, variables?: Record<string, string>): Promise<string> {
    const program = start(command, variables);
    assert.equal(await program.closed, 0, program.stderr);
    return program.stdout;
  }

  test("first starts may overlap, and a later one repairs the cache", { skip: unlessAllVariants }, async () => {
    const [version] = await Promise.all([1, 2, 3].map(() => outputOf("holdfast --version")));
    const cache = join(folder, "cache", "holdfast");
    const library = join(cache, readdirSync(cache)[0], "dist", "lib");
    truncateSync(join(library, "cli.cjs"));
    rmSync(join(library, "chunks"), { recursive: true });
    assert.equal(await outputOf("holdfast --version"), version);
  });

  test("the guide's examples work as printed", async () => {
    writeFileSync(join(folder, "example.sh"), usage);
    assert.match(await outputOf("sh -e example.sh"), /^\d+\.\d+\.\d+\n.*hello\n$/s);
  });

  test("it serves the console, metrics and large compressed batches, and leaves nothing behind when killed", {
    skip: unlessAllVariants,
  }, async () => {
    const up = start("holdfast up --brokers 1 --any-port --json");
    const { console: url, bootstrapServers: KAFKA_BROKERS, brokers } = JSON.parse(await up.line());
    assert.match(await (await fetch(url)).text(), /<title>.*Holdfast/);
    assert.match(await (await fetch(`http://127.0.0.1:${brokers[0].httpPort}/metrics`)).text(), /^kafka_/m);
    const line = `${Array.from({ length: 100_000 }, (_, index) => index)}\n`;
    writeFileSync(join(folder, "large"), line);
    for (const codec of ["lz4", "snappy", "zstd"])
      await outputOf(`holdfast produce large --compression ${codec} < large`, { KAFKA_BROKERS });
    assert.ok((await outputOf("holdfast consume large --from-beginning", { KAFKA_BROKERS })) === line.repeat(3));
    up.child.kill("SIGKILL");
    await up.untilGone();
  });

  test("without a cache it uses the temporary directory, but no folder that others can change", async () => {
    const variables = { XDG_CACHE_HOME: join(folder, "bin", "holdfast"), TMPDIR: join(folder, "tmp") };
    mkdirSync(variables.TMPDIR);
    await outputOf("holdfast --version", variables);
    chmodSync(join(variables.TMPDIR, readdirSync(variables.TMPDIR)[0]), 0o777);
    const program = start("holdfast --version", variables);
    assert.equal(await program.closed, 1);
    assert.match(program.stderr, /other users can change .*\nSet XDG_CACHE_HOME/);
  });
});
