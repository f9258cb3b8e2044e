// Gives every name, password and value of two secured clusters a marker, uses the features that copy or show data, and
// looks for the markers as somebody who must not find them. SECURITY.md has a row for each search.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import type { HttpEndpoint } from "../../src/admin/http-endpoint.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { read } from "../house/source.ts";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { askPort, withPassword } from "../support/http-port.ts";
import type { Outcome, Running } from "../support/main-process.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { browserHeaders, PASSWORD, signIn, TeamCluster } from "../support/team-cluster.ts";

const skip =
  engine === "kafka"
    ? "it uses Holdfast's own features"
    : process.platform !== "linux" && "arguments are read in /proc";
const host = "127.0.0.1";
const KINDS = [
  "topic",
  "group",
  "user",
  "client",
  "transaction",
  "field",
  "password",
  "key",
  "header",
  "value",
] as const;
const run = randomBytes(4).toString("hex");
const MARK = Object.fromEntries(KINDS.map((kind) => [kind, `${kind}${run}`])) as Record<(typeof KINDS)[number], string>;
const CONTENTS = [MARK.key, MARK.header, MARK.value, MARK.password];
/** The topic that is created last, and that the outsider may describe, so its event ends each stream. */
const LAST = "the-last-topic";

/** A secured cluster. */
interface Site {
  readonly servers: string;
  readonly http: HttpEndpoint;
  readonly adminPassword: string;
  /** Returns a client's properties for a SCRAM user. */
  settings(user: string, password: string): Record<string, string>;
  /** Runs a command, whose words contain no spaces, as `admin`. */
  attempt(line: string): Promise<Outcome>;
}

/** The owner's shell, whose folder every user may enter, and one that knows nothing of the owner's clusters. */
let owner: CommandLine;
let visitor: CommandLine;
let served: TeamCluster;
let sites: Site[];
let consoleUrl: URL;
let teamConsole: string;
const running: Running[] = [];
const path = (...names: string[]): string => join(owner.scratch, ...names);

function start(line: string, environment: Record<string, string> = {}): Running {
  running.push(owner.start(line.split(" "), "", environment));
  return running[running.length - 1];
}

async function must(site: Site, ...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { code, stderr } = await site.attempt(line);
    assert.equal(code, 0, `${line}: ${stderr}`);
  }
}

function loginOptions(site: Site, user: string, password = PASSWORD): string[] {
  const file = join(visitor.scratch, `${user}.properties`);
  writeFileSync(file, formatProperties(site.settings(user, password)));
  return ["--bootstrap-server", site.servers, "--command-config", file];
}

async function outputAs(options: readonly string[], line: string): Promise<string> {
  const { stdout, stderr } = await visitor.run([...line.split(" "), ...options]);
  return stdout + stderr;
}

async function fill(site: Site): Promise<void> {
  const { topic, group, user } = MARK;
  const record = `${MARK.value} --key ${MARK.key} --header note=${MARK.header}`;
  const origin = Object.entries({ topic, partition: 0, offset: 0 }).map(
    ([name, value]) => `--header __connect.errors.${name}=${value}`,
  );
  await must(
    site,
    ...[topic, `${topic}.dlq`, "public"].map((name) => `topic create ${name} --partitions 1`),
    `user create ${user} --password ${MARK.password}`,
    ...["outsider", "analyst"].map((name) => `user create ${name} --password ${PASSWORD}`),
    `acl create --principal User:${user} --consumer --topic ${topic} --group ${group}`,
    `acl create --principal User:outsider --operation describe --topic ${LAST}`,
    // The analyst may read all topics but the two with markers.
    "acl create --principal User:analyst --operation read --topic *",
    ...[topic, `${topic}.dlq`].map(
      (name) => `acl create --principal User:analyst --operation read --topic ${name} --deny`,
    ),
    `quota set --user ${user} --client-id ${MARK.client} producer_byte_rate=100000000`,
    `config alter topic/${topic} retention.ms=86400000`,
    `produce ${topic} ${record} --transactional-id ${MARK.transaction}`,
    `produce ${topic}.dlq ${record} ${origin.join(" ")}`,
    `schema register ${topic}-value ${join(visitor.scratch, "schema.avsc")}`,
  );
  const consume = `consume ${topic} --group ${group} --from-beginning --max-messages 1`;
  assert.match(await outputAs(loginOptions(site, user, MARK.password), consume), new RegExp(MARK.value));
  await must(site, `topic delete-records ${topic} --all --yes`, `produce ${topic} ${record}`);
  await until("the undo is offered", 60_000, async () => (await site.attempt("undo list")).stdout.includes(topic));
  await must(site, `topic create ${LAST} --partitions 1`);
}

