// Checks whether the cluster would admit the node itself. Otherwise it starts, but never becomes ready.
import type { NodeConfig } from "../../core/config/node-config.ts";
import { listenerMechanisms, peerLogin, usesSasl, usesTls } from "../../core/config/security/login-settings.ts";
import type { SaslSettings } from "../../core/config/security/mechanisms/mechanism.ts";
import { plainUsers } from "../../core/config/security/mechanisms/passwords.ts";
import { findMechanism } from "../../core/config/security/mechanisms/registry.ts";
import { ACL_WILDCARD, AclOperation, AclResource, CLUSTER_NAME } from "../../core/metadata/acls.ts";
import { MetadataDelta } from "../../core/metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../../core/metadata/image.ts";
import { createAuthorizer, type StandardAuthorizer } from "../../core/security/authorizer.ts";
import { userPrincipal } from "../../core/security/principal.ts";
import { finding, type MoveFinding } from "./verdict.ts";

const RIGHTS_REMEDY = 'Name it in super.users, whose entries are separated by ";".';

export function checkOwnAccess(config: NodeConfig, image: MetadataImage): MoveFinding[] {
  const [controllers] = config.controllerListenerNames;
  const findings = checkListener(config, image, controllers, config.text("sasl.mechanism.controller.protocol"));
  if (!config.isBroker) return findings;
  const mechanism = config.text("sasl.mechanism.inter.broker.protocol");
  // A lone broker replicates nothing, so it can serve without this access.
  const isAlone = image.cluster.brokers.size < 2;
  for (const each of checkListener(config, image, config.interBrokerListenerName, mechanism))
    findings.push(isAlone ? { ...each, level: "warning" } : each);
  return findings;
}

function checkListener(
  config: NodeConfig,
  image: MetadataImage,
  listener: string,
  mechanismName: string,
): MoveFinding[] {
  const protocol = config.protocols.get(listener) ?? 0;
  const mechanism = usesSasl(protocol) ? findMechanism(mechanismName) : null;
  const login = mechanism && peerLogin(config, listener, mechanism);
  const problem = login && loginProblem(config, image, listener, login);
  if (problem !== null) {
    const detail = `The node could not log in on ${listener}, because ${problem}.`;
    return [finding("obstacle", "own access", detail, "Use the login that Apache Kafka has.")];
  }
  const authorizer = createAuthorizer(config, () => true);
  if (authorizer === null) return [];
  const user = usesSasl(protocol) || usesTls(protocol) ? login?.options.get("username") : "ANONYMOUS";
  if (user === undefined) {
    const detail = `The node's user on ${listener} comes from a certificate or token, so its rights were not checked.`;
    return [finding("warning", "own access", detail, RIGHTS_REMEDY)];
  }
  const allowed = clusterActionByHost(authorizer, image, user);
  if (!allowed.includes(false)) return [];
  const subject = `The node uses ${listener} as User:${user}`;
  if (allowed.includes(true)) {
    const detail = `${subject}, which has ClusterAction only from some hosts. The node's address was not checked.`;
    return [finding("warning", "own access", detail, RIGHTS_REMEDY)];
  }
  return [finding("obstacle", "own access", `${subject}, which lacks ClusterAction on the cluster.`, RIGHTS_REMEDY)];
}

/** Returns why a login would be rejected; null if the node's files show no reason. */
function loginProblem(config: NodeConfig, image: MetadataImage, listener: string, login: SaslSettings): string | null {
  const { mechanism, options } = login;
  const user = options.get("username") ?? "";
  if (mechanism.passwordStore === "metadata" && ![...image.scram.values()].some(({ name }) => name === user))
    return `the cluster has no SCRAM user ${user}`;
  if (!config.listeners.some(({ name }) => name === listener)) return null;
  if (!listenerMechanisms(config, listener).some((each) => each.mechanism === mechanism))
    return `sasl.enabled.mechanisms lacks ${mechanism.name}`;
  const isWrong = mechanism.passwordStore === "jaas" && plainUsers(login).get(user) !== options.get("password");
  return isWrong ? `its password is not that of user_${user} in the JAAS config` : null;
}

/** Returns whether the user has ClusterAction from each host that an ACL names, and from any other. */
function clusterActionByHost(authorizer: StandardAuthorizer, image: MetadataImage, user: string): boolean[] {
  const delta = new MetadataDelta(emptyImage());
  for (const id of image.acls.keys()) delta.aclsChanged.add(id);
  authorizer.onMetadata(delta, image);
  const hosts = new Set([ACL_WILDCARD, ...[...image.acls.values()].map(({ host }) => host)]);
  const principal = userPrincipal(user);
  return [...hosts].map((host) =>
    authorizer.allows({ principal, host }, AclOperation.clusterAction, AclResource.cluster, CLUSTER_NAME),
  );
}
