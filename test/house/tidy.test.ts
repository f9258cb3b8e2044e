import assert from "node:assert/strict";
import { test } from "node:test";
import { filesBelow, read } from "./source.ts";

const code = ["src", "test", "bench", "proof", "scripts", "examples", "bindings"].flatMap((folder) =>
  filesBelow(folder, /\.(ts|tsx|mjs|java|py|go|sh)$/),
);
const prose = [
  ...filesBelow("docs", /\.md$/),
  ...filesBelow(".ci", /./),
  "README.md",
  "CONTRIBUTING.md",
  "CHANGELOG.md",
  "NOTICE",
];
const settings = filesBelow(".", /^(package|biome|tsconfig.*)\.json$/).filter((path) => !path.includes("/"));
const everything = [...code, ...prose, ...settings];

test("no file contains a path to a developer's personal folder", () => {
  // The pattern is assembled from pieces, so that this file does not match it.
  const personal = new RegExp(`(^|[^\\w.])/(${["work", "home/[a-z]", "root", "Users/[a-z]"].join("|")})/`);
  assert.deepEqual(
    linesThat((line) => personal.test(line)),
    [],
  );
});

test("no file contains the address of a package registry, because each machine configures its own", () => {
  const hosts = [
    ["registry", "npmjs", "org"],
    ["repo", "maven", "apache", "org"],
    ["repo1", "maven", "org"],
    ["pypi", "org"],
    ["proxy", "golang", "org"],
    ["deb", "debian", "org"],
  ].map((parts) => parts.join("."));
  assert.deepEqual(
    linesThat((line) => hosts.some((host) => line.includes(host))),
    [],
  );
});

test("every skipped test states a reason", () => {
  const withoutReason =
    /\bskip:\s*true\b|\b(test|it|describe)\.(skip|todo|only)\b|\bskip\(\s*\)|\btodo:\s*true\b|\bonly:\s*true\b/;
  const testFiles = code.filter((path) => path.endsWith(".test.ts") && !path.endsWith("house/tidy.test.ts"));
  assert.deepEqual(
    linesThat((line) => withoutReason.test(line), testFiles),
    [],
  );
});

test("no class extends the cluster of the simulated stories; a scenario takes a cluster instead", () => {
  assert.deepEqual(
    linesThat((line) => /\bextends StoryCluster\b/.test(line), code),
    [],
  );
});

test("no file of the core has more than 600 lines", () => {
  const long = filesBelow("src/core", /\.ts$/).filter(
    (path) => !path.endsWith(".test.ts") && read(path).split("\n").length > 601,
  );
  assert.deepEqual(long, []);
});

test("each suppression of the type checker or the linter states its reason on the same line", () => {
  const wrong = linesThat((line) => {
    const found = /@ts-(ignore|expect-error|nocheck)|biome-ignore/.exec(line);
    if (found === null || !/^\s*(\/\/|\/\*|\*|\{\/\*)/.test(line)) return false;
    return !/(@ts-[a-z-]+|biome-ignore(-all)? [\w/]+:?)\s*[:—-]*\s*\S+ \S+/.test(line);
  }, code);
  assert.deepEqual(wrong, []);
});

function linesThat(matches: (line: string) => boolean, paths: readonly string[] = everything): string[] {
  const found: string[] = [];
  for (const path of paths) {
    read(path)
      .split("\n")
      .forEach((line, index) => {
        if (matches(line)) found.push(`${path}:${index + 1}: ${line.trim().slice(0, 120)}`);
      });
  }
  return found;
}
