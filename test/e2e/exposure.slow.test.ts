import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { createConnection } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { read } from "../house/source.ts";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";
import { browserHeaders } from "../support/team-cluster.ts";

// Compares SECURITY.md with what `up --secure` and `console` open, and tries each entry without credentials.

const skip =
  engine === "kafka"
    ? "Apache Kafka opens other ports"
    : process.platform !== "linux" && "open sockets are found through /proc";
const SECRET_RECORD = "salary-of-alice";
let shell: CommandLine;
let up: Running;
let secondConsole: Running;
let ready: {
  bootstrapServers: string;
  console: string;
  brokers: { port: number; httpPort: number }[];
  security: { java: Record<string, string> };
};
let consoles: string[] = [];
const path = (...names: string[]): string => join(shell.scratch, ...names);
/** The names in the scratch folder, by their names in SECURITY.md. */
const FILES = {
  data: "data",
  runtime: "holdfast",
  ports: "ports.json",
  snapshot: "saved.snapshot",
  backup: "backups",
  audit: "audit.jsonl",
};

before(async () => {
  if (skip) return;
  process.umask(0o022);
  shell = await CommandLine.open();
  mkdirSync(path(FILES.data));
  const files = [
    "--data-dir",
    path(FILES.data),
    "--ports-file",
    path(FILES.ports),
    "--set",
    `holdfast.audit.log=${path(FILES.audit)}`,
  ];
  up = shell.start(["up", "--secure", "-n", "1", "--any-port", "--json", "--topic", "payroll:1:1", ...files]);
  ready = JSON.parse((await up.lines(1))[0]);
  secondConsole = shell.start(["console", "--port", "0"]);
  consoles = [ready.console, (await secondConsole.lines(1))[0].replace("Console ", "")];
  await shell.out("produce", "payroll", SECRET_RECORD);
  await shell.out("snapshot", "save", path(FILES.snapshot));
  await shell.out("backup", "create", path(FILES.backup));
});
after(async () => {
  if (skip) return;
  secondConsole?.child.kill();
  await Promise.all([secondConsole?.ended, shell.stop(up)]);
  await shell.close();
});

function documentedNames(heading: string): string[] {
  const [section] = read("SECURITY.md").split(`## ${heading}\n`)[1].split("\n## ");
  return Array.from(section.matchAll(/^\| `(\w+)` \|/gm), ([, name]) => name).sort();
}

function withDescendants(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return [pid, ...children.flatMap((child) => withDescendants(Number(child)))];
}

/** Returns the TCP ports and the paths of the Unix sockets on which the processes listen. */
function listeningSockets(pids: readonly number[]): (number | string)[] {
  const targetOf = (link: string): string =>
    statSync(link, { throwIfNoEntry: false }) === undefined ? "" : readlinkSync(link);
  const open = new Set(
    pids.flatMap((pid) => readdirSync(`/proc/${pid}/fd`).map((fd) => targetOf(`/proc/${pid}/fd/${fd}`))),
  );
  const rows = (table: string, inodeAt: number): string[][] =>
    readFileSync(`/proc/net/${table}`, "utf8")
      .split("\n")
      .map((line) => line.trim().split(/\s+/))
      .filter((row) => open.has(`socket:[${row[inodeAt]}]`));
  const tables = readdirSync("/proc/net");
  assert.deepEqual(
    tables.filter((name) => /^udp6?$/.test(name)).flatMap((name) => rows(name, 9)),
    [],
  );
  const tcp = tables
    .filter((name) => /^tcp6?$/.test(name))
    .flatMap((name) => rows(name, 9))
    .filter((row) => row[3] === "0A");
  for (const [, address] of tcp) assert.match(address, /^(0100007F|0{24}01000000):/, "a loopback address");
  const unix = rows("unix", 6).filter((row) => row[3] === "00010000");
  return [...tcp.map(([, address]) => Number.parseInt(address.split(":")[1], 16)), ...unix.map((row) => row[7])];
}

