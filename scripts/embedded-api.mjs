// Writes docs/guide/embedded-api.md from the declarations that tsc writes for the embedded API.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, root } from "./build.mjs";
import { install } from "./install.mjs";

const PAGE = join(root, "docs", "guide", "embedded-api.md");

const INTRODUCTION = `# Embedded API

Start Kafka clusters from a program or a test, break them, and wait for events. The [recipes](recipes.md) show it at work.

\`\`\`js
import { Holdfast } from "holdfast";

const cluster = await Holdfast.start({ topics: ["orders:3:3"] });
const leader = await cluster.leader("orders");
await leader.kill();
await cluster.waitFor("leader", { topic: "orders", not: leader.id });
await cluster.stop();
\`\`\`

| import | for |
|---|---|
| \`holdfast\` | everything on this page, except for the last two sections |
| \`holdfast/vitest\`, \`holdfast/jest\`, \`holdfast/jest/teardown\` | global setup and fixtures for [Vitest](#vitest) and [Jest](#jest) |
| \`holdfast/testcontainers\` | a [\`KafkaContainer\`](switching.md#testcontainers) without a container |
| \`holdfast/protocol\` | Kafka's messages: schemas, encoders and decoders |
| \`holdfast/sim\` | the simulator that runs brokers under seeded faults |

Timeouts exclude the time during which your process is blocked, suspended or waiting for a core.

\`import\` and \`require\` both work. All functions throw a [\`HoldfastError\`](#errors). Clusters, namespaces and faults have \`Symbol.asyncDispose\`, so
\`await using cluster = await Holdfast.start()\` stops the cluster at the end of the block.
`;

const SHARED =
  "In test files, `sharedBootstrapServers()` returns the addresses of the cluster that the global setup started. If it is secured, `sharedClientSettings()` returns its [`ClientSettings`](#clientsettings).";

/**
 * Sections of the page. Each section lists types and functions of one module, in the order given.
 */
