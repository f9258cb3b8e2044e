// Compares a node's config with the protection that the cluster's metadata records.
import { counted } from "../base/text.ts";
import type { ConfigFiles } from "../config/config-files.ts";
import { environmentProperties } from "../config/environment.ts";
import { ListenerValues } from "../config/listener-values.ts";
import type { ListenerConfig, NodeConfig, SecurityProtocol } from "../config/node-config.ts";
import { listenerMechanisms, usesSasl, usesTls } from "../config/security/login-settings.ts";
import { type AccessRules, accessRulesOf, requiresLogin } from "../metadata/access/access-rules.ts";
import type { Endpoint } from "../metadata/image.ts";
import { describeJvmRestrictions } from "./jvm-restrictions.ts";

export const ALLOW_WEAKER_ACCESS = "holdfast.allow.weaker.access";
export const WEAKER_ACCESS_REMEDY: string = `Give the node the protection that it had, or set ${ALLOW_WEAKER_ACCESS}=true.`;

const PROTOCOL_NAMES = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
const OPEN_WITHOUT_ACL = "allow.everyone.if.no.acl.found opens every resource that has no ACL.";
const NOT_RECORDED = "The backup does not record whether the source did that too.";

/** The differences, as sentences. */
export interface ProtectionChanges {
  /** Protection that the metadata or the JVM's options record, and that the config lacks. */
  readonly losses: string[];
  /** Settings that may be a loss, although the metadata cannot show it. */
  readonly doubts: string[];
}

export type Registrations = ReadonlyMap<number, { readonly listeners: ReadonlyMap<string, Endpoint> }>;

/** The part of the metadata that shows how a cluster is protected. */
export interface RecordedProtection {
  readonly cluster: { readonly brokers: Registrations; readonly controllers: Registrations };
  readonly acls: { readonly size: number };
  readonly scram: { readonly size: number };
}

/** What the backup of a cluster shows besides. */
export interface SourceProtection extends RecordedProtection {
  /** Null if the backup is from an earlier release. */
  readonly rules: AccessRules | null;
  /** The principals that have a SCRAM password or an ACL. */
  readonly principals: readonly string[];
}

/** Compares a config with the metadata in Apache Kafka's directories. */
export function compareProtection(
  config: NodeConfig,
  image: RecordedProtection,
  environment: ConfigFiles["environment"] = {},
): ProtectionChanges {
  const otherRules = accessRulesOf(config).certificateListeners.map(
    (name) => `The listener ${name} validates certificates by OpenSSL's rules, which admit some that Java rejects.`,
  );
  const openings = uncheckedListeners(config);
  return {
    losses: [...findLosses(config, image), ...describeJvmRestrictions(config, environment)],
    doubts: [...otherRules, ...openings, ...lockedOutUsers(config, image), ...findOtherReadings(config, environment)],
  };
}

/** Describes the openings that a first start on Apache Kafka's files refuses, because its metadata cannot show them. */
export function unrecordedOpenings(config: NodeConfig, image: RecordedProtection): string[] {
  const former = formerListeners(image.cluster.brokers, config.nodeId);
  const isOpened = accessRulesOf(config).authorizer === "open" && (image.acls.size > 0 || mayHaveLogins(former));
  const opening = `${OPEN_WITHOUT_ACL} Apache Kafka's files do not record whether it did that too.`;
  return [...undecidedListeners(config, image), ...(isOpened ? [opening] : [])];
}

function mayHaveLogins(listeners: readonly ListenerConfig[]): boolean {
  return listeners.some(({ securityProtocol: each }) => usesSasl(each) || usesTls(each));
}

/**
 * Describes the listeners that admit everyone only because `ssl.client.auth` is missing. Apache Kafka's metadata does
 * not show whether its TLS listeners required certificates, so the config of a first start has to say it.
 */
