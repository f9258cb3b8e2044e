// A node ignores an unknown config, as Apache Kafka does, because real files have many. It refuses to start if the name
// is a misspelling, and the value asks for more safety than the node would have without it.

import { type BrokerNames, brokerDefinitions, topicDefinitions } from "../catalogue.ts";
import { defaultReplicationFactor, defaultText } from "../defaults.ts";
import type { ConfigDefinition } from "../definition.ts";
import { clientAuthOf, ListenerValues } from "../listener-values.ts";
import type { NodeConfig } from "../node-config.ts";
import type { Problems } from "../problems.ts";
import { findSimilarName, misspellingReason } from "../similar-name.ts";
import { baseConfigName, brokerSynonyms, unitFactor } from "../synonyms.ts";
import { usesSasl } from "./login-settings.ts";

/** Which values are safer than the effective one. With "higher", −1 means no limit, and `true` is above `false`. */
type Safer = "higher" | "lower" | "other";

interface GuardGroup {
  /** What ignoring the config could do to data. */
  readonly risk: "lose" | "expose";
  readonly safer: Safer;
  /** Returns whether the configs matter to this node. Default: always. */
  readonly applies?: (config: NodeConfig, value: string) => boolean;
  readonly names: readonly BrokerNames[keyof BrokerNames][];
}

/** Matches a listener that is not open on all addresses. */
const BOUND_ADDRESS = /:\/\/(?!0\.0\.0\.0:|\[::]:|:)/;

const GUARD_GROUPS: readonly GuardGroup[] = [
  {
    risk: "lose",
    safer: "higher",
    names: [
      "log.retention.ms",
      "log.retention.minutes",
      "log.retention.hours",
      "log.retention.bytes",
      "log.cleaner.delete.retention.ms",
      "log.cleaner.min.compaction.lag.ms",
      "offsets.retention.minutes",
      "producer.id.expiration.ms",
      "transactional.id.expiration.ms",
      "group.share.delivery.count.limit",
      "default.replication.factor",
      "min.insync.replicas",
      "offsets.topic.replication.factor",
      "transaction.state.log.replication.factor",
      "transaction.state.log.min.isr",
      "share.coordinator.state.topic.replication.factor",
      "share.coordinator.state.topic.min.isr",
      "remote.log.storage.system.enable",
      "holdfast.sync",
      "holdfast.retention.hold",
      "holdfast.set.aside.retention.ms",
      "holdfast.set.aside.retention.bytes",
    ],
  },
  {
    risk: "lose",
    safer: "lower",
    names: ["delete.topic.enable", "log.cleaner.enable", "unclean.leader.election.enable"],
  },
  {
    risk: "lose",
    safer: "lower",
    applies: (config) => config.ackAfter === "write",
    names: ["log.flush.interval.messages", "log.flush.interval.ms"],
  },
  {
    risk: "lose",
    safer: "other",
    // These names are so short that other words resemble them.
    applies: (_, value) => /[/\\]/.test(value),
    names: ["log.dirs", "log.dir", "metadata.log.dir"],
  },
  {
    risk: "lose",
    safer: "other",
    names: [
      "broker.rack",
      "log.cleanup.policy",
      "log.message.timestamp.type",
      "holdfast.ack.after",
      "holdfast.undo.window.ms",
      "holdfast.audit.log",
    ],
  },
  {
    risk: "expose",
    safer: "lower",
    names: [
      "allow.everyone.if.no.acl.found",
      "log.cleaner.max.compaction.lag.ms",
      "delegation.token.max.lifetime.ms",
      "delegation.token.expiry.time.ms",
    ],
  },
  {
    risk: "expose",
    safer: "other",
    applies: (config, value) => isSecured(config, value) || BOUND_ADDRESS.test(value),
    names: ["listeners"],
  },
  {
    risk: "expose",
    safer: "other",
    names: [
      "authorizer.class.name",
      "ssl.client.auth",
      "create.topic.policy.class.name",
      "alter.config.policy.class.name",
      "holdfast.schema.registry.protocol",
    ],
  },
  {
    risk: "expose",
    safer: "other",
    applies: isSecured,
    names: [
      "listener.security.protocol.map",
      "inter.broker.listener.name",
      "security.inter.broker.protocol",
      "principal.builder.class",
      "connections.max.reauth.ms",
      "ssl.enabled.protocols",
      "ssl.cipher.suites",
      "ssl.truststore.location",
      "ssl.truststore.certificates",
      "ssl.principal.mapping.rules",
      "ssl.engine.factory.class",
      "ssl.trustmanager.algorithm",
      "sasl.enabled.mechanisms",
      "sasl.server.callback.handler.class",
      "sasl.oauthbearer.jwks.endpoint.url",
      "sasl.oauthbearer.expected.audience",
      "sasl.oauthbearer.expected.issuer",
      "sasl.oauthbearer.sub.claim.name",
      "sasl.oauthbearer.jwt.validator.class",
      "holdfast.oauth.groups.claim.name",
    ],
  },
];

