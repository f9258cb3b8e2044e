import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { filesBelow, read, root } from "../house/source.js";
import { type Program, Project } from "../support/project.js";

// Runs the commands and examples of the README and the guides as printed, in a project with the
// installed package. The examples of a page share one session.

interface Example {
  readonly page: string;
  readonly language: string;
  readonly code: string;
}

/**
 * Examples that do not run here, by their first line, with the reason or the test that runs them.
 * `test/embedded/recipes.test.ts` runs the recipes in TypeScript.
 */
const NOT_RUN_HERE: Readonly<Record<string, string>> = {
  "git clone <this repository> holdfast && cd holdfast": "test/package/first-hour.test.ts",
  "cd holdfast && npm pack                                       # writes holdfast-0.1.0.tgz":
    "test/package/first-hour.test.ts",
  "mkdir -p your-project/vendor": "test/package/first-hour.test.ts",
  'import { Kafka } from "kafkajs";': "test/e2e/documents.slow.test.ts",
  "// vitest.config.js": "test/package/first-hour.test.ts",
  'import { test as base } from "vitest";': "test/package/first-hour.test.ts",
  "// jest.config.js": "test/package/first-hour.test.ts",
  'const { useHoldfast, useNamespace } = require("holdfast/jest");': "test/package/first-hour.test.ts",
  "export const mistake: Chapter = {": "test/house/docs.test.ts",
  "node scripts/run.mjs build": "it consists of this project's own build and tests",
  "npx holdfast up --docker": "it needs Docker's network",
  "npx holdfast up --advertise build-host.example --allow-plaintext":
    "it listens on all networks of the machine; src/cli/extra-listeners.test.ts checks its listeners",
  "kafka-features.sh --bootstrap-server localhost:9092 upgrade --feature transaction.version=2":
    "it needs Apache Kafka's scripts",
  "kafka-features.sh --bootstrap-server localhost:9092 upgrade --feature group.version=1":
    "it needs Apache Kafka's scripts",
  "npx holdfast snapshot save bug.snapshot": "test/e2e/snapshot.test.ts",
  "npx holdfast config alter broker/1 listener.name.clients.ssl.keystore.location=broker.pem":
    "test/interop/both-engines-secured.test.ts",
  "npx holdfast exec --in-process --topic customers --topic orders --topic invoices -- pytest test_orders.py":
    "test/embedded/pytest.slow.test.ts",
  "import json": "test/embedded/pytest.slow.test.ts",
  "npm run site": "test/browser/site.test.ts",
  "npm run site -- --into path/of/the/site": "test/browser/site.test.ts",
  "python3 -m http.server --directory dist/site 8000      # http://localhost:8000/": "it runs until it is stopped",
};

/** Commands to run before a page's examples, because the page's text asks readers to run them. */
const PREPARATIONS: Readonly<Record<string, string>> = {
  "README.md": "npx holdfast up",
  "docs/guide/cli.md": "npx holdfast up",
  "docs/guide/operations.md":
    "npx holdfast up --data-dir kafka-data --topic orders:3:3\nnpx holdfast produce orders hello",
  "docs/guide/to-apache-kafka.md":
    "npx holdfast up --topic orders:3:3\nnpx holdfast up\nnpx holdfast produce orders hello --bootstrap-server localhost:9092",
};

/** Addresses in the examples, in the order of the clusters that a page starts. */
const ADDRESSES = ["localhost:9092", "kafka.example:9092"];
/**
 * Matches commands that run until they are stopped. Readers of the guide continue in a second
 * terminal.
 */
const IN_FOREGROUND = /^npx holdfast (up|console)\b(?!.*&$)/;
const hasPython = spawnSync("python3", ["--version"]).status === 0;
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

function runsElsewhere({ page, language, code }: Example): boolean {
  const [first] = code.split("\n");
  return first in NOT_RUN_HERE || (/\/(recipes|snapshots|time)\.md$/.test(page) && language === "ts");
}

let project: Project;

before(() => {
  project = Project.open();
  writeFileSync(join(project.folder, "package.json"), '{ "type": "module", "scripts": { "test": "node --version" } }');
  writeFileSync(join(project.folder, "customers.csv"), "id;name\n1;Alice\n2;Bob\n");
  symlinkSync(join(root, "node_modules", "kafkajs"), join(project.folder, "node_modules", "kafkajs"));
});
after(() => project?.close());

/** The shell sessions that run the examples of one page. */
class Session {
  private readonly environment: Record<string, string>;
  private readonly addresses: string[] = [];
  private readonly foreground: Program[] = [];

  constructor(runtimeDirectory: string) {
    mkdirSync(runtimeDirectory, { mode: 0o700 });
    this.environment = { XDG_RUNTIME_DIR: runtimeDirectory };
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
    const isCluster = command.startsWith("npx holdfast up");
    const program = project.start(isCluster ? `${command} --any-port --json` : command, this.environment);
    this.foreground.push(program);
    const line = await program.line();
    if (isCluster) this.addresses.push((JSON.parse(line) as { bootstrapServers: string }).bootstrapServers);
  }
}

test("every example that does not run here is still documented, and the test that runs it still exists", () => {
  const first = new Set(examples.map(({ code }) => code.split("\n")[0]));
  const wrong = Object.entries(NOT_RUN_HERE).filter(
    ([line, where]) => !first.has(line) || (where.endsWith(".test.ts") && !existsSync(join(root, where))),
  );
  assert.deepEqual(wrong, []);
});

for (const [index, page] of [...new Set(examples.map((example) => example.page))].entries()) {
  const own = examples.filter((example) => example.page === page && !runsElsewhere(example));
  if (own.length === 0) continue;
  const needsPython = own.some(({ language }) => language === "python");
  const skip = needsPython && !hasPython && "python3 is not on the PATH";
  test(`the examples of ${page} work as printed`, { skip }, async () => {
    const session = new Session(join(project.folder, `run-${index}`));
    try {
      if (page in PREPARATIONS) await session.shell(PREPARATIONS[page]);
      for (const example of own) await run(session, example);
    } finally {
      project.endAll();
    }
  });
}

async function run(session: Session, { language, code }: Example): Promise<void> {
  if (language === "sh") await session.shell(code);
  else if (language === "python") await session.file("python3", "example.py", code);
  else if (language === "js") await session.file("node", "example.mjs", code);
  else assert.fail(`Examples in ${language} cannot run: ${code}`);
}
