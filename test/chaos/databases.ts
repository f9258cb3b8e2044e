// Starts real database servers on the loopback address.

import { type ChildProcess, execFile, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { until } from "../support/cluster.ts";
import { freePorts } from "../support/node-group.ts";
import { condaPackage, toolSkipReason } from "../support/tools.ts";

const run = promisify(execFile);
/** Debian keeps the server's programs off the PATH. */
const DEBIAN = "/usr/lib/postgresql";
const POSTGRES = (existsSync(DEBIAN) ? readdirSync(DEBIAN) : [])
  .map((version) => join(DEBIAN, version, "bin"))
  .find((folder) => existsSync(join(folder, "initdb")));
const NOBODY = 65_534;

export const unlessPostgres = toolSkipReason(postgresProgram("initdb"), "--version");
export const unlessRedis = toolSkipReason("micromamba", "--version");

function postgresProgram(name: string): string {
  return join(POSTGRES ?? "", name);
}

export interface Database {
  /** The address, without a scheme. */
  readonly address: string;
  /** Returns a shell command that runs a query on the server itself. */
  query(text: string): string;
}

/** Starts PostgreSQL until the test ends. The user and the database are both `postgres`. */
export async function startPostgres(context: TestContext): Promise<Database> {
  // PostgreSQL refuses to run as root, and another user cannot enter the test's own temporary folder.
  const isRoot = process.getuid?.() === 0;
  const folder = await mkdtemp(join(isRoot ? "/tmp" : tmpdir(), "holdfast-postgres-"));
  if (isRoot) chownSync(folder, NOBODY, NOBODY);
  const user: SpawnOptions = { cwd: folder, ...(isRoot && { uid: NOBODY, gid: NOBODY }) };
  const [port] = (await freePorts(1)).brokers;
  await run(
    postgresProgram("initdb"),
    ["-D", "data", "-U", "postgres", "-A", "trust", "--no-sync", "--no-locale", "-E", "UTF8"],
    user,
  );
  const settings = ["listen_addresses=127.0.0.1", `port=${port}`, "unix_socket_directories=", "fsync=off"];
  const args = ["-D", "data", ...settings.flatMap((setting) => ["-c", setting])];
  stopAfter(context, spawn(postgresProgram("postgres"), args, { ...user, stdio: "ignore" }), "SIGINT", folder);
  const client = `${postgresProgram("psql")} -XAtq -h 127.0.0.1 -p ${port} -U postgres`;
  return whenReady({ address: `127.0.0.1:${port}`, query: (text) => `${client} -c '${text}'` }, "select 1");
}

/** Installs Redis from conda-forge, and runs it until the test ends. */
export async function startRedis(context: TestContext): Promise<Database> {
  const programs = join(await condaPackage("redis-server", "8.8.0"), "bin");
  const folder = await mkdtemp(join(tmpdir(), "holdfast-redis-"));
  const [port] = (await freePorts(1)).brokers;
  const args = ["--bind", "127.0.0.1", "--port", String(port), "--save", ""];
  stopAfter(context, spawn(join(programs, "redis-server"), args, { cwd: folder, stdio: "ignore" }), "SIGKILL", folder);
  const client = `${join(programs, "redis-cli")} -h 127.0.0.1 -p ${port}`;
  return whenReady({ address: `127.0.0.1:${port}`, query: (text) => `${client} ${text}` }, "ping");
}

function stopAfter(context: TestContext, server: ChildProcess, signal: NodeJS.Signals, folder: string): void {
  const ended = once(server, "exit");
  context.after(async () => {
    server.kill(signal);
    await ended;
    await rm(folder, { recursive: true, force: true });
  });
}

async function whenReady(database: Database, probe: string): Promise<Database> {
  await until(
    "the database responds",
    120_000,
    async () => (await run("sh", ["-c", database.query(probe)])).stdout !== "",
  );
  return database;
}
