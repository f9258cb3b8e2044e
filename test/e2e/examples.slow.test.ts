import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { filesBelow, read, root } from "../house/source.ts";
import { type Program, Project } from "../support/project.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { needsMachines } from "./machines/guides.ts";

// Runs the commands and examples from the README and the guides exactly as printed, in a project
// that has the package installed. The examples on a page share one session.

interface Example {
  readonly page: string;
  readonly language: string;
  readonly code: string;
}

/**
 * Examples that do not run here, keyed by first line. Each value is the reason, or the test that
 * runs the example instead. `test/embedded/recipes.slow.test.ts` runs the TypeScript recipes.
 */
const NOT_RUN_HERE: Readonly<Record<string, string>> = {
  "git clone <this repository> holdfast && cd holdfast": "test/package/first-hour.test.ts",
  "cd holdfast && npm pack --silent                              # writes holdfast-0.1.0.tgz":
    "test/package/first-hour.test.ts",
  "mkdir -p your-project/vendor": "test/package/first-hour.test.ts",
  'import { Kafka } from "kafkajs";': "test/e2e/documents.slow.test.ts",
  "// vitest.config.js": "test/package/first-hour.test.ts",
  'import { test as base } from "vitest";': "test/package/first-hour.test.ts",
  "// jest.config.js": "test/package/first-hour.test.ts",
  'const { useHoldfast, useNamespace } = require("holdfast/jest");': "test/package/first-hour.test.ts",
  "node scripts/release/executable.mjs dist/release": "test/package/executable.long.test.ts",
  "holdfast --version": "test/package/executable.long.test.ts",
  "node scripts/release/image.mjs dist/release": "test/image/node.test.ts",
  "docker run -d --name kafka -p 127.0.0.1:9092:9092 -v ./seed.json:/seed.json:ro \\": "test/image/node.test.ts",
  "docker compose up --detach --wait kafka": "test/image/compose.long.test.ts",
  "docker compose stop --timeout 120 kafka": "test/image/compose.long.test.ts",
  "docker compose --file examples/compose.yaml up --wait": "test/image/compose.long.test.ts",
  "kafka-features.sh --bootstrap-server localhost:9092 upgrade --feature transaction.version=2":
    "test/interop/admin-tools.test.ts",
  "kafka-features.sh --bootstrap-server localhost:9092 upgrade --feature group.version=1":
    "test/interop/admin-tools.test.ts",
  "npx --no-install holdfast acl create --principal User:backup --operation cluster-action --on-cluster":
    "test/e2e/backup-nodes.long.test.ts",
  'npx --no-install holdfast recover --from-bucket --set rsm.config.dir="$PWD/remote" --data-dir recovered':
    "test/e2e/recover-bucket.slow.test.ts",
  "npx --no-install holdfast recover --from-bucket --config server.properties": "test/e2e/recover-bucket.slow.test.ts",
  "find \"$VOLUME\" -type f -name 'holdfast.*' ! -name '*.new' \\": "test/e2e/volume-snapshot.slow.test.ts",
  "npx --no-install holdfast snapshot save bug.snapshot": "test/e2e/snapshot.slow.test.ts",
  "npx --no-install holdfast config alter broker/1 listener.name.clients.ssl.keystore.location=broker.pem":
    "test/mixed/both-engines-secured.long.test.ts",
  'const hold = await cluster.hold({ api: "OffsetCommit", topic: "orders", times: 1 });':
    "test/embedded/holds.slow.test.ts",
  "holdfast acl create --principal Group:/billing --operation read --topic orders":
    "test/browser/sign-in/oidc-provider.test.ts",
  "npm run site": "test/browser/site.test.ts",
  "npm run site -- --into path/of/the/site": "test/browser/site.test.ts",
};