/** Returns whether a socket closes a connection at once, without waiting for a request. */
async function isOnlyLock(socket: number | string): Promise<boolean> {
  if (typeof socket === "string") return socket.startsWith("@holdfast-directory-");
  const client = createConnection(socket, "127.0.0.1").setTimeout(10_000).resume();
  const events = ["end", "data", "timeout"].map((name) => once(client, name).then(() => name));
  const first = await Promise.race(events);
  client.destroy();
  return first === "end";
}

function controllerPort(): number {
  return Number(
    /CONTROLLER:\/\/[^:]+:(\d+)/.exec(readFileSync(path(FILES.data, "config", "broker-1.properties"), "utf8"))?.[1],
  );
}

test("SECURITY.md lists exactly the ports and sockets that are open", { skip }, async () => {
  const [{ port, httpPort }] = ready.brokers;
  const names = new Map<number | string, string>([
    [port, "broker"],
    [controllerPort(), "controller"],
    [httpPort, "http"],
    ...consoles.map((url) => [Number(new URL(url).port), "console"] as const),
  ]);
  const sockets = listeningSockets([up, secondConsole].flatMap(({ child }) => withDescendants(Number(child.pid))));
  const found = await Promise.all(
    sockets.map(async (each) => {
      if (names.has(each)) return names.get(each);
      if (String(each).endsWith(".sock")) return "control";
      return (await isOnlyLock(each)) ? "lock" : `unknown: ${each}`;
    }),
  );
  assert.deepEqual([...new Set(found)].sort(), documentedNames("Ports and sockets"));
  for (const each of sockets)
    if (typeof each === "string" && each.startsWith("/")) assert.equal(statSync(join(each, "..")).mode & 0o077, 0);
});

test("SECURITY.md lists exactly the files that are written, and only their owner can read them", { skip }, () => {
  assert.deepEqual(Object.keys(FILES).sort(), documentedNames("Files"));
  assert.deepEqual(readdirSync(shell.scratch).sort(), Object.values(FILES).sort());
  for (const name of Object.values(FILES)) assert.equal(statSync(path(name)).mode & 0o077, 0, name);
});

function connect(port: number, settings: Record<string, string>): Promise<Admin> {
  const runtime = securedRuntime(new Map(Object.entries({ ...ready.security.java, ...settings })), "test");
  return Admin.connect(`127.0.0.1:${port}`, undefined, undefined, runtime);
}

test("brokers and controllers refuse clients without the login, and the error names the remedy", { skip }, async () => {
  const wrong = ready.security.java["sasl.jaas.config"].replace(/password=".*"/, 'password="guess"');
  const { port } = ready.brokers[0];
  const { "ssl.truststore.location": _, ...untrusting } = ready.security.java;
  for (const each of [port, controllerPort()]) {
    for (const protocol of ["PLAINTEXT", "SSL"])
      await assert.rejects(connect(each, { "security.protocol": protocol }), ({ advice, message }) =>
        /security\.protocol|not support/.test(advice + message),
      );
    await assert.rejects(connect(each, { "sasl.jaas.config": wrong }), { advice: /the user name and the password/ });
  }
  const runtime = securedRuntime(new Map(Object.entries(untrusting)), "test");
  await assert.rejects(Admin.connect(ready.bootstrapServers, undefined, undefined, runtime), {
    advice: /Set ssl\.truststore\.location/,
  });
});

test("the HTTP port shows no metrics or events, and injects no faults", { skip }, async () => {
  const url = `http://127.0.0.1:${ready.brokers[0].httpPort}`;
  for (const route of ["/faults", "/faults/power-loss"])
    assert.ok([401, 403].includes((await fetch(url + route, { method: "PUT", body: "{}" })).status), route);
  for (const route of ["/metrics", "/events"]) assert.equal((await fetch(url + route)).status, 401, route);
});

