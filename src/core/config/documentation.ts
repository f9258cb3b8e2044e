import { type ConfigSection, configSections } from "./catalogue.ts";
import type { ConfigDefinition, ConfigScope } from "./definition.ts";
import { findIgnoredReason, IGNORED_REASONS } from "./ignored-reasons.ts";
import { allowedValues } from "./values.ts";

const HEAD = `# Configuration

Configs have the names of Apache Kafka 4.4. Those that begin with \`holdfast.\`, and \`http.listeners\`, are Holdfast's own. A
\`server.properties\` of Apache Kafka works unchanged. Unknown names cause a warning, unless
[ignoring them is unsafe](guide/operations.md#misspelt-configs). Invalid values stop the node with an error that names the line.
\`--set NAME=VALUE\` takes precedence over the environment (\`KAFKA_NUM_PARTITIONS\` is \`num.partitions\`), which takes precedence over the file.

The SASL mechanism GSSAPI is not supported. Files may contain its configs, but enabling it is an error. The [security guide](guide/security.md)
describes TLS, SASL and access control, and [tiered storage](guide/tiered-storage.md) has a guide too.

Some configs exist only for compatibility: they are validated and shown to clients, but change nothing.
[The last section](#why-configs-have-no-effect) lists them, and at startup, a node logs those that are set. Tools that describe configs show
those marked *unlisted* only if they are set.

\`node scripts/configuration.mjs\` generates this page from \`src/core/config/definitions/\`.
`;

const SCOPES: readonly { readonly scope: ConfigScope; readonly head: string }[] = [
  {
    scope: "broker",
    head: `## Brokers and controllers

Configs marked *cluster* can be altered while brokers run, for all brokers or for one, and those marked *broker* only for one. This is as in Apache
Kafka, except that a running Holdfast broker cannot change its listeners and security, apart from key and trust stores.`,
  },
  {
    scope: "topic",
    head: `## Topics

A topic that does not set a config uses the broker config named here. Holdfast's own topic configs
[protect a topic](guide/topics-and-groups.md#protect-a-topic) and [validate its records](guide/schema-registry.md).`,
  },
  {
    scope: "group",
    head: "## Groups\n\nA group that does not set a config uses the broker config of the same name with the prefix `group.`.",
  },
  { scope: "client-metrics", head: "## Client metrics" },
];

/** Returns the text of docs/configuration.md. */
export function configurationDocument(): string {
  const parts = [HEAD];
  for (const { scope, head } of SCOPES) {
    parts.push(`${head}\n`);
    const sections = configSections
      .filter((section) => section.scope === scope)
      .map((section) => ({ ...section, definitions: section.definitions.filter(({ isIgnored }) => !isIgnored) }))
      .filter(({ definitions }) => definitions.length > 0);
    for (const section of sections) {
      if (sections.length > 1) parts.push(`### ${section.title}\n`);
      parts.push(renderTable(section));
    }
  }
  return [...parts, renderReasons()].join("\n");
}

function renderReasons(): string {
  const ignored = configSections.flatMap(({ definitions }) => definitions).filter((each) => each.isIgnored);
  const rows = IGNORED_REASONS.flatMap(([, reason]) => {
    const names = ignored.filter(({ name }) => findIgnoredReason(name) === reason).map(({ name }) => `\`${name}\``);
    return names.length === 0 ? [] : `| ${[...new Set(names)].join(", ")} | ${reason} |`;
  });
  return `## Why configs have no effect\n\n| configs | reason |\n|---|---|\n${rows.join("\n")}\n`;
}

function renderTable(section: ConfigSection): string {
  const rows = section.definitions.map(renderRow);
  return `${["| name | type, default, values | description |", "|---|---|---|", ...rows].join("\n")}\n`;
}

function renderRow(definition: ConfigDefinition): string {
  const { name, updateMode, documentation, isInternal } = definition;
  const scope = updateMode === "read-only" ? "" : ` *${updateMode === "per-broker" ? "broker" : "cluster"}*`;
  const mark = `${scope}${isInternal ? " *unlisted*" : ""}`;
  return `| \`${name}\`${mark} | ${describeValues(definition)} | ${documentation.replaceAll("|", "\\|").replaceAll("*", "\\*")} |`;
}

function describeValues(definition: ConfigDefinition): string {
  const { type, defaultValue, required, synonyms } = definition;
  const parts: string[] = [type];
  if (required) parts.push("required");
  else if (defaultValue !== null) parts.push(defaultValue === "" ? "empty" : `\`${defaultValue}\``);
  // A group config defaults to the broker config of the same name prefixed with "group.", so that
  // default is not listed.
  if (synonyms.length > 0 && !synonyms[0].startsWith("group.")) parts.push(`default: \`${synonyms[0]}\``);
  const allowed = allowedValues(definition);
  if (allowed !== null) parts.push(allowed.replaceAll("*", "\\*"));
  return parts.join("; ");
}