function undecidedListeners(config: NodeConfig, { cluster }: RecordedProtection): string[] {
  const hasOnlyTls = ({ securityProtocol: each }: ListenerConfig): boolean => usesTls(each) && !usesSasl(each);
  const former = [cluster.brokers, cluster.controllers].flatMap((nodes) => formerListeners(nodes, config.nodeId));
  if (!former.some(hasOnlyTls) || accessRulesOf(config).authorizer === "closed") return [];
  const isUnset = ({ name }: ListenerConfig): boolean =>
    !config.properties.has(new ListenerValues(config, name).nameOf("ssl.client.auth"));
  return config.listeners
    .filter((each) => hasOnlyTls(each) && isUnset(each))
    .map(
      ({ name }) =>
        `The listener ${name} would admit clients without a certificate, because ssl.client.auth is not set. Set it as for Apache Kafka, or to none if that had no value.`,
    );
}

/** Compares the config of a restored or promoted node with the metadata of its source. */
export function compareWithSource(config: NodeConfig, source: SourceProtection): ProtectionChanges {
  const { rules } = source;
  const losses = findLosses(config, source, rules?.certificateListeners);
  const doubts = lockedOutUsers(config, source);
  const former = formerListeners(source.cluster.brokers, config.nodeId);
  const open = config.listeners.find((each) => !usesTls(each.securityProtocol) || !requiresLogin(config, each));
  // The backup of another Kafka has no listeners.
  if (former.length === 0 && open !== undefined)
    doubts.push(`The backup does not record the listeners, and ${describe(open)} lacks TLS or logins.`);
  return { losses: config.isBroker ? [...losses, ...ruleLosses(config, source, former)] : losses, doubts };
}

/** Compares what only a broker's file decides. If the backup does not record a rule, it counts as the strict one. */
function ruleLosses(config: NodeConfig, source: SourceProtection, former: readonly ListenerConfig[]): string[] {
  const { rules, acls, principals } = source;
  const own = accessRulesOf(config);
  const losses: string[] = [];
  if (former.length === 0 && rules?.hasLogins && !own.hasLogins)
    losses.push("The source required a login, but no listener of this node does.");
  if (rules === null && former.some(({ securityProtocol: each }) => usesTls(each) && !usesSasl(each)))
    losses.push(...uncheckedListeners(config).map((text) => `${text} ${NOT_RECORDED}`));
  const hadUsers = rules?.hasLogins ?? mayHaveLogins(former);
  const isUnclear = rules?.authorizer == null && (hadUsers || acls.size > 0);
  if (isUnclear || rules?.authorizer === "closed") {
    const before = isUnclear ? NOT_RECORDED : "The source admitted only super.users to these.";
    if (own.authorizer === "open") losses.push(`${OPEN_WITHOUT_ACL} ${before}`);
    if (own.authorizer === "none" && acls.size === 0)
      losses.push(`This node has no authorizer.class.name, which opens all resources. ${before}`);
  }
  if (rules?.authorizer === "closed" || rules?.authorizer === "open") {
    const wasOrdinary = (each: string): boolean =>
      !rules.superUsers.includes(each) && (each === "User:ANONYMOUS" || principals.includes(each));
    for (const each of own.superUsers.filter(wasOrdinary)) losses.push(`${each} would become one of the super.users.`);
  }
  return losses;
}

/** `certified` names the recorded listeners that are known to have required a client certificate. */
function findLosses(config: NodeConfig, image: RecordedProtection, certified: readonly string[] = []): string[] {
  const isForControllers = ({ name }: ListenerConfig): boolean => config.controllerListenerNames.includes(name);
  // A registration has the advertised ports.
  const all = config.listeners.map((own) => config.advertisedListeners.find(({ name }) => name === own.name) ?? own);
  const forClients = all.filter((each) => !isForControllers(each));
  const compare = (current: readonly ListenerConfig[], nodes: Registrations): string[] =>
    listenerLosses(config, current, formerListeners(nodes, config.nodeId), certified);
  const losses = [
    ...compare(forClients, image.cluster.brokers),
    ...compare(all.filter(isForControllers), image.cluster.controllers),
  ];
  if (image.acls.size > 0 && accessRulesOf(config).authorizer === "none")
    losses.push(`The cluster has ${counted(image.acls.size, "ACL")}, but this node has no authorizer.class.name.`);
  return losses;
}

