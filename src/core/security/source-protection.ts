// What a restored node remembers of its source's protection, because the restored metadata has no listeners.
import type { NodeConfig } from "../config/node-config.ts";
import type { Endpoint } from "../metadata/image.ts";
import { OWN_FILES } from "../storage/files/own-files.ts";
import type { RecordedProtection, Registrations } from "./recorded-protection.ts";

export interface SourceProtection extends RecordedProtection {
  /** Whether the config with which the node was restored kept all of it. A weaker one is then a mistake. */
  readonly wasKept: boolean;
}

export function sourceProtectionPath({ metadataLogDir }: Pick<NodeConfig, "metadataLogDir">): string {
  return `${metadataLogDir}/${OWN_FILES.protection.name}`;
}

/** Returns whether a cluster had any ACL, or any listener with TLS or logins. */
export function isProtected({ cluster, acls }: RecordedProtection): boolean {
  const all = [...cluster.brokers.values(), ...cluster.controllers.values()];
  return (
    acls.size > 0 || all.some(({ listeners }) => [...listeners.values()].some((each) => each.securityProtocol > 0))
  );
}

type StoredNodes = [id: number, listeners: [name: string, Endpoint][]][];

export function encodeSourceProtection({ cluster, acls, scram }: RecordedProtection, wasKept: boolean): string {
  const encode = (nodes: Registrations): StoredNodes => [...nodes].map(([id, { listeners }]) => [id, [...listeners]]);
  const [brokers, controllers] = [encode(cluster.brokers), encode(cluster.controllers)];
  return `${JSON.stringify({ brokers, controllers, acls: acls.size, credentials: scram.size, wasKept })}\n`;
}

/** Returns null if the text is damaged. */
export function parseSourceProtection(text: string): SourceProtection | null {
  const decode = (nodes: StoredNodes): Registrations =>
    new Map(nodes.map(([id, listeners]) => [id, { listeners: new Map(listeners) }]));
  try {
    const { brokers, controllers, acls, credentials, wasKept } = JSON.parse(text);
    const cluster = { brokers: decode(brokers), controllers: decode(controllers) };
    return { cluster, acls: { size: acls }, scram: { size: credentials }, wasKept };
  } catch {
    // The text is not JSON, or lacks a field.
    return null;
  }
}