test("the consoles lend their login only to callers with the token", { skip }, async () => {
  const records = "/api/messages?topic=payroll&partition=0&from=oldest";
  const post = { method: "POST", headers: { "Content-Type": "application/json" }, body: "{}" };
  const logins = await Promise.all(consoles.map((url) => fetch(url, { redirect: "manual" })));
  const browsers = logins.map(browserHeaders);
  const Cookie = browsers.map((each) => each.Cookie).join("; ");
  for (const [index, url] of consoles.entries()) {
    for (const route of ["/", records, "/api/events", "/login?token=guess"])
      assert.equal((await fetch(new URL(route, url))).status, 401, route);
    for (const route of ["/api/users", "/api/acls", "/api/fault"])
      assert.equal((await fetch(new URL(route, url), post)).status, 401, route);
    for (const headers of [browsers[1 - index], { Cookie }])
      assert.equal((await fetch(new URL(records, url), { headers })).status, 401);
    for (const headers of [
      { ...browsers[index], Cookie },
      { Authorization: `Bearer ${new URL(url).searchParams.get("token")}` },
    ] as Record<string, string>[])
      assert.match(await (await fetch(new URL(records, url), { headers })).text(), new RegExp(SECRET_RECORD));
  }
});

test("the audit log records logins, denials and changes, without secrets", { skip }, async () => {
  const { port } = ready.brokers[0];
  const asUser = (password: string) => ({
    "sasl.jaas.config": `org.apache.kafka.common.security.scram.ScramLoginModule required username="intern" password="${password}";`,
  });
  const created = await shell.run(["user", "create", "intern", "--password-stdin"], "canary-password");
  assert.equal(created.code, 0, created.stderr);
  await assert.rejects(connect(port, asUser("canary-guess")));
  const intern = await connect(port, asUser("canary-password"));
  // The user may not describe the quorum either, which must not look like a missing controller.
  await (await intern.anyWithController()).call(Apis.DeleteTopics, { topics: [{ name: "payroll" }], timeoutMs: 5000 });
  intern.close();
  await shell.out("config", "alter", "topic/payroll", "retention.ms=123456789");
  const changed = await shell.out("config", "alter", "broker/1", "listener.name.sasl_ssl.ssl.key.password=canary");
  assert.match(changed, /ssl\.key\.password = \[hidden\]/);
  await shell.out("quota", "set", "--user", "intern", "producer_byte_rate=123456789");
  await shell.out("acl", "create", "--topic", "payroll", "--principal", "User:intern", "--operation", "read");
  await shell.out("user", "delete", "intern");
  const text = () => readFileSync(path(FILES.audit), "utf8");
  await until("the last change is in the audit log", 30_000, async () => /"intern","detail":"delete".*\n/.test(text()));
  const entries = text()
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  for (const expected of [
    { event: "change", principal: "User:admin", type: "topic", resource: "payroll", detail: "create", result: "NONE" },
    { event: "change", principal: "User:admin", type: "user", resource: "intern", detail: "set password" },
    { event: "login-failed", principal: "User:intern", listener: "SASL_SSL", mechanism: "SCRAM-SHA-512" },
    { event: "login", principal: "User:intern" },
    {
      event: "denied",
      principal: "User:intern",
      api: "DeleteTopics",
      needs: "Delete Cluster or Delete Topic",
      resource: "payroll",
    },
    { event: "change", type: "topic config", resource: "payroll", detail: "alter retention.ms" },
    { event: "change", type: "quota", resource: "user=intern", detail: "alter producer_byte_rate" },
    { event: "change", type: "acl", detail: "create" },
  ]) {
    const fields = Object.entries({ ...expected, node: 1, address: "127.0.0.1" });
    assert.ok(
      entries.some((entry) => fields.every(([name, value]) => entry[name] === value)),
      `${JSON.stringify(expected)} in\n${text()}`,
    );
  }
  assert.doesNotMatch(text(), /canary|123456789/);
});
