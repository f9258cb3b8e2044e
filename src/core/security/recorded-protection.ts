// Compares a node's config with the protection that the cluster's metadata records.
import { counted } from "../base/text.ts";
import type { ConfigFiles } from "../config/config-files.ts";
import { environmentProperties } from "../config/environment.ts";
import { clientAuthOf, ListenerValues } from "../config/listener-values.ts";
import type { ListenerConfig, NodeConfig, SecurityProtocol } from "../config/node-config.ts";
import { listenerMechanisms, usesSasl, usesTls } from "../config/security/login-settings.ts";
import type { Endpoint } from "../metadata/image.ts";
import { describeJvmRestrictions } from "./jvm-restrictions.ts";

export const ALLOW_WEAKER_ACCESS = "holdfast.allow.weaker.access";
export const WEAKER_ACCESS_REMEDY: string = `Give the node the protection that it had, or set ${ALLOW_WEAKER_ACCESS}=true.`;

const PROTOCOL_NAMES = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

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

/** Compares a config with the metadata in Apache Kafka's directories. */
export function compareProtection(
  config: NodeConfig,
  image: RecordedProtection,
  environment: ConfigFiles["environment"] = {},
): ProtectionChanges {
  const otherRules = config.listeners
    .filter((each) => requiresCertificate(config, each))
    .map(
      ({ name }) =>
        `The listener ${name} validates certificates by OpenSSL's rules, which admit some that Java rejects.`,
    );
  return {
    losses: [...findLosses(config, image), ...describeJvmRestrictions(config, environment)],
    doubts: [...otherRules, ...findDoubts(config, image), ...findOtherReadings(config, environment)],
  };
}

/** Compares the config of a restored or promoted node with the metadata of its source. */
export function compareWithSource(config: NodeConfig, source: RecordedProtection): ProtectionChanges {
  const [losses, doubts] = [findLosses(config, source), findDoubts(config, source)];
  const former = formerListeners(source.cluster.brokers, config.nodeId);
  const open = config.listeners.find((each) => !usesTls(each.securityProtocol) || !requiresLogin(config, each));
  // The backup of another Kafka has no listeners.
  if (former.length === 0 && open !== undefined)
    doubts.push(`The backup does not record the listeners, and ${describe(open)} lacks TLS or logins.`);
  const hadPrincipals = former.some(({ securityProtocol: each }) => usesSasl(each) || usesTls(each));
  if (hadPrincipals && source.acls.size === 0 && !hasAuthorizer(config))
    doubts.push(
      "This node has no authorizer.class.name. If the source had one, it may have admitted only super.users.",
    );
  return { losses, doubts };
}

function hasAuthorizer(config: NodeConfig): boolean {
  return config.text("authorizer.class.name") !== "";
}

function findLosses(config: NodeConfig, image: RecordedProtection): string[] {
  const isForControllers = ({ name }: ListenerConfig): boolean => config.controllerListenerNames.includes(name);
  // A registration has the advertised ports.
  const all = config.listeners.map((own) => config.advertisedListeners.find(({ name }) => name === own.name) ?? own);
  const forClients = all.filter((each) => !isForControllers(each));
  const losses = [
    ...listenerLosses(config, forClients, formerListeners(image.cluster.brokers, config.nodeId)),
    ...listenerLosses(config, all.filter(isForControllers), formerListeners(image.cluster.controllers, config.nodeId)),
  ];
  if (image.acls.size > 0 && !hasAuthorizer(config))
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
): string[] {
  if (current.length === 0 || former.length === 0) return [];
  const keeps = (now: ListenerConfig, { securityProtocol: before }: ListenerConfig): boolean =>
    (usesTls(now.securityProtocol) || !usesTls(before)) && (requiresLogin(config, now) || !usesSasl(before));
  const weakened = current.flatMap((now) => {
    const replaced = predecessorsOf(now, former).find((before) => !keeps(now, before));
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

function requiresLogin(config: NodeConfig, listener: ListenerConfig): boolean {
  return usesSasl(listener.securityProtocol) || requiresCertificate(config, listener);
}

function requiresCertificate(config: NodeConfig, { name, securityProtocol }: ListenerConfig): boolean {
  const values = new ListenerValues(config, name);
  return usesTls(securityProtocol) && clientAuthOf(values, usesSasl(securityProtocol)) === "required";
}

function describe({ name, securityProtocol, port }: ListenerConfig): string {
  return `${name} (${PROTOCOL_NAMES[securityProtocol]}, port ${port})`;
}

function findDoubts(config: NodeConfig, { acls, scram }: RecordedProtection): string[] {
  const doubts = config.listeners.flatMap((each) => {
    if (!usesTls(each.securityProtocol) || requiresLogin(config, each)) return [];
    return `The listener ${each.name} admits clients without a certificate (ssl.client.auth).`;
  });
  const acceptsScram = config.listeners
    .flatMap(({ name, securityProtocol }) => (usesSasl(securityProtocol) ? listenerMechanisms(config, name) : []))
    .some(({ mechanism }) => mechanism.passwordStore === "metadata");
  if (scram.size > 0 && config.isBroker && !acceptsScram)
    doubts.push("The cluster has SCRAM users, but no listener lets them log in.");
  if (acls.size > 0 && config.boolean("allow.everyone.if.no.acl.found"))
    doubts.push("allow.everyone.if.no.acl.found opens every resource that has no ACL.");
  return doubts;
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
