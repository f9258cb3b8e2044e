import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import { codeOnly, filesBelow, importsOf, read, staticImportsOf, withoutTypeImports } from "./source.ts";

/**
 * The layers of the source code, in order. Each layer is a folder. A file may only import from its
 * own layer and from earlier ones.
 */
const LAYERS = [
  // This layer contains only interfaces.
  "core/ports",
  "core/base",
  "core/protocol",
  "core/config",
  "core/client",
  "core/storage",
  "core/raft",
  "core/metadata",
  "core/replication",
  "core/coordinator",
  "core/groups",
  "core/transactions",
  "core/shares",
  "core/tiers",
  "core/undo",
  "core/security",
  "core/server",
  "sim",
  "schemas",
  "registry",
  "runtime",
  "admin",
  "cluster",
  "backup",
  "console",
  "learn",
  "embedded",
  "chaos",
  "cli",
];
/** The only files of the console that may import the course. */
const COURSE_IMPORTERS = ["src/console/server/cluster-pages.ts", "src/console/web/app.tsx"];
/** `Holdfast.chaos()` starts a product that is built on the embedded API. */
const CHAOS_IMPORTER = "src/embedded/holdfast.ts";
/**
 * The layers without I/O. They include the simulator, because it must not access anything outside
 * the process either.
 */
const CORE = new Set(LAYERS.slice(0, LAYERS.indexOf("sim") + 1));

const sources = filesBelow("src", /\.tsx?$/);
const production = sources.filter((path) => !/\.test(\.support)?\.tsx?$/.test(path) && !path.includes("/testing/"));

function layerOf(path: string): string {
  const [, layer, inner] = path.split("/");
  return layer === "core" ? `core/${inner}` : layer;
}

test("every source file belongs to a layer", () => {
  const unassigned = sources.filter((path) => path !== "src/index.ts" && !LAYERS.includes(layerOf(path)));
  assert.deepEqual(unassigned, []);
});

