import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { programFor } from "../../src/cli/program.ts";
import { anchorsOf, filesBelow, read, root } from "./source.ts";

const documents = ["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", ...filesBelow("docs", /\.md$/)];

test("links within the documentation point to existing files and headings", () => {
  const broken: string[] = [];
  for (const path of documents) {
    for (const [, target] of read(path).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target)) continue;
      const [file, heading] = target.split("#");
      const resolved = file === "" ? path : posix.join(posix.dirname(path), file);
      if (!existsSync(join(root, resolved))) broken.push(`${path}: ${target}`);
      else if (heading && resolved.endsWith(".md") && !anchorsOf(resolved).includes(heading))
        broken.push(`${path}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test("source files named in the documentation exist", () => {
  const missing: string[] = [];
  for (const path of documents) {
    for (const [, name] of read(path).matchAll(/`((?:src|test|bench|proof|docs|scripts|examples|\.ci)\/[\w./-]*)`/g)) {
      if (!existsSync(join(root, name))) missing.push(`${path}: ${name}`);
    }
  }
  assert.deepEqual(missing, []);
});

test("npm scripts named in the documentation exist", () => {
  const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
  const missing: string[] = [];
  for (const path of documents) {
    for (const [, name] of read(path).matchAll(/\bnpm (?:run )?(start|test|(?<=run )[\w:-]+)\b/g)) {
      if (!(name in scripts)) missing.push(`${path}: npm ${name}`);
    }
  }
  assert.deepEqual(missing, []);
});

test("commands and options quoted inline in the documentation exist", async () => {
  const unknown: string[] = [];
  for (const path of documents) {
    const text = read(path).replace(/^ *```[\s\S]*?^ *```$/gm, "");
    for (const [, line] of text.matchAll(/`holdfast ([a-z][^`]*)`/g)) {
      if (!(await isCommand(line.split(/\s+/)))) unknown.push(`${path}: holdfast ${line}`);
    }
  }
  assert.deepEqual(unknown, []);
});

test("no documented command lets npx install a stranger's package of our name", () => {
  // Holdfast's own messages have this prefix only if npx has found it installed.
  const withoutOutput = (path: string) => read(path).replace(/^ *```text\n[\s\S]*?^ *```$/gm, "");
  assert.deepEqual(
    documents.filter((path) => /npx\s+holdfast/.test(withoutOutput(path))),
    [],
  );
});

async function isCommand([name, ...words]: string[]): Promise<boolean> {
  const { program } = await programFor([name]);
  let command = program.commands.find((each) => each.name() === name);
  if (command === undefined) return false;
  if (command.commands.length > 0 && /^[a-z][a-z-]*$/.test(words[0] ?? "")) {
    command = command.commands.find((each) => each.name() === words[0]);
  }
  const end = words.indexOf("--");
  const flags = (end < 0 ? words : words.slice(0, end)).filter((word) => /^--?[a-z]/.test(word));
  return flags.every(
    (flag) => flag === "--help" || command?.options.some(({ long, short }) => flag === long || flag === short),
  );
}

test("metrics named in the guides are documented", () => {
  const listed = read("docs/metrics.md");
  // The fixtures and settings of the pytest plugin look like metrics.
  const pytestNames = new Set(read("bindings/python/src/holdfast/pytest_plugin.py").match(/\bholdfast_\w+/g));
  const named = filesBelow("docs/guide", /\.md$/).flatMap(
    (path) => read(path).match(/\b(kafka|holdfast|process|nodejs)_[a-z_]+[a-z]\b(?!-)/g) ?? [],
  );
  assert.deepEqual(
    named.filter((name) => !pytestNames.has(name) && !listed.includes(`\`${name}\``)),
    [],
  );
});

for (const [kind, page, source] of [
  ["a chapter is part of the course", "chapters", "src/learn/chapters/people.ts"],
  ["a story is one of the tests", "simulator", "test/sim/cluster.test.ts"],
])
  test(`the documented example of ${kind}`, () => {
    const [, example] = /```ts\n([\s\S]*?)```/.exec(read(`docs/development/${page}.md`)) ?? [];
    assert.ok(read(source).includes(example ?? "no example"));
  });

test("the decisions' index and own fields are current (if not, run `node scripts/decisions.mjs`)", async () => {
  const { decisionDocuments } = await import(pathToFileURL(join(root, "scripts", "decisions.mjs")).href);
  for (const [path, text] of await decisionDocuments()) assert.equal(readFileSync(path, "utf8"), text);
});

test("docs/contents.md, which is the site's navigation, has every page", () => {
  const table = read("docs/contents.md").match(/^\|.*/gm)?.join("\n") ?? "";
  const pages = documents.filter((path) => !path.startsWith("docs/decisions/"));
  assert.deepEqual(
    pages.filter((path) => !table.includes(`](${posix.relative("docs", path)})`)),
    [],
  );
});

test("pages for users state their facts in place, without links to decisions", () => {
  const forContributors = /^(CONTRIBUTING\.md|docs\/(architecture\.md|development\/|decisions\/))/;
  assert.deepEqual(
    documents.filter((path) => !forContributors.test(path) && /\]\([^)]*decisions\/\d/.test(read(path))),
    [],
  );
});

test("prose is wrapped at 120 columns", () => {
  const generated = /\/(configuration|protocol|embedded-api|README)\.md$/;
  const long = documents
    .filter((path) => !generated.test(path))
    .flatMap((path) =>
      read(path)
        .replace(/^ *```[\s\S]*?^ *```$/gm, "")
        .split("\n")
        .map((line) => ({ path, line })),
    )
    // A link or a piece of code is not broken, so it may be too long by itself.
    .filter(({ line }) => line.length > 120 && !/^\s*[|#]/.test(line))
    .filter(({ line }) =>
      line
        .replace(/^\s*(-|\d+\.) |`[^`]*`|\[[^\]]*\]\([^)]*\)/g, "")
        .trim()
        .includes(" "),
    );
  assert.deepEqual(long, []);
});