const SECTIONS = [
  { title: "Clusters", module: "holdfast", names: ["Holdfast"] },
  { title: "Clusters in other programs", module: "connected-cluster", names: ["ConnectedCluster", "ConnectOptions"] },
  { title: "Options", module: "options", names: ["ClusterOptions", "TopicSpec", "ReplacedContainer"] },
  { title: "Security", module: "../cluster/security/cluster-security", names: ["ClientSettings"] },
  { title: "Users and rights", module: "secure-options", names: ["SecureOptions", "AclSpec", "AclOperation"] },
  {
    title: "Logins",
    module: "logins",
    names: ["Login", "LoginOptions", "LoginProblem", "TokenOptions"],
  },
  { title: "OAuth", module: "../cluster/security/oauth-clients", names: ["OAuthSettings", "TokenProblem"] },
  { title: "Brokers", module: "broker-handle", names: ["BrokerHandle"] },
  { title: "Coordinators", module: "placement/coordinators", names: ["CoordinatorKey", "KillLeaderOptions"] },
  {
    title: "Faults",
    module: "faults",
    names: [
      ...[
        "Fault",
        "FaultSpec",
        "PauseFault",
        "IssuerDownFault",
        "SlowIssuerFault",
        "SlowDiskFault",
        "PartitionFault",
        "ErrorFault",
        "DelayFault",
      ],
      ...["ResetFault", "RequestMatch", "ApiName", "ErrorName"],
    ],
  },
  { title: "Held requests", module: "holds", names: ["HoldSpec", "Hold", "HeldRequest", "InspectedRequest"] },
  { title: "Requests", module: "../cluster/requests/client-request", names: ["ClientRequest", "RequestedPartition"] },
  { title: "Chaos options", module: "../chaos/options", names: ["ChaosOptions", "ChaosFramework"] },
  {
    title: "Chaos reports",
    module: "../chaos/report",
    names: [
      "ChaosReport",
      "ScenarioResult",
      "UntestedScenario",
      "UntestedPath",
      "ScenarioName",
      "ChaosFinding",
      "ChaosProgress",
    ],
  },
  { title: "Damaged logs", module: "../cluster/faults/corruption", names: ["CorruptionSpec", "Damage", "Corruption"] },
  { title: "Power loss", module: "../cluster/faults/power-losses", names: ["PowerLoss"] },
  { title: "Time", module: "time", names: ["AdvanceSpec"] },
  { title: "Snapshots", module: "snapshot", names: ["Snapshot"] },
  {
    title: "Conditions to wait for",
    module: "wait",
    names: ["WaitMatches", "WaitResults", "WaitName", "LeaderMatch", "IsrMatch", "HighWatermarkMatch", "GroupMatch"],
  },
  {
    title: "Events",
    text: "Types of events, by their `kind`. [The reference](../metrics.md#events) describes each kind with its `cause` and `detail`.",
    module: "events",
    names: [
      ...["HoldfastEvent", "HoldfastEventKind", "RecordEvent", "HighWatermarkEvent", "LeaderEvent", "IsrEvent"],
      ...["ReplicaEvent", "BrokerStateEvent", "GroupEvent", "TransactionEvent", "AdminEvent", "OffsetCommittedEvent"],
    ],
    bases: {
      BaseEvent: "Fields of every event",
      PartitionEvent: "Additional fields of events of a partition",
      OffsetEvent: "Additional fields of events at an offset",
    },
  },
  { title: "Questions", module: "cluster-client", names: ["WhyQuestion"] },
  { title: "Explanations", module: "../admin/why/why-report", names: ["Explanation"] },
  {
    title: "Records",
    module: "records",
    names: [
      ...[
        "NewRecord",
        "NewHeader",
        "RecordHeader",
        "ProduceOptions",
        "ProducedRecord",
        "TopicRecord",
        "RecordsOptions",
        "RecordMatch",
        "RecordsMatch",
      ],
      ...["CaughtUpMatch", "CaughtUpGroup"],
    ],
  },
  { title: "Namespaces", module: "namespace", names: ["Namespace"] },
  { title: "Namespaces on a shared cluster", module: "test-setup", names: ["NamespaceOptions"] },
  { title: "Errors", module: "error", names: ["HoldfastError", "HoldfastErrorCode"] },
  {
    title: "Vitest",
    text: SHARED,
    module: "vitest",
    names: ["default", "globalSetup", "holdfast", "namespace", "Fixture"],
  },
  {
    title: "Jest",
    text: SHARED,
    module: "jest",
    names: ["default", "globalSetup", "globalTeardown", "useHoldfast", "useNamespace", "JestHooks"],
  },
];

export function embeddedApiDocument() {
  const documented = new Set(SECTIONS.flatMap(({ names }) => names));
  const missing = exportedNames().filter((name) => !documented.has(name));
  if (missing.length > 0) throw new Error(`No section has ${missing.join(", ")}: add them to SECTIONS.`);
  return `${[INTRODUCTION, ...SECTIONS.map(section)].join("\n")}`;
}

/** Returns the names that the package's main module exports. */
function exportedNames() {
  const lists = declarationsOf("../index").matchAll(/^export (?:type )?\{([^}]*)\}/gm);
  return [...lists].flatMap(([, names]) => names.match(/\b(?!type\b)\w+/g));
}

function declarationsOf(module) {
  return readFileSync(join(root, "dist", "declarations", "src", "embedded", `${module}.d.ts`), "utf8");
}

function section({ title, text, module, names, bases = {} }) {
  const found = parse(declarationsOf(module));
  const parts = [`## ${title}\n`];
  if (text !== undefined) parts.push(`${text}\n`);
  const rows = [];
  for (const name of [...Object.keys(bases), ...names]) {
    const declaration = found.get(name);
    if (declaration === undefined) throw new Error(`${module}.d.ts does not declare ${name}.`);
    const { doc, members, base = null } = declaration;
    const hasList = doc.includes("\n- ");
    if (members === null && !hasList) {
      rows.push(declaration);
      continue;
    }
    parts.push(`### ${bases[name] ?? name}\n`);
    if (doc !== "") parts.push(`${hasList ? doc : cell(doc)}\n`);
    if (base !== null && !(name in bases)) parts.push(`It also has the fields of \`${base}\`.\n`);
    if (members !== null) parts.push(membersAsText(members));
  }
  if (rows.length > 0 && parts.length > 1) parts.push("### Other types and functions\n");
  if (rows.length > 0) parts.push(table(rows));
  return parts.join("\n");
}

