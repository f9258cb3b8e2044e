// The access that a broker's file decides, which the metadata log lacks. Backups and remote stores add it to their copy
// of the metadata, as a config that no client can describe, so that a restore can compare its own config with it.

import { type Clients, findNewReader } from "../../base/new-readers.ts";
import type { ListenerConfig, NodeConfig } from "../../config/node-config.ts";
import { certificateDemand } from "../../config/security/http-security.ts";
import { usesSasl } from "../../config/security/login-settings.ts";
import { parseSuperUsers } from "../../config/security/super-users.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { type Acl, readersOf } from "../acls.ts";
import type { MetadataImage } from "../image.ts";
import { NOTE_RESOURCE } from "../undo-notes.ts";

const RESOURCE_NAME = "access";
const CONFIG_NAME = "rules";

export interface AccessRules {
  /** "open" is an authorizer with `allow.everyone.if.no.acl.found`; null if another Kafka's is unknown. */
  readonly authorizer: "none" | "open" | "closed" | null;
  readonly superUsers: readonly string[];
  /** Whether any listener for clients requires a password, token or certificate. */
  readonly hasLogins: boolean;
  /** Names of the listeners that require a client certificate. */
  readonly certificateListeners: readonly string[];
}

export function accessRulesOf(config: NodeConfig): AccessRules {
  const kind = config.boolean("allow.everyone.if.no.acl.found") ? "open" : "closed";
  const forClients = config.listeners.filter(({ name }) => !config.controllerListenerNames.includes(name));
  return {
    authorizer: config.text("authorizer.class.name") === "" ? "none" : kind,
    superUsers: [...parseSuperUsers(config.text("super.users"))],
    hasLogins: forClients.some((each) => requiresLogin(config, each)),
    certificateListeners: config.listeners.filter((each) => requiresCertificate(config, each)).map(({ name }) => name),
  };
}

export function requiresLogin(config: NodeConfig, listener: ListenerConfig): boolean {
  return usesSasl(listener.securityProtocol) || requiresCertificate(config, listener);
}

function requiresCertificate(config: NodeConfig, listener: ListenerConfig): boolean {
  return certificateDemand(config, listener) === "required";
}

/** A topic's name, and the ACLs by which its readers are judged. */
type JudgedTopic = readonly [name: string, acls: Iterable<Acl>];

/** Returns clients that this node would let read `copy`, but not `source`; null if there are none. */
export function newReaderOf(config: NodeConfig, source: JudgedTopic, copy: JudgedTopic): Clients | null {
  const { authorizer, superUsers } = accessRulesOf(config);
  if (authorizer === "none") return null;
  const isOpen = authorizer === "open";
  return findNewReader(readersOf(...source, isOpen), readersOf(...copy, isOpen), superUsers);
}

export function accessRulesRecord(rules: AccessRules): MetadataRecord {
  const value = JSON.stringify(rules);
  const config = { resourceType: NOTE_RESOURCE, resourceName: RESOURCE_NAME, name: CONFIG_NAME, value };
  return { kind: "ConfigRecord", version: 0, value: config };
}

export function isAccessRulesRecord({ kind, value }: MetadataRecord): boolean {
  return kind === "ConfigRecord" && value.resourceType === NOTE_RESOURCE && value.resourceName === RESOURCE_NAME;
}

/** Returns the rules in saved metadata; null if an earlier release has saved it. */
export function savedAccessRules({ configs }: MetadataImage): AccessRules | null {
  return JSON.parse(configs.of(NOTE_RESOURCE, RESOURCE_NAME).get(CONFIG_NAME) ?? "null");
}