/** Returns the listeners of a node's last registration. If it has none, those of its peers stand in. */
function formerListeners(registrations: Registrations, nodeId: number): ListenerConfig[] {
  const own = registrations.get(nodeId);
  return (own === undefined || own.listeners.size === 0 ? [...registrations.values()] : [own]).flatMap(
    ({ listeners }) =>
      [...listeners].map(([name, each]) => ({
        ...each,
        name,
        securityProtocol: each.securityProtocol as SecurityProtocol,
      })),
  );
}

/** Compares the listeners of one role. */
function listenerLosses(
  config: NodeConfig,
  current: readonly ListenerConfig[],
  former: readonly ListenerConfig[],
  certified: readonly string[],
): string[] {
  if (current.length === 0 || former.length === 0) return [];
  const keeps = (now: ListenerConfig, { name, securityProtocol: before }: ListenerConfig): boolean =>
    (usesTls(now.securityProtocol) || !usesTls(before)) &&
    (requiresLogin(config, now) || !(usesSasl(before) || certified.includes(name)));
  const weakened = current.flatMap((now) => {
    const replaced = predecessorsOf(now, former).find((before) => !keeps(now, before));
    if (replaced?.securityProtocol === now.securityProtocol) return withoutCertificate(now);
    if (replaced !== undefined) return `The listener ${describe(replaced)} would become ${describe(now)}.`;
    if (former.some((before) => keeps(now, before))) return [];
    return `The listener ${describe(now)} is weaker than every recorded one, such as ${describe(former[0])}.`;
  });
  if (weakened.length > 0) return weakened;
  // An open listener next to a protected one is usually private, but it cannot stay so as the only one.
  const dropped = former.find((before) => !current.some((now) => keeps(now, before)));
  return dropped === undefined ? [] : [`The listener ${describe(dropped)} is gone, and only weaker ones are left.`];
}

/** Returns the former listener with the same name and port, or else those that share either. */
function predecessorsOf(now: ListenerConfig, former: readonly ListenerConfig[]): ListenerConfig[] {
  const same = former.filter(({ name, port }) => name === now.name && port === now.port);
  return same.length > 0 ? same : former.filter(({ name, port }) => name === now.name || port === now.port);
}

function describe({ name, securityProtocol, port }: ListenerConfig): string {
  return `${name} (${PROTOCOL_NAMES[securityProtocol]}, port ${port})`;
}

function withoutCertificate({ name }: ListenerConfig): string {
  return `The listener ${name} admits clients without a certificate (ssl.client.auth).`;
}

/** Describes the listeners that have TLS, but admit everyone. */
function uncheckedListeners(config: NodeConfig): string[] {
  return config.listeners
    .filter((each) => usesTls(each.securityProtocol) && !requiresLogin(config, each))
    .map(withoutCertificate);
}

function lockedOutUsers(config: NodeConfig, { scram }: RecordedProtection): string[] {
  const acceptsScram = config.listeners
    .flatMap(({ name, securityProtocol }) => (usesSasl(securityProtocol) ? listenerMechanisms(config, name) : []))
    .some(({ mechanism }) => mechanism.passwordStore === "metadata");
  const isLockedOut = scram.size > 0 && config.isBroker && !acceptsScram;
  return isLockedOut ? ["The cluster has SCRAM users, but no listener lets them log in."] : [];
}

/** Names the values that Apache Kafka may have read as another user, password or rule. They may be secret. */
function findOtherReadings(config: NodeConfig, environment: ConfigFiles["environment"]): string[] {
  const nonAscii = [...config.properties].filter(([, value]) => /\P{ASCII}/u.test(value));
  const unescaped = [...environmentProperties(environment)].filter(
    ([name, { value }]) => config.properties.has(name) && /[\\\n]/.test(value.trim()),
  );
  return [
    ...nonAscii.map(
      ([name]) => `${name} is not ASCII. If it is in UTF-8, Apache Kafka read another value, as Latin-1.`,
    ),
    ...unescaped.map(
      ([, { variable }]) =>
        `${variable} applies as written. In other images, a backslash is an escape, and a line break ends the value.`,
    ),
  ];
}
