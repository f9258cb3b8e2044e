import { brokerDefinitions, dynamicOnlyDefinitions, groupDefinitions, topicDefinitions } from "../catalogue.ts";
import type { ConfigDefinition } from "../definition.ts";
import { baseConfigName } from "../synonyms.ts";
import { parseValue } from "../values.ts";

export const FORCE_CONFIGS = "holdfast.force.configs";

export const RESOURCE_KINDS = ["topic", "broker", "group"] as const;
type ResourceKind = (typeof RESOURCE_KINDS)[number];

/** A value that one node uses instead of a dynamic config's stored value. */
export interface ForcedConfig {
  readonly kind: ResourceKind;
  /** Name of the topic or group, or id of the broker; empty for all brokers. */
  readonly resource: string;
  readonly name: string;
  readonly value: string;
}

/** Configs in which no node may differ from the cluster, because the safety of records depends on them. */
const NEVER_FORCED = new Set([
  "holdfast.ack.after",
  "holdfast.protected",
  "holdfast.retention.hold",
  "holdfast.undo.window.ms",
  "min.insync.replicas",
  "remote.log.delete.on.disable",
  "remote.storage.enable",
  "unclean.leader.election.enable",
]);

const ENTRY = /^((?:topic|group)\/.+?|broker(?:\/\d+)?):([\w.-]+)=(.*)$/;
const FORM = "RESOURCE:NAME=VALUE, where RESOURCE is topic/NAME, group/NAME, broker/ID or broker";

/** Parses `holdfast.force.configs`. Reports the invalid entries, and leaves them out. */
export function parseForcedConfigs(text: string, onInvalid?: (reason: string) => void): ForcedConfig[] {
  const entries = text.split(";").flatMap((entry) => entry.trim() || []);
  return entries.flatMap((entry) => {
    const [, target = "", name, value] = ENTRY.exec(entry) ?? [];
    const [kind, ...path] = target.split("/");
    const forced = { kind: kind as ResourceKind, resource: path.join("/"), name, value };
    const reason = target === "" ? `${entry} must have the form ${FORM}` : findProblem(forced);
    if (reason === null) return forced;
    onInvalid?.(reason);
    return [];
  });
}

/** Formats a config as an entry of `holdfast.force.configs`, without revealing a secret. */
export function formatConfigEntry(config: ForcedConfig): string {
  const { kind, resource, name, value } = config;
  const isShown = findDefinition(config)?.isSensitive === false;
  return `${kind}${resource === "" ? "" : `/${resource}`}:${name}=${isShown ? value : "(hidden)"}`;
}

function findProblem(config: ForcedConfig): string | null {
  const { kind, name, value } = config;
  const definition = findDefinition(config);
  if (definition === undefined) return `${name} is not a ${kind} config`;
  if (definition.isSensitive) return `${name} cannot be forced, because it is a secret`;
  if (NEVER_FORCED.has(name)) return `${name} cannot be forced, because all nodes must agree on it`;
  const { reason } = parseValue(definition, value);
  return reason === null ? null : `${value} is not a valid ${name}: ${reason}`;
}

function findDefinition({ kind, name }: ForcedConfig): ConfigDefinition | undefined {
  if (kind !== "broker") return (kind === "topic" ? topicDefinitions : groupDefinitions).get(name);
  const base = baseConfigName(name) ?? name;
  return brokerDefinitions.get(base) ?? dynamicOnlyDefinitions.get(base);
}
