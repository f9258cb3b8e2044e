import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Outcome, type Running } from "../support/main-process.ts";

// `production` needs a login, and runs in another shell, so that commands know it only from the clusters file.

interface Ready {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly security?: { readonly java: Record<string, string> };
}

const [shell, remote] = await Promise.all([CommandLine.open(), CommandLine.open()]);
const clustersFile = join(shell.scratch, "config", "holdfast", "clusters.properties");
const loginFile = join(shell.scratch, "production.properties");
const ONE_BROKER = ["--brokers", "1", "--any-port"];
const running: [CommandLine, Running][] = [];
let production: Ready;
let local: Ready;

/** The Authorization header of each request to the registry of `production`. */
const logins: (string | undefined)[] = [];
const registry = createServer((request, response) => {
  logins.push(request.headers.authorization);
  response.setHeader("Content-Type", "application/json").end("[]");
}).listen(0, "127.0.0.1");
await once(registry, "listening");
const registryUrl = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;

async function up(where: CommandLine, args: readonly string[], variables = {}): Promise<Ready> {
  const started = where.start(["up", ...ONE_BROKER, "--json", "--no-console", ...args], "", variables);
  running.push([where, started]);
  return JSON.parse((await started.lines(1))[0]);
}

function run(line: string, variables: Record<string, string> = {}): Promise<Outcome> {
  return shell.run(line.split(" "), "", { HOLDFAST_CLUSTERS_FILE: clustersFile, ...variables });
}

async function succeed(line: string, variables: Record<string, string> = {}): Promise<Outcome> {
  const outcome = await run(line, variables);
  assert.equal(outcome.code, 0, `${line}: ${outcome.stderr}`);
  return outcome;
}

async function refused(line: string, message: RegExp, variables: Record<string, string> = {}): Promise<void> {
  const { code, stderr } = await run(line, variables);
  assert.equal(code, 2, `${line}: ${stderr}`);
  assert.match(stderr, message);
}

/** The variables of a shell that reaches production without its name. */
const exported = (): Record<string, string> => ({
  KAFKA_BROKERS: production.bootstrapServers,
  HOLDFAST_COMMAND_CONFIG: loginFile,
  HOLDFAST_SCHEMA_REGISTRY: registryUrl,
});

before(async () => {
  production = await up(remote, ["--secure", "--topic", "orders"]);
  const { "ssl.truststore.location": authority, ...login } = production.security?.java ?? {};
  const lines = (settings: Record<string, string>, prefix = ""): string =>
    Object.entries(settings)
      .map(([name, value]) => `${prefix}${name}=${value.replaceAll("\\", "\\\\")}\n`)
      .join("");
  mkdirSync(join(clustersFile, ".."), { recursive: true });
  writeFileSync(join(clustersFile, "..", "ca.pem"), readFileSync(authority));
  const own = {
    ...login,
    "bootstrap.servers": production.bootstrapServers,
    "ssl.truststore.location": "ca.pem",
    "schema.registry.url": registryUrl,
    "basic.auth.user.info": "ops:secret",
  };
  const unusable = { "bootstrap.servers": "127.0.0.1:1", "security.protocol": "SSL", "ssl.ca.location": "missing.pem" };
  writeFileSync(clustersFile, lines(own, "production.") + lines(unusable, "unusable."));
  writeFileSync(`${clustersFile}.guarded`, lines({ ...own, "read.only": "true" }, "production."));
  writeFileSync(loginFile, lines({ ...login, "ssl.truststore.location": authority }));
  const variables = { HOLDFAST_CLUSTERS_FILE: clustersFile, HOLDFAST_CLUSTER: "production" };
  local = await up(shell, ["--topic", "orders"], variables);
});

after(async () => {
  registry.close();
  for (const [where, each] of running) await where.stop(each);
  await Promise.all([shell.close(), remote.close()]);
});