function scram(user: string, password: string): Record<string, string> {
  const jaas = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`;
  return { "sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": jaas };
}

async function startUp(): Promise<Site> {
  mkdirSync(path("bin"));
  writeFileSync(
    path("bin", "xdg-open"),
    `#!/bin/sh\necho "$@" > ${visitor.scratch}/new && mv ${visitor.scratch}/new ${visitor.scratch}/opened\n`,
    { mode: 0o755 },
  );
  mkdirSync(path("remote"));
  const files = `--data-dir ${path("data")} --ports-file ${path("ports.json")} --set holdfast.audit.log=${path("audit.log")}`;
  const tiers = `--set remote.log.storage.system.enable=true --set rsm.config.dir=${path("remote")}`;
  const up = start(`up --secure -n 1 --any-port --json --open ${files} ${tiers}`, {
    PATH: `${path("bin")}:${process.env.PATH}`,
  });
  const { bootstrapServers, brokers, security, console } = JSON.parse((await up.lines(1))[0]);
  consoleUrl = new URL(console);
  return {
    servers: bootstrapServers,
    http: { host, port: brokers[0].httpPort, tls: security.kafkajs.ssl },
    adminPassword: security.kafkajs.sasl.password,
    settings: (user, password) => ({ ...security.java, ...scram(user, password) }),
    attempt: (line) => owner.run([...line.split(" "), "--bootstrap-server", bootstrapServers]),
  };
}

async function startServe(): Promise<Site> {
  served = await TeamCluster.start();
  const servers = served.nodes.bootstrapServers;
  const variables = { KAFKA_BROKERS: servers, HOLDFAST_REGISTRY_URL: served.registryUrl };
  return {
    servers,
    http: { host, port: served.httpPort },
    adminPassword: PASSWORD,
    settings: (user, password) => ({ "security.protocol": "SASL_PLAINTEXT", ...scram(user, password) }),
    attempt: (line) => visitor.run([...line.split(" "), ...served.options], "", variables),
  };
}

before(async () => {
  if (skip) return;
  process.umask(0o022);
  [owner, visitor] = [await CommandLine.open(), await CommandLine.open()];
  chmodSync(owner.scratch, 0o755);
  const schema = { type: "record", name: "Row", fields: [{ name: MARK.field, type: "string" }] };
  writeFileSync(join(visitor.scratch, "schema.avsc"), JSON.stringify(schema));
  sites = [await startUp(), await startServe()];
  for (const site of sites) await fill(site);
  await must(sites[0], `backup create ${path("backups")}`, `snapshot save ${path("saved.snapshot")}`);
  const registry = served.registryUrl.replace("//", `//${MARK.user}:${MARK.password}@`);
  const team = start(`console --port 0 --sign-in password --schema-registry ${registry} ${served.options.join(" ")}`);
  teamConsole = /http:\S+/.exec((await team.lines(1))[0])?.[0] ?? "";
});
after(async () => {
  if (skip) return;
  for (const { child } of running) child.kill();
  await Promise.all([...running.map(({ ended }) => ended), served?.nodes.end()]);
  await Promise.all([owner.close(), visitor.close()]);
});

/** Texts by the place where they were read. */
type Found = Record<string, string>;
const searches: string[] = [];

function search(name: string, markers: () => readonly string[], look: () => Promise<Found>): void {
  searches.push(name);
  test(`${name}: no marker is found`, { skip }, async () => {
    const texts = Object.entries(await look());
    assert.deepEqual(
      texts.flatMap(([place, text]) =>
        markers()
          .filter((each) => text.includes(each))
          .map((each) => `${place}: ${each}`),
      ),
      [],
    );
  });
}

const ALL = (): string[] => [
  ...Object.values(MARK),
  sites[0].adminPassword,
  consoleUrl.searchParams.get("token") ?? "",
];

async function gather<T>(places: readonly T[], look: (place: T) => Promise<string>): Promise<Found> {
  const found: Found = {};
  for (const place of places) found[String(place)] = await look(place);
  return found;
}