/** Commands to run before a page's examples, because the page's text asks readers to run them. */
const PREPARATIONS: Readonly<Record<string, string>> = {
  "docs/guide/backup.md":
    "npx --no-install holdfast up --data-dir kafka-data --topic orders:3:3\nnpx --no-install holdfast produce orders hello",
  "docs/guide/crashes.md": "npx --no-install holdfast up --topic orders:1:3",
  "docs/guide/dead-letters.md":
    "npx --no-install holdfast up --topic orders:1:3\nnpx --no-install holdfast produce orders-dlt tea --header kafka_dlt-original-topic=orders --header kafka_dlt-exception-message=timeout",
  "docs/guide/disk-faults.md":
    "npx --no-install holdfast up --topic orders:1:3\nnpx --no-install holdfast produce orders hello",
  "docs/guide/disks.md":
    "npx --no-install holdfast up --data-dir disks-data --topic orders:3:3\nnpx --no-install holdfast produce orders hello",
  "docs/guide/getting-started.md": "npx --no-install holdfast up",
  "docs/guide/monitoring.md": "npx --no-install holdfast up",
  "docs/guide/operations.md": "npx --no-install holdfast up",
  "docs/guide/records.md": "npx --no-install holdfast up",
  "docs/guide/recovery.md":
    "npx --no-install holdfast up --data-dir kafka-data --topic orders:1:3\nnpx --no-install holdfast produce orders hello",
  "docs/guide/restore.md": [
    "rm -rf backups",
    "npx --no-install holdfast up --data-dir restore-data --topic orders:3:3",
    "npx --no-install holdfast produce orders hello",
    "npx --no-install holdfast backup create backups",
  ].join("\n"),
  "docs/guide/team.md": "npx --no-install holdfast up --secure --topic orders --topic payroll",
  "docs/guide/to-apache-kafka.md":
    "npx --no-install holdfast up --topic orders:3:3\nnpx --no-install holdfast up\nnpx --no-install holdfast produce orders hello --bootstrap-server localhost:9092",
  "docs/guide/undo.md": [
    "up --data-dir undo-data --topic orders:1:3 --topic payments:1:3 --topic clicks:1:3",
    ...["orders", "payments", "clicks"].map((topic) => `produce ${topic} hello`),
    "topic delete orders",
    "topic delete payments",
    "topic create payments",
    "topic delete-records clicks --all --yes",
  ]
    .map((line) => `npx --no-install holdfast ${line}`)
    .join("\n"),
  "docs/guide/upgrade.md": "npx --no-install holdfast up --topic holdfast-resent-orders-dlt:1:3",
};

/** Addresses used in the examples, in the order in which a page starts its clusters. */
const ADDRESSES = ["localhost:9092", "kafka.example:9092"];
/**
 * Matches commands that run until they are stopped. Readers of the guide continue in a second
 * terminal.
 */
const IN_FOREGROUND = /^(npx --no-install )?holdfast (up|console)\b(?!.*&$)/;
const skipWithoutPython = spawnSync("python3", ["--version"]).status !== 0 && "python3 is not on the PATH";
/** Languages of code blocks that are neither commands nor programs. */
const DATA = ["", "diff", "json", "properties", "text", "yaml"];

const examples: Example[] = ["README.md", ...filesBelow("docs/guide", /\.md$/)].flatMap((page) =>
  [...read(page).matchAll(/^( *)```(\w*)\n([\s\S]*?)^ *```$/gm)]
    .map(([, indentation, language, code]) => ({
      page,
      language,
      code: code.replaceAll(new RegExp(`^${indentation}`, "gm"), ""),
    }))
    .filter(({ language }) => !DATA.includes(language)),
);

/** Prefixes of the examples that have their own tests at the end of this file. */
const SERVERS = {
  docker: "npx --no-install holdfast up --docker",
  advertise: "npx --no-install holdfast up --advertise",
  site: "python3 -m http.server",
};

function runsElsewhere({ page, language, code }: Example): boolean {
  // test/e2e/three-machines.slow.test.ts runs these.
  if (needsMachines(page, code)) return true;
  // These commands need the Kubernetes node of test/kubernetes/.
  if (page === "docs/guide/kubernetes.md") return true;
  // test/kafka-versions/moving-in.test.ts follows this page.
  if (page === "docs/guide/from-apache-kafka.md") return true;
  // test/e2e/backup-drill.long.test.ts runs the drill.
  if (page === "docs/guide/disaster-recovery.md") return true;
  // test/e2e/stuck-consumer.slow.test.ts follows this page.
  if (page === "docs/guide/consumers.md") return true;
  // test/e2e/erasure.slow.test.ts follows this page.
  if (page === "docs/guide/erasure.md") return true;
  const [first] = code.split("\n");
  // test/bindings/ runs the guides of the other languages.
  if (/\/(pytest|junit|go)\.md$/.test(page)) return true;
  if (page === "docs/guide/share-groups.md" && language === "python") return true;
  if (Object.values(SERVERS).some((beginning) => first.startsWith(beginning))) return true;
  return first in NOT_RUN_HERE || (/\/(recipes|snapshots)\.md$/.test(page) && language === "ts");
}