test("a name selects address, login and registry together, and a change names its cluster", async () => {
  const { notices } = await succeed("produce orders real --cluster production");
  assert.match(notices, new RegExp(`^Using cluster production at ${production.bootstrapServers}\\.\n`));
  const read = await succeed("consume orders --from-beginning --cluster production");
  assert.equal(read.stdout, "real\n");
  assert.doesNotMatch(read.notices, /Using/);
  await succeed("schema list --cluster production");
  assert.deepEqual(logins.splice(0), [`Basic ${btoa("ops:secret")}`]);
  assert.match((await succeed("produce orders test")).notices, new RegExp(`^Using cluster ${local.clusterId} at `));
});

test("a read that a variable leads away from a cluster of `up` names its cluster", async () => {
  for (const variables of [{ HOLDFAST_CLUSTER: "production" }, exported()]) {
    const { stdout, notices } = await succeed("consume orders --from-beginning --raw", variables);
    assert.equal(stdout, "real\n");
    assert.ok(notices.includes(`at ${production.bootstrapServers}, from ${Object.keys(variables)[0]}.`), notices);
  }
});

test("the shell's login and registry are not used for another cluster", async () => {
  for (const choice of [`--cluster ${local.clusterId.slice(0, 8)}`, `--bootstrap-server ${local.bootstrapServers}`])
    for (const variables of [{ HOLDFAST_CLUSTER: "production" }, exported()]) {
      assert.equal((await succeed(`consume orders --from-beginning ${choice}`, variables)).stdout, "test\n");
      await succeed(`schema list ${choice}`, variables);
    }
  assert.deepEqual(logins, []);
  await succeed(`schema list --cluster production --schema-registry ${registryUrl}/other`);
  assert.deepEqual(logins.splice(0), [undefined]);
  const elsewhere = await run(`topic list --bootstrap-server ${local.bootstrapServers}`, exported());
  assert.match(elsewhere.stderr, /^HOLDFAST_COMMAND_CONFIG is not used, .* pass --command-config\.$/m);
  await succeed(`topic list --bootstrap-server ${production.bootstrapServers}`, exported());
  await succeed(`topic list --bootstrap-server ${production.bootstrapServers}`, { HOLDFAST_COMMAND_CONFIG: loginFile });
});

test("the shell's login does not go to the HTTP listener of another host", async (context) => {
  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  const file = join(shell.scratch, "remote.properties");
  const login = [
    "security.protocol=SASL_PLAINTEXT",
    "sasl.mechanism=PLAIN",
    "sasl.username=ops",
    "sasl.password=secret",
  ];
  writeFileSync(file, ["bootstrap.servers=kafka.invalid:9092", ...login].map((line) => `remote.${line}\n`).join(""));
  const args = ["events", "--http", `127.0.0.1:${(other.address() as AddressInfo).port}`];
  const { child, ended } = shell.start(args, "", { HOLDFAST_CLUSTERS_FILE: file, HOLDFAST_CLUSTER: "remote" });
  context.after(() => child.kill() && ended.then(() => other.close()));
  const [request] = await once(other, "request");
  assert.equal(request.headers.authorization, undefined);
});

test("commands within `exec` use its cluster, whatever the shell selects", async () => {
  const words = ["exec", ...ONE_BROKER, "--", process.execPath, MAIN, "schema", "compatibility", "--set", "FULL"];
  const variables = { ...exported(), HOLDFAST_CLUSTERS_FILE: clustersFile, HOLDFAST_CLUSTER: "production" };
  const { code, stderr } = await shell.run(words, "", variables);
  assert.deepEqual([code, logins], [0, []], stderr);
});

