import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "./source.ts";

const { NAMES, renamedFiles } = await import(pathToFileURL(join(root, "scripts", "release", "names.mjs")).href);
const skip = !existsSync(join(root, ".git")) && "the script asks git for the files";

test("all files use the names in names.json (if not, run `node scripts/release/names.mjs`)", { skip }, () => {
  assert.deepEqual([...renamedFiles(NAMES).keys()], []);
});

test("other names and an address reach each manifest and guide", { skip }, () => {
  const repository = "https://example.org/owner/broker";
  const names = {
    repository,
    npm: "@owner/broker",
    pypi: "a-broker",
    mavenGroup: "org.example",
    image: "example.org/b",
  };
  const changed: Map<string, string> = renamedFiles(names);
  const expected = {
    "package.json": ['"name": "@owner/broker"', `git+${repository}.git`],
    "README.md": [`git clone ${repository} holdfast`, 'from "@owner/broker"'],
    "docs/guide/pytest.md": [`git clone ${repository} ../holdfast\n`],
    "docs/guide/ci.md": ["/owner-broker-", "/a_broker-"],
    "bindings/python/pyproject.toml": ['name = "a-broker"', repository],
    "bindings/java/pom.xml": ["<groupId>org.example<", `scm:git:${repository}.git`],
    "docs/guide/junit.md": ["<groupId>org.example<", "-DgroupId=org.example "],
    "bindings/go/go.mod": ["module example.org/owner/broker/bindings/go\n"],
    "docs/guide/go.md": ['\t"example.org/owner/broker/bindings/go"', "-require=example.org/owner/broker/bindings/go@"],
    "examples/compose.yaml": ["image: example.org/b:"],
    "deploy/helm/holdfast/values.yaml": ["repository: example.org/b\n"],
  };
  for (const [path, parts] of Object.entries(expected))
    for (const part of parts) assert.ok(changed.get(path)?.includes(part), `${path} lacks ${part}`);
  assert.throws(() => renamedFiles({ ...names, repository: "git@example.org:a" }), /must be null or like https/);
});
