// What a restored node remembers of its source's protection, because the restored metadata has no listeners.
import type { NodeConfig } from "../config/node-config.ts";
import { savedAccessRules } from "../metadata/access/access-rules.ts";
import type { Endpoint, MetadataImage } from "../metadata/image.ts";
import { OWN_FILES } from "../storage/files/own-files.ts";
import type { Registrations, SourceProtection } from "./recorded-protection.ts";

export interface StoredProtection extends SourceProtection {
  /** The losses that the operator allowed at the restore, and need not allow again at the start. */
  readonly accepted: readonly string[];
}

export function sourceProtectionPath({ metadataLogDir }: Pick<NodeConfig, "metadataLogDir">): string {
  return `${metadataLogDir}/${OWN_FILES.protection.name}`;
}

export function protectionOf(image: MetadataImage): SourceProtection {
  const { cluster, acls, scram } = image;
  const principals = new Set([
    ...Array.from(scram.values(), ({ name }) => `User:${name}`),
    ...Array.from(acls.values(), ({ principal }) => principal),
  ]);
  return { cluster, acls, scram, rules: savedAccessRules(image), principals: [...principals] };
}

/** Returns whether a cluster had any listener with TLS or logins. */
export function hadSecureListener({ cluster, rules }: SourceProtection): boolean {
  const all = [...cluster.brokers.values(), ...cluster.controllers.values()];
  return (
    rules?.hasLogins || all.some(({ listeners }) => [...listeners.values()].some((each) => each.securityProtocol > 0))
  );
}

/** Returns whether a cluster kept anyone from anything. */
export function isProtected(source: SourceProtection): boolean {
  return source.acls.size > 0 || source.rules?.authorizer === "closed" || hadSecureListener(source);
}

type StoredNodes = [id: number, listeners: [name: string, Endpoint][]][];

export function encodeSourceProtection({ cluster, acls, scram, ...rest }: StoredProtection): string {
  const encode = (nodes: Registrations): StoredNodes => [...nodes].map(([id, { listeners }]) => [id, [...listeners]]);
  const [brokers, controllers] = [encode(cluster.brokers), encode(cluster.controllers)];
  return `${JSON.stringify({ brokers, controllers, acls: acls.size, credentials: scram.size, ...rest })}\n`;
}

/** Returns null if the text is damaged. */
export function parseSourceProtection(text: string): StoredProtection | null {
  const decode = (nodes: StoredNodes): Registrations =>
    new Map(nodes.map(([id, listeners]) => [id, { listeners: new Map(listeners) }]));
  try {
    const { brokers, controllers, acls, credentials, rules = null, principals = [], accepted = [] } = JSON.parse(text);
    const cluster = { brokers: decode(brokers), controllers: decode(controllers) };
    return { cluster, acls: { size: acls }, scram: { size: credentials }, rules, principals, accepted };
  } catch {
    // The text is not JSON, or lacks a field.
    return null;
  }
}
