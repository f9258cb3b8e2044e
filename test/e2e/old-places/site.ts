import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { Admin } from "../../../src/admin/admin.ts";
import { clusterStatus } from "../../../src/admin/status.ts";
import { seal, unseal } from "../../../src/backup/rounds/round.ts";
import { formatProperties } from "../../../src/core/config/properties.ts";
import { until } from "../../support/cluster.ts";
import { MAIN, type Running, startMain } from "../../support/main-process.ts";
import { freePorts } from "../../support/node-group.ts";

const STANDBY_FILE = "holdfast.restoring/standby";

/** The contents of a folder's files in base64, by their relative paths. */
export type Files = Readonly<Record<string, string>>;

/** A temporary folder with the place `place` and single nodes, in which any commit's program can run. */
export class Site implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-site-"));
  readonly place = join(this.folder, "place");
  /** The program that the next commands use. */
  main: string;
  private readonly started: Running[] = [];
  private address = "";

  constructor(main = MAIN) {
    this.main = main;
  }

  start(...args: string[]): Running {
    const variables = { XDG_RUNTIME_DIR: this.folder, KAFKA_BROKERS: this.address, HOLDFAST_ENGINE: "holdfast" };
    this.started.push(startMain(args, variables, "", this.main));
    return this.started.at(-1) as Running;
  }

  /** Runs a command that must succeed, and returns its standard output. */
  async out(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.start(...args).ended;
    assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Runs a subcommand of `backup` on the place, and returns its JSON. */
  async backup(command: string, ...args: string[]) {
    return JSON.parse(await this.out("backup", command, this.place, ...args, "--json"));
  }

  /** Writes the config of the node whose data is in the folder `name`. Returns the option that names it. */
  async config(name: string): Promise<[string, string]> {
    const { brokers, controllers } = await freePorts(1);
    const path = join(this.folder, `${name}.properties`);
    const properties = {
      "node.id": "1",
      "process.roles": "broker,controller",
      "log.dirs": join(this.folder, name),
      listeners: `PLAINTEXT://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
      "offsets.topic.replication.factor": "1",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.replication.factor": "1",
      "transaction.state.log.num.partitions": "1",
      "transaction.state.log.min.isr": "1",
      "group.initial.rebalance.delay.ms": "0",
      // The recorded sites grow older.
      "log.retention.ms": "-1",
      "offsets.retention.minutes": "50000000",
    };
    writeFileSync(path, formatProperties(properties));
    return ["--config", path];
  }

  /** Starts a node, to which the next commands go. */
  async serve(name: string): Promise<Running> {
    const config = await this.config(name);
    this.address = /^listeners=PLAINTEXT:\/\/([^,]+)/m.exec(readFileSync(config[1], "utf8"))?.[1] ?? assert.fail();
    const node = this.start("serve", ...config);
    await until(`${name} serves`, 60_000, async () => {
      if (node.child.exitCode !== null) return true;
      const admin = await Admin.connect(this.address);
      return (await clusterStatus(admin).finally(() => admin.close())).brokers.length === 1;
    });
    if (node.child.exitCode !== null) assert.fail((await node.ended).stderr);
    return node;
  }

  /** Restores into a new folder, and returns `logsOf` it. */
  async restored(...choice: string[]): Promise<Record<string, string>> {
    const name = `restored-${this.started.length}`;
    await this.backup("restore", ...(await this.config(name)), ...choice);
    return this.logsOf(name);
  }

  /** Returns the SHA-256 of each partition's batches in a node's folder. */
  logsOf(name: string): Record<string, string> {
    const segments = Object.entries(this.read(name)).filter(([path]) => /^(?!__cluster_meta).*\/\d+\.log$/.test(path));
    const logs = [...Map.groupBy(segments, ([path]) => dirname(path))].map(([log, files]) => {
      const batches = Buffer.concat(files.map(([, base64]) => Buffer.from(base64, "base64")));
      return [log, createHash("sha256").update(batches).digest("hex")];
    });
    return Object.fromEntries(logs);
  }

  read(name: string): Files {
    const root = join(this.folder, name);
    const entries = readdirSync(root, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
    const paths = entries.map((each) => join(each.parentPath, each.name)).sort();
    return Object.fromEntries(
      paths.map((path) => [relative(root, path).replaceAll("\\", "/"), readFileSync(path, "base64")]),
    );
  }

  /** Replaces a folder. */
  write(name: string, files: Files): void {
    rmSync(join(this.folder, name), { recursive: true, force: true });
    for (const [file, base64] of Object.entries(files)) {
      const path = join(this.folder, name, file);
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      const bytes = Buffer.from(base64, "base64");
      writeFileSync(path, file === STANDBY_FILE ? movedTo(join(this.folder, name), bytes) : bytes, { mode: 0o600 });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child, ended } of this.started) if (child.kill("SIGKILL")) await ended;
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Returns a standby's state with another path, because a standby refuses to run elsewhere. */
function movedTo(directory: string, sealed: Uint8Array): Uint8Array {
  const { hash: _hash, body: _body, ...state } = unseal<object>(sealed, () => true) ?? assert.fail("damaged");
  return seal({ ...state, directories: [directory] });
}

/** Stops a command with SIGTERM, and asserts that it succeeds. Returns its lines. */
export async function stop({ child, ended }: Running): Promise<string[]> {
  child.kill("SIGTERM");
  const { code, stdout, stderr } = await ended;
  assert.equal(code, 0, stderr);
  return stdout.trim().split("\n");
}

/** Returns the time of the first moment from `fromMs` on that `run --json` or `follow --json` prints. */
export async function momentFrom(command: Running, fromMs = 0): Promise<number> {
  for (let count = 1; ; count++) {
    const { takenAt } = JSON.parse((await command.lines(count))[count - 1]);
    if (takenAt >= fromMs) return takenAt;
  }
}