function membersAsText(members) {
  if (members.some(({ doc }) => doc !== "")) return table(members);
  return `Fields: ${members.map(({ code }) => `\`${code}\``).join(", ")}.\n`;
}

function table(rows) {
  const lines = rows.map(({ code, doc }) => `| \`${cell(code)}\` | ${cell(doc)} |`);
  return `| | |\n|---|---|\n${lines.join("\n")}\n`;
}

function cell(text) {
  return text.replace(/\s+/g, " ").replaceAll("|", "\\|");
}

const COMMENT = String.raw`\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n`;
/**
 * Matches a declaration in tsc's output. A declaration ends at a line break that is not followed by
 * an indented line or a bracket.
 */
const STATEMENT = new RegExp(
  `^(?:${COMMENT})?(?:export )?(?:declare )?(?:(?:class|interface) (\\w+)([^{]*)\\{\\n([\\s\\S]*?)^\\}|(?:type|function|const) (\\w+)[\\s\\S]*?;$(?!\\n[\\s})]))`,
  "gm",
);
const MEMBER = new RegExp(`^ {4}(?:${COMMENT} {4})?([^\\s/][\\s\\S]*?;)$(?!\\n {4}[\\s})])`, "gm");

/** Returns the declarations in a file, by name. Only classes and interfaces have members. */
function parse(text) {
  const found = new Map();
  for (const [whole, comment = "", name, heritage, body, other] of text.matchAll(STATEMENT)) {
    const doc = textOf(comment);
    if (other === undefined) {
      const [, base = null] = /extends (?!Error|AsyncDisposable)(\w+)/.exec(heritage) ?? [];
      found.set(name, { doc, members: membersOf(body), base });
    } else if (other === "_default") found.set("default", { doc, code: "default", members: null });
    else found.set(other, { ...asEvent(other, whole, doc), members: null });
  }
  return found;
}

/**
 * Describes a type. Event types are described by their kinds and additional fields, and other types
 * by their code.
 */
function asEvent(name, whole, doc) {
  const kinds = [...whole.matchAll(/(?:BaseEvent|PartitionEvent|OffsetEvent)<("[a-z-]+")>/g)].map(
    ([, kind]) => `\`${kind}\``,
  );
  if (kinds.length === 0) return { doc, code: signature(whole) };
  const fields = [...whole.matchAll(/& \{([^}]*)\}/g)].flatMap(([, list]) => list.split(";").map(signature));
  const own = [...new Set(fields)].filter((field) => field !== "").map((field) => `\`${field}\``);
  const more = own.length === 0 ? "" : ` Additional fields: ${own.join(", ")}.`;
  return { doc: `${doc}${more} Kinds: ${kinds.join(", ")}.`, code: name };
}

function membersOf(body) {
  return [...body.matchAll(MEMBER)]
    .map(([, comment = "", code]) => ({ doc: textOf(comment), code: signature(code) }))
    .filter(({ code }) => !/^(#private|private |constructor|\[Symbol)/.test(code));
}

function textOf(comment) {
  return comment.replace(/^\s*\* ?/gm, "").trim();
}

/** Formats a declaration as one line, without keywords that are irrelevant to readers. */
function signature(code) {
  return code
    .replace(/\/\*\*[\s\S]*?\*\/\n/, "")
    .replace(/^(export )?(declare )?(function|type) /, "")
    .replace(/\breadonly /g, "")
    .replace("kind: K", "kind: HoldfastEventKind")
    .replace(/\s+/g, " ")
    .replace(/; \}/g, " }")
    .replace(/;$/, "")
    .trim();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await install();
  await build(["declarations"]);
  writeFileSync(PAGE, embeddedApiDocument());
}