/** Folder with a substitute for npx. */
const QUICK_NPX = "quick-npx";

let project: Project;

before(() => {
  project = Project.open();
  writeFileSync(join(project.folder, "package.json"), '{ "type": "module", "scripts": { "test": "node --version" } }');
  // npx needs longer to start than most commands need to run.
  mkdirSync(join(project.folder, QUICK_NPX));
  writeFileSync(join(project.folder, QUICK_NPX, "npx"), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 });
  writeFileSync(join(project.folder, "customers.csv"), "id;name\n1;Alice\n2;Bob\n");
  writeFileSync(join(project.folder, "seed.json"), /```json\n([^`]*)/.exec(read("docs/guide/seed-file.md"))?.[1] ?? "");
  writeFileSync(join(project.folder, "cluster.yaml"), /```yaml\n([^`]*)/.exec(read("docs/guide/apply.md"))?.[1] ?? "");
  symlinkSync(join(root, "node_modules", "kafkajs"), join(project.folder, "node_modules", "kafkajs"));
});
afterEach(() => project.endAll());
after(() => project?.close());

/** The shell sessions that run the examples of one page. */
class Session {
  private readonly environment: Record<string, string>;
  private readonly addresses: string[] = [];
  private readonly foreground: Program[] = [];

  constructor(runtimeDirectory: string, usesRealNpx: boolean) {
    mkdirSync(runtimeDirectory, { mode: 0o700 });
    const folders = [join(project.folder, QUICK_NPX), join(project.folder, "node_modules", ".bin"), process.env.PATH];
    this.environment = { XDG_RUNTIME_DIR: runtimeDirectory, ...(usesRealNpx ? {} : { PATH: folders.join(":") }) };
  }