test("a command refuses if it is unclear which cluster is meant", async () => {
  const both = { HOLDFAST_CLUSTER: "production", KAFKA_BROKERS: local.bootstrapServers };
  await refused("topic create x", /HOLDFAST_CLUSTER=production .* select different clusters/, both);
  await refused(
    `topic create x --cluster production --bootstrap-server ${local.bootstrapServers}`,
    /is not an address/,
  );
  await refused("topic create x --cluster prodution", /unknown cluster\.\nNames in .*: production, unusable\./);
  await refused("topic create x", /HOLDFAST_CLUSTER=: the value is empty/, { HOLDFAST_CLUSTER: "" });
  await refused("topic list --cluster unusable", /line \d+, unusable: ssl\.ca\.location=missing\.pem/);
  await refused("stop", /No running cluster matches.*HOLDFAST_CLUSTER selects /s, { HOLDFAST_CLUSTER: "production" });
  const file = join(shell.scratch, "with-address.properties");
  for (const name of ["bootstrap.servers", "metadata.broker.list", "spring.kafka.bootstrap-servers"]) {
    writeFileSync(file, `${name}=${production.bootstrapServers}\n${readFileSync(loginFile, "utf8")}`);
    await refused(`topic list --command-config ${file}`, /line 1: the file is for /);
  }
});

test("a read-only cluster can be read and backed up, but not changed, even by its address", async () => {
  const guarded = { HOLDFAST_CLUSTERS_FILE: `${clustersFile}.guarded` };
  const named = { ...guarded, HOLDFAST_CLUSTER: "production" };
  const state = async (): Promise<string[]> => {
    const lines = ["topic list", "group list", "config describe broker", "consume orders --from-beginning"];
    return Promise.all(lines.map(async (line) => (await succeed(line, named)).stdout));
  };
  const earlier = await state();
  for (const line of [
    ...["produce orders more", "topic delete orders", "consume orders --group shop", "retention hold"],
    ...["schema compatibility --set NONE", "config alter broker log.retention.ms=1000 --yes", "trace orders --send x"],
  ])
    for (const variables of [named, { ...guarded, ...exported() }])
      await refused(line, /^holdfast: Cluster production is read-only/, variables);
  await succeed("topic delete-records orders --all --dry-run", named);
  await succeed(`backup create ${join(shell.scratch, "backups")}`, { ...guarded, ...exported() });
  assert.deepEqual([await state(), logins], [earlier, []]);
});

test("the console of a read-only cluster logs in, and rejects changes", async (context) => {
  const variables = { HOLDFAST_CLUSTERS_FILE: `${clustersFile}.guarded` };
  const { child, lines, ended } = shell.start(["console", "--cluster", "production", "--port", "0"], "", variables);
  context.after(() => child.kill() && ended);
  const url = new URL((await lines(1))[0].replace("Console ", ""));
  const headers = { Authorization: `Bearer ${url.searchParams.get("token")}` };
  assert.match(await (await fetch(new URL("/api/topics", url), { headers })).text(), /"orders"/);
  assert.match(await (await fetch(new URL("/api/status", url), { headers })).text(), /"readOnly":true/);
});

test("`env` points a shell at another cluster, and drops the previous one's variables", async () => {
  const { stdout } = await succeed(`env --cluster ${local.clusterId}`, { HOLDFAST_CLUSTER: "production" });
  assert.equal(stdout, `unset HOLDFAST_CLUSTER\nexport KAFKA_BROKERS=${local.bootstrapServers}\n`);
  assert.match(
    (await succeed("env --cluster production", exported())).stdout,
    /^unset .*\nexport HOLDFAST_CLUSTER=production\n$/s,
  );
});

test("the clusters file is in the user's configuration folder", async () => {
  const variables = { HOLDFAST_CLUSTERS_FILE: undefined, XDG_CONFIG_HOME: join(shell.scratch, "config") };
  assert.equal((await shell.run(["topic", "list", "--cluster", "production"], "", variables)).code, 0);
});

test("`up` says that the commands of its shell go elsewhere", async () => {
  const { stderr } = await shell.stop((running.pop() as [CommandLine, Running])[1]);
  assert.match(
    stderr,
    /^Commands in this shell do not use this cluster: they go to production, because HOLDFAST_CLUSTER/,
  );
});