const GUARDS: ReadonlyMap<string, GuardGroup> = new Map(
  GUARD_GROUPS.flatMap((group) => group.names.map((name) => [name, group] as const)),
);

/** The guarded configs by their own names, and by the names that they have for a topic. */
const SPELLINGS: ReadonlyMap<string, string> = new Map([
  ...[...GUARDS.keys()].map((name) => [name, name] as const),
  ...[...topicDefinitions.values()].flatMap(({ name, synonyms }) =>
    GUARDS.has(synonyms[0]) ? [[name, synonyms[0]] as const] : [],
  ),
]);

const MS_PER_UNIT: readonly (readonly [unit: RegExp, ms: number])[] = [
  [/\.(ms|millis|milliseconds)$/, 1],
  [/\.(s|secs?|seconds?)$/, 1000],
  [/\.(mins?|minutes?)$/, 60_000],
  [/\.(h|hrs?|hours?)$/, 3_600_000],
  [/\.days?$/, 86_400_000],
];

/** The guarded durations by their spellings without a unit. */
const DURATIONS: ReadonlyMap<string, string> = new Map(
  [...SPELLINGS].flatMap(([spelling, name]) => {
    const { stem, unitMs } = splitUnit(spelling);
    return unitMs === null ? [] : [[stem, brokerSynonyms(name)[0]] as const];
  }),
);

/** Other programs' names for the folder of their text logs, which resemble `log.dir`. */
const TEXT_LOGS = /^(log4j|logs)\.dir$/;
/** Also matches a misspelt prefix, such as `listeners.name.`. */
const FOR_LISTENER = /^listeners?\.(?:names?\.)?([^.]+)\.(?:(plain|oauthbearer|scram-sha-\d+)\.(?=sasl|conn))?(.+)$/;

/** The config that an ignored name was meant to set. */
interface Intent {
  readonly name: string;
  /** Lower-case name of the listener; null if the config is for the whole node. */
  readonly listener: string | null;
  readonly mechanism: string | null;
  /** Factor that converts the given value to ms if it is a duration. */
  readonly factor: number;
}

/** Reports the ignored properties without which the node could lose or expose data. */
export function rejectUnsafeMisspellings(config: NodeConfig, problems: Problems): void {
  for (const [given, value] of config.properties) {
    const intent = value.trim() === "" || isUnderstood(config, given) ? null : intentOf(config, given);
    if (intent === null) continue;
    const { risk, safer, applies } = GUARDS.get(intent.name) as GuardGroup;
    if (applies?.(config, value) === false || !isSafer(safer, value, intent, config)) continue;
    const prefix = intent.listener === null ? [] : ["listener.name", intent.listener, intent.mechanism ?? []];
    problems.error(given, misspellingReason([...prefix.flat(), intent.name].join("."), risk));
  }
}

function isUnderstood(config: NodeConfig, name: string): boolean {
  const base = baseConfigName(name.replace(".oauthbearer.sasl.", ".sasl."));
  if (base === null) return brokerDefinitions.has(name);
  return brokerDefinitions.has(base) && listenerNames(config).includes(name.split(".")[2]);
}