test("files import only from their own layer and earlier layers", () => {
  const wrong: string[] = [];
  for (const path of production) {
    if (path === "src/index.ts") continue;
    const own = LAYERS.indexOf(layerOf(path));
    for (const target of importsOf(read(path))) {
      if (!target.startsWith(".") || target.includes("../docs/")) continue;
      const resolved = posix.join(posix.dirname(path), target);
      if (!resolved.startsWith("src/")) wrong.push(`${path} leaves src: ${target}`);
      else if (COURSE_IMPORTERS.includes(path) && layerOf(resolved) === "learn") continue;
      else if (path === CHAOS_IMPORTER && layerOf(resolved) === "chaos") continue;
      else if (resolved === "src/index.ts" || LAYERS.indexOf(layerOf(resolved)) > own)
        wrong.push(`${path} imports ${resolved}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test("only two files of the console import the course", () => {
  const wrong = filesBelow("src/console", /\.tsx?$/).filter(
    (path) =>
      !COURSE_IMPORTERS.includes(path) &&
      !/\.test\.ts$/.test(path) &&
      importsOf(read(path)).some((target) => posix.join(posix.dirname(path), target).startsWith("src/learn/")),
  );
  assert.deepEqual(wrong, []);
});

/**
 * The server's folders, in order. The node combines the folders before it, and recovery works on the
 * files of a stopped node. Type imports are unrestricted.
 */
const SERVER = ["front", "broker", "controller", "handlers", "node", "recovery"];

test("each server folder imports only from earlier folders", () => {
  const wrong: string[] = [];
  const folderIndex = (path: string): number =>
    SERVER.indexOf(path.split("/").length > 4 ? path.split("/")[3] : "node");
  for (const path of filesBelow("src/core/server", /\.ts$/).filter((each) => !/\.test(\.support)?\.ts$/.test(each))) {
    for (const target of importsOf(withoutTypeImports(read(path)))) {
      const resolved = posix.join(posix.dirname(path), target);
      if (!resolved.startsWith("src/core/server/")) continue;
      if (folderIndex(resolved) > folderIndex(path)) wrong.push(`${path} imports ${resolved}`);
    }
  }
  assert.deepEqual(wrong, []);
});

// Two implementations of the same query could return different results.
test("the console, the commands and the embedded API access a cluster through src/admin", () => {
  const outerLayers = new Set(["cluster", "backup", "console", "learn", "embedded", "chaos", "cli"]);
  // These files name APIs to inject faults, or to intercept requests within a broker.
  const sendsNoRequests =
    /^src\/(embedded\/faults|chaos\/traffic\/(acknowledgements|traffic)|cluster\/requests\/client-request|cluster\/in-process\/(client-connections|connected-clients|rejoining-members|requests|returning-producers|revived-topics))\.ts$/;
  const wrong = production.filter(
    (path) =>
      outerLayers.has(layerOf(path)) &&
      !sendsNoRequests.test(path) &&
      importsOf(read(path)).some((target) => /protocol\/(apis|messages\/.*)\.ts$/.test(target)),
  );
  assert.deepEqual(wrong, []);
});

/** The files of the broker's inside that `src/admin/` shares with it. Remove entries, but do not add any. */
const SHARED_WITH_ADMIN = [
  "metadata/acls",
  "metadata/bootstrap",
  "metadata/coordinator-types",
  "metadata/election-verdict",
  "metadata/feature-levels",
  "metadata/image",
  "metadata/protection",
  "metadata/release-versions",
  "metadata/retention-hold",
  "metadata/shortening",
  "metadata/snapshot",
  "metadata/tiered-topics",
  "metadata/topic-names",
  "replication/conditional-append",
  "replication/throttles/replication-throttles",
  "replication/tiers/tier-manager",
  "security/configured-access",
  "security/login/login-network",
  "server/applications/failure-series",
  "server/applications/group-history",
  "server/applications/group-verdict",
  "server/applications/outdated-clients",
  "server/bootstrap-file",
  "server/broker/retention-judges",
  "server/clients/observed-settings",
  "server/health/cluster-findings",
  "server/health/findings",
  "server/health/reported-findings",
  "server/health/waits",
  "shares/acknowledgements",
  "shares/state-batches",
  "shares/state-operations",
  "storage/compaction/tombstone-rules",
  "storage/retained/retained-copy",
  "tiers/saved/format",
  "tiers/saved/portable-metadata",
  "transactions/commit-gate",
  "undo/missing",
];

test("src/admin imports exactly the listed files from the broker's inside", () => {
  const inside = LAYERS.slice(LAYERS.indexOf("core/storage"), LAYERS.indexOf("sim"));
  const imported = production
    .filter((path) => layerOf(path) === "admin")
    .flatMap((path) => importsOf(read(path)).map((target) => posix.join(posix.dirname(path), target)))
    .filter((path) => inside.includes(layerOf(path)))
    .map((path) => path.slice("src/core/".length, -".ts".length));
  assert.deepEqual([...new Set(imported)].sort(), SHARED_WITH_ADMIN);
});

// With circular imports, a module can run before one of its dependencies has been initialized. Type
// imports do not cause this problem.
test("there are no circular imports", () => {
  const files = filesBelow("src", /\.ts$/).filter((path) => !/\.test(\.support)?\.ts$/.test(path));
  const remaining = new Map(
    files.map((path) => [
      path,
      staticImportsOf(withoutTypeImports(read(path))).map((target) => posix.join(posix.dirname(path), target)),
    ]),
  );
  // Remove files that import no remaining file, because they cannot be part of a cycle.
  for (let before = -1; before !== remaining.size;) {
    before = remaining.size;
    for (const [path, targets] of remaining)
      if (!targets.some((target) => remaining.has(target))) remaining.delete(path);
  }
  // Each remaining file is in a cycle or imports a cycle. A file that no remaining file imports is
  // not part of a cycle itself.
  for (let before = -1; before !== remaining.size;) {
    before = remaining.size;
    const imported = new Set([...remaining.values()].flat());
    for (const path of remaining.keys()) if (!imported.has(path)) remaining.delete(path);
  }
  assert.deepEqual([...remaining.keys()], []);
});

test("the core imports only core files", () => {
  const wrong: string[] = [];
  for (const path of production) {
    if (!CORE.has(layerOf(path))) continue;
    for (const target of importsOf(read(path))) {
      if (!target.startsWith(".")) wrong.push(`${path} imports ${target}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test("the core is synchronous: no async, no Promise, no await", () => {
  const wrong: string[] = [];
  for (const path of production) {
    if (!CORE.has(layerOf(path))) continue;
    codeOnly(read(path))
      .split("\n")
      .forEach((line, index) => {
        if (/\basync\b(?!\s*[:=?,;)])|\bPromise\b|\bawait\b/.test(line)) wrong.push(`${path}:${index + 1}`);
      });
  }
  assert.deepEqual(wrong, []);
});

// The type checker already rejects other global APIs in the core, such as `process`, timers and
// `console`.
test("the core takes time and randomness from its ports", () => {
  const wrong: string[] = [];
  for (const path of production) {
    if (!CORE.has(layerOf(path))) continue;
    codeOnly(read(path))
      .split("\n")
      .forEach((line, index) => {
        if (/\bDate\.now\b|\bnew Date\(\)|\bMath\.random\b/.test(line)) {
          wrong.push(`${path}:${index + 1}`);
        }
      });
  }
  assert.deepEqual(wrong, []);
});

test("the coordinators' topic names are defined in only one file", () => {
  const named = production.filter(
    (path) => CORE.has(layerOf(path)) && /"__(consumer_offsets|transaction_state|share_group_state)"/.test(read(path)),
  );
  assert.deepEqual(named, ["src/core/metadata/coordinator-types.ts"]);
});

test("only loading and repair see more of the damage in a log than `Holes`", () => {
  const insiders = /storage\/(damage|loading|inventory)\/|replication\/repair\/|raft\/metadata-repair/;
  // These create the parts of `damage/`.
  const owners = /storage\/(log|log-context|log-manager)\.ts$/;
  const others = production.filter(
    (path) => path.startsWith("src/core/") && !insiders.test(path) && !owners.test(path),
  );
  const members = [...read("src/core/storage/holes.ts").matchAll(/^ {2}(?:readonly )?(\w+)[:(]/gm)].map(
    ([, name]) => name,
  );
  const wrong = others.flatMap((path) => [
    ...importsOf(read(path)).flatMap((target) => (target.includes("damage/") ? `${path} imports ${target}` : [])),
    ...[...read(path).matchAll(/\blog\??\.holes\.(\w+)/g)].flatMap(([use, name]) =>
      members.includes(name) ? [] : `${path}: ${use}`,
    ),
  ]);
  assert.deepEqual(wrong, []);
});

test("the proof does not import the benchmarks", () => {
  const wrong = filesBelow("proof", /\.ts$/).filter((path) =>
    importsOf(read(path)).some((each) => each.includes("bench/")),
  );
  assert.deepEqual(wrong, []);
});