async function onBoth(look: (site: Site) => Promise<Found>): Promise<Found> {
  const found: Found = {};
  for (const [at, site] of sites.entries())
    for (const [place, text] of Object.entries(await look(site))) found[`${["up", "serve"][at]} ${place}`] = text;
  return found;
}

const HTTP_PATHS = {
  metrics: ["/metrics"],
  events: ["/events"],
  health: ["/healthz", "/readyz", "/caught-up", "/safe-to-stop", "/clock"],
  registry: ["/subjects", "/schemas", "/schemas/ids/1", "/schemas/ids/1/subjects", "/contexts"],
};

function readPort(endpoint: HttpEndpoint, paths: readonly string[]): Promise<Found> {
  return gather(paths, async (each) => (await askPort(endpoint, each, each === "/events" ? LAST : undefined)).text);
}

const COMMANDS = [
  ...["topic", "group", "user", "acl", "quota", "transaction", "broker", "undo"].map((noun) => `${noun} list`),
  ...["status --json", "status --clients", "retention show", "doctor", "config describe broker/1"],
];
const PAGES = ["acls", "brokers", "clients", "cluster-lag", "groups", "quotas", "status", "subjects", "topics"]
  .concat("topic-figures", "transactions", "undo", "undo/copies", "users")
  .map((name) => `api/${name}`);

function readConsole(url: string | URL, headers: Record<string, string> = {}): Promise<Found> {
  return gather([...PAGES, "api/events?since=0"], async (page) => {
    let text = "";
    for await (const chunk of (await fetch(new URL(`/${page}`, url), { headers })).body ?? []) {
      text += Buffer.from(chunk).toString();
      if (page.startsWith("api/events") && text.includes(LAST)) break;
    }
    return text;
  });
}

test("an administrator finds each name in the same places", { skip }, async () => {
  const expect = (found: Found, ...kinds: (keyof typeof MARK)[]): void => {
    for (const kind of kinds)
      assert.ok(Object.values(found).join().includes(MARK[kind]), `${kind} in ${Object.keys(found)}`);
  };
  for (const site of sites) {
    const admin = withPassword(site.http, "admin", site.adminPassword);
    expect(await readPort(admin, HTTP_PATHS.metrics), "topic", "group");
    expect(await readPort(admin, HTTP_PATHS.events), "topic", "group", "user", "client");
    expect(await readPort(admin, HTTP_PATHS.health), "topic");
    expect(await readPort(admin, HTTP_PATHS.registry), "topic", "field");
    expect(
      await gather(COMMANDS, async (line) => (await site.attempt(line)).stdout),
      "topic",
      "group",
      "user",
      "transaction",
    );
  }
  expect(await readConsole(teamConsole, await signIn(teamConsole, "admin")), "topic", "group", "user");
});

for (const [name, paths] of Object.entries(HTTP_PATHS))
  search(name, ALL, async () => ({
    ...(await onBoth(({ http }) => readPort(http, paths))),
    ...(await onBoth(async ({ http }) => ({
      "as the outsider": Object.values(await readPort(withPassword(http, "outsider", PASSWORD), paths)).join(),
    }))),
  }));

search("commands", ALL, () =>
  onBoth((site) => gather(COMMANDS, (line) => outputAs(loginOptions(site, "outsider"), line))),
);

search("consoles", ALL, async () => ({
  up: Object.values(await readConsole(consoleUrl)).join(),
  team: Object.values(await readConsole(teamConsole)).join(),
  ...(await readConsole(teamConsole, await signIn(teamConsole, "outsider"))),
}));

/** Returns the records of all topics that a client can list. */
async function readTopics(options: readonly string[]): Promise<Found> {
  const { code, stdout } = await visitor.run(["topic", "list", "--json", ...options]);
  const names = code === 0 ? [...stdout.matchAll(/"(?:name|topic)":"([^_][^"]*)"/g)].map(([, name]) => name) : [];
  return gather(names, (name) => outputAs(options, `consume ${name} --from-beginning --json`));
}