  /** Runs the lines of a shell example. */
  async shell(code: string): Promise<void> {
    let lines = "";
    for (const line of code.split("\n")) {
      const command = line.replace(/\s+# .*$/, "");
      if (!IN_FOREGROUND.test(command)) lines += `${command}\n`;
      else {
        await this.file("sh -e", "example.sh", lines);
        lines = "";
        await this.start(command);
      }
    }
    await this.file("sh -e", "example.sh", lines);
  }

  async file(interpreter: string, name: string, code: string): Promise<void> {
    if (code.trim() === "") return;
    let replaced = code;
    for (const [index, address] of this.addresses.entries()) replaced = replaced.replaceAll(ADDRESSES[index], address);
    writeFileSync(join(project.folder, name), replaced);
    const program = await project.run(`${interpreter} ${name}`, this.environment);
    assert.equal(await program.ended, 0, `${replaced}\n${program.stdout}${program.stderr}`);
  }

  /** Starts a command, and resolves when it is ready. */
  private async start(command: string): Promise<void> {
    const isCluster = command.startsWith("npx --no-install holdfast up");
    const program = project.start(isCluster ? `${command} --any-port --json` : command, this.environment);
    this.foreground.push(program);
    const line = await program.line();
    if (isCluster) this.addresses.push((JSON.parse(line) as { bootstrapServers: string }).bootstrapServers);
  }
}

const RUNNERS: Readonly<Record<string, (session: Session, code: string) => Promise<void>>> = {
  sh: (session, code) => session.shell(code),
  python: (session, code) => session.file("python3", "example.py", code),
  js: (session, code) => session.file("node", "example.mjs", code),
};

test("NOT_RUN_HERE names only existing examples and test files", () => {
  const first = new Set(examples.map(({ code }) => code.split("\n")[0]));
  const wrong = Object.entries(NOT_RUN_HERE).filter(
    ([line, where]) => !first.has(line) || (where.endsWith(".test.ts") && !existsSync(join(root, where))),
  );
  assert.deepEqual(wrong, []);
});

test("every example is in a language that can run here, or runs elsewhere", () => {
  const wrong = examples.filter((example) => !runsElsewhere(example) && !(example.language in RUNNERS));
  assert.deepEqual(wrong, []);
});

/** Matches the pages whose examples `.ci/run` runs: those that new users read first. */
const IN_THE_SAMPLE =
  /^README|\/(apply|ci|embedded-api|getting-started|records|running|schema-registry|seed-file)\.md$/;
const pages = [...new Set(examples.map((example) => example.page))];

for (const [index, page] of pages.entries()) {
  const own = examples.filter((example) => example.page === page && !runsElsewhere(example));
  if (own.length === 0) continue;
  const needsPython = own.some(({ language }) => language === "python");
  const skip = (needsPython && skipWithoutPython) || (!IN_THE_SAMPLE.test(page) && unlessAllVariants);
  test(`the examples in ${page} work as printed`, { skip }, async () => {
    const session = new Session(join(project.folder, `run-${index}`), sample(pages).includes(page));
    if (page in PREPARATIONS) await session.shell(PREPARATIONS[page]);
    for (const { language, code } of own) await RUNNERS[language](session, code);
  });
}

/** Returns the only example that starts with `beginning`, without its comment. */
function documentedCommand(beginning: string): string {
  const found = examples.filter(({ code }) => code.startsWith(beginning));
  assert.equal(found.length, 1, `examples that start with ${beginning}`);
  return found[0].code.replace(/\s+# .*/, "").trim();
}

/**
 * Starts a cluster whose additional listener is on the loopback address. Returns the host names
 * that the brokers advertise on that listener.
 */
async function advertisedHosts(command: string, environment: Record<string, string> = {}): Promise<string[]> {
  const program = project.start(`${command} --any-port --json`, environment);
  const [{ dataDir }] = (JSON.parse(await program.line()) as { brokers: { dataDir: string }[] }).brokers;
  const properties = readFileSync(join(dataDir, "..", "config", "broker-1.properties"), "utf8");
  const port = /^listeners=.*ADVERTISED1:\/\/127\.0\.0\.1:(\d+)/m.exec(properties)?.[1];
  assert.ok(port !== undefined, properties);
  const link = await BrokerLink.open({ host: "127.0.0.1", port: Number(port) });
  try {
    const { brokers } = await link.call(Apis.Metadata, { topics: [] }, 60_000);
    return brokers.map(({ host }) => host);
  } finally {
    link.close();
  }
}

/** Script that makes the loopback address look like the address of Docker's bridge. */
const FAKE_DOCKER_BRIDGE = `
const os = require("node:os");
const interfaces = { ...os.networkInterfaces(), docker0: [{ address: "127.0.0.1", family: "IPv4" }] };
os.networkInterfaces = () => interfaces;
require("node:module").syncBuiltinESMExports();
`;

test("the --docker example advertises host.docker.internal on Docker's bridge", async () => {
  const script = join(project.folder, "docker-bridge.cjs");
  writeFileSync(script, FAKE_DOCKER_BRIDGE);
  const environment = { NODE_OPTIONS: `--require ${JSON.stringify(script)}` };
  const hosts = await advertisedHosts(documentedCommand(SERVERS.docker), environment);
  assert.deepEqual(hosts, Array(3).fill("host.docker.internal"));
});

test("the --advertise example advertises the given host name", async () => {
  // Without --listen, the brokers would be open to the machine's networks.
  const hosts = await advertisedHosts(`${documentedCommand(SERVERS.advertise)} --listen 127.0.0.1`);
  assert.deepEqual(hosts, Array(3).fill("build-host.example"));
});

test("the static hosting example serves the site's folder", { skip: skipWithoutPython }, async () => {
  // Two files substitute for the real site, which test/browser/site.test.ts builds and tests.
  const site = join(project.folder, "dist", "site");
  mkdirSync(site, { recursive: true });
  writeFileSync(join(site, "index.html"), "<h1>Holdfast</h1>");
  writeFileSync(join(site, "service-worker.js"), "");
  const command = documentedCommand(SERVERS.site).replace(/ 8000$/, " 0");
  const line = await project.start(command, { PYTHONUNBUFFERED: "1" }).line();
  const url = /http:\/\/127\.0\.0\.1:\d+\//.exec(line)?.[0];
  assert.ok(url !== undefined, line);
  assert.equal(await (await fetch(url)).text(), "<h1>Holdfast</h1>");
  assert.match((await fetch(`${url}service-worker.js`)).headers.get("content-type") ?? "", /javascript/);
});