function intentOf(config: NodeConfig, given: string): Intent | null {
  const lower = given.toLowerCase().replace(/^(kafka\.)?(cfg\.)?/, "");
  const meant = guardedConfigLike(lower);
  if (meant !== null) return { ...meant, listener: null, mechanism: null };
  const match = FOR_LISTENER.exec(lower);
  if (match === null) return null;
  // Files often keep the configs of a removed listener, and "internal" is only two letters from "external".
  const listener = findSimilarName(match[1], listenerNames(config), match[1].length > 4 ? 1 : 0);
  const base = listener === null ? null : guardedConfigLike(match[3]);
  if (base === null || !/^(ssl|sasl|principal|connections)\./.test(base.name)) return null;
  return { ...base, listener, mechanism: match[2] ?? null };
}

/** Returns the guarded config that `text` resembles, unless it is closer to another config. */
function guardedConfigLike(text: string): Pick<Intent, "name" | "factor"> | null {
  const dotted = text.replace(/[_-]/g, ".");
  if (TEXT_LOGS.test(dotted)) return null;
  const { stem, unitMs } = splitUnit(dotted);
  const spelling = findSimilarName(dotted, SPELLINGS.keys());
  const duration = findSimilarName(stem, DURATIONS.keys(), 1);
  const name = SPELLINGS.get(spelling ?? "") ?? DURATIONS.get(duration ?? "");
  if (name === undefined) return null;
  const closest = findSimilarName(dotted, [...SPELLINGS.keys(), ...brokerDefinitions.keys()]);
  if (closest !== null && !SPELLINGS.has(closest)) return null;
  // Without a unit, the value may be meant in any.
  return { name, factor: unitMs ?? (spelling === null ? Number.NaN : unitFactor(name)) };
}

function splitUnit(name: string): { stem: string; unitMs: number | null } {
  const found = MS_PER_UNIT.find(([unit]) => unit.test(name));
  return found === undefined ? { stem: name, unitMs: null } : { stem: name.replace(found[0], ""), unitMs: found[1] };
}

/** Returns whether `value` may be safer than the node's effective value. An unreadable value may be. */
function isSafer(safer: Safer, value: string, intent: Intent, config: NodeConfig): boolean {
  const { text, factor } = effectiveValue(intent, config);
  const [wanted, effective] = [magnitude(value, intent.factor), magnitude(text, factor)];
  if (safer === "higher") return !(wanted <= effective);
  if (safer === "lower") return !(wanted >= effective);
  return wanted !== effective && value.trim() !== text.trim();
}

/** Returns the value that applies without the misspelt property, and the factor that converts it to ms. */
function effectiveValue({ name, listener, mechanism }: Intent, config: NodeConfig): { text: string; factor: number } {
  if (name === "default.replication.factor")
    return { text: String(defaultReplicationFactor(config, Number.POSITIVE_INFINITY)), factor: 1 };
  if (name === "log.dir" || name === "log.dirs")
    return { text: config.list(config.properties.has("log.dirs") ? "log.dirs" : "log.dir").join(), factor: 1 };
  const values = listener === null ? null : new ListenerValues(config, listener, mechanism);
  if (values !== null && name === "ssl.client.auth") {
    const protocol = config.protocols.get((listener as string).toUpperCase()) ?? 0;
    return { text: clientAuthOf(values, usesSasl(protocol)) ?? "", factor: 1 };
  }
  for (const each of brokerSynonyms(name)) {
    const definition = brokerDefinitions.get(each) as ConfigDefinition;
    const text = config.properties.get(values?.nameOf(each) ?? each) ?? defaultText(definition, config);
    if (text !== null) return { text, factor: unitFactor(each) };
  }
  return { text: "", factor: 1 };
}

/** Returns a number by which values can be ordered; NaN if `text` is neither a number nor a boolean. */
function magnitude(text: string, factor: number): number {
  const word = text.trim().toLowerCase();
  if (word === "true" || word === "false") return Number(word === "true");
  if (!/^[+-]?\d+$/.test(word)) return Number.NaN;
  return Number(word) < 0 ? Number.POSITIVE_INFINITY : Number(word) * factor;
}

function listenerNames(config: NodeConfig): string[] {
  return [...config.protocols.keys()].map((name) => name.toLowerCase());
}

/** Returns whether the node has TLS or logins, or `value` asks for them. */
function isSecured(config: NodeConfig, value: string): boolean {
  const used = [...config.listeners.map(({ name }) => name), ...config.controllerListenerNames];
  return used.some((name) => (config.protocols.get(name) ?? 0) !== 0) || /SSL|SASL/i.test(value);
}