for (const [name, line] of [
  ["undo", `undo restore ${MARK.topic} --as undone`],
  ["resend", `dlq resend ${MARK.topic}.dlq --all --to public`],
])
  search(
    name,
    () => CONTENTS,
    async () => {
      const [site] = sites;
      const { code, stdout, stderr } = await site.attempt(line);
      assert.ok(code === 0 || /--allow-new-readers/.test(stdout + stderr), stderr);
      const found = await readTopics(loginOptions(site, "analyst"));
      assert.ok("public" in found);
      return name === "undo" ? found : { public: found.public };
    },
  );

/** Starts a cluster from a copy, and returns what a client without a login reads there. */
async function readCopy(options: string): Promise<Found> {
  const up = start(`up --any-port --no-console --json ${options}`);
  const { bootstrapServers } = JSON.parse((await up.lines(1))[0]);
  const found = await readTopics(["--bootstrap-server", bootstrapServers]);
  await owner.stop(up);
  return found;
}

search("snapshot", ALL, () => readCopy(`--from ${path("saved.snapshot")}`));

search("restore", ALL, async () => {
  await owner.out("backup", "restore", path("backups"), "--data-dir", path("restored"));
  const found = await readCopy(`--data-dir ${path("restored")}`);
  const { brokers, controllers } = await freePorts(1);
  const properties = {
    "process.roles": "broker,controller",
    "controller.quorum.voters": `1@${host}:${controllers[0]}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `PLAINTEXT://${host}:${brokers[0]},CONTROLLER://${host}:${controllers[0]}`,
  };
  const open = await NodeGroup.make([{ id: 1, port: brokers[0], properties }]);
  try {
    const { code, stderr } = await owner.run([
      "backup",
      "restore",
      path("backups"),
      "--config",
      open.node(1).plan.configFile,
    ]);
    assert.notEqual(code, 0, "a node without logins is refused");
    assert.match(stderr, /holdfast\.allow\.weaker\.access/);
  } finally {
    await open.end();
  }
  return found;
});

/** Returns the files below `folder` that the modes open to every user. */
function openFiles(folder: string): string[] {
  return readdirSync(folder).flatMap((name) => {
    const file = join(folder, name);
    const found = statSync(file, { throwIfNoEntry: false });
    if (found?.isDirectory()) return found.mode & 0o001 ? openFiles(file) : [];
    return found?.isFile() && found.mode & 0o004 ? [file] : [];
  });
}

search("files", ALL, async () => {
  await until("the remote store has the metadata", 60_000, async () => existsSync(path("remote", "holdfast")));
  const files = [owner.scratch, served.nodes.node(1).plan.dataDir].flatMap(openFiles);
  // A compressed file would hide its markers.
  assert.ok(!files.includes(path("saved.snapshot")));
  return gather(files, async (file) => file + readFileSync(file, "latin1"));
});

function withDescendants(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return [pid, ...children.flatMap((child) => withDescendants(Number(child)))];
}

search("arguments", ALL, () => {
  const alive = running.filter(({ child }) => child.exitCode === null && child.signalCode === null);
  const pids = [...alive.map(({ child }) => child.pid), served.nodes.node(1).pid].map(Number).flatMap(withDescendants);
  return gather(pids, async (pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8"));
});

async function openedAddress(): Promise<string> {
  const file = join(visitor.scratch, "opened");
  await until("the browser is opened", 60_000, async () => existsSync(file));
  return readFileSync(file, "utf8").trim();
}

const unlessRoot =
  (process.platform !== "linux" || process.getuid?.() !== 0) && "acting as another user needs root on Linux";

test("another local user who is faster than the browser cannot use its link", {
  skip: skip || unlessRoot,
}, async () => {
  const program = 'console.log(await (await fetch(process.argv[1], { redirect: "manual" })).text())';
  const nobody = { uid: 65534, gid: 65534, cwd: "/", env: {} };
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", program, await openedAddress()], nobody);
  assert.match(stdout, /only for the user who started the console/);
});

search("browser", ALL, async () => {
  const address = await openedAddress();
  // The first visit is the browser's own.
  assert.equal((await fetch(address, { redirect: "manual" })).status, 303);
  const second = await fetch(address, { redirect: "manual" });
  return { address, page: await second.text(), ...(await readConsole(address, browserHeaders(second))) };
});

test("SECURITY.md lists exactly these searches", () => {
  const [section] = read("SECURITY.md").split("## What others find\n")[1].split("\n## ");
  assert.deepEqual(
    Array.from(section.matchAll(/^\| `(\w+)` \|/gm), ([, name]) => name),
    searches,
  );
});
