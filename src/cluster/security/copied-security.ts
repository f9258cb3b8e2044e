// Keeps a local cluster that starts from a backup or a snapshot from admitting clients that its source did not.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ALLOW_WEAKER_ACCESS, type SourceProtection } from "../../core/security/recorded-protection.ts";
import {
  hadSecureListener,
  parseSourceProtection,
  protectionOf,
  sourceProtectionPath,
} from "../../core/security/source-protection.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ClusterPlan } from "../plan.ts";
import type { ReplacedBroker } from "../replacement.ts";
import type { ClusterSnapshot } from "../snapshots/cluster-snapshot.ts";

type Properties = Readonly<Record<string, string>>;

/** The options of a cluster that may be a copy. */
export interface CopyOptions {
  readonly dataDir: string | null;
  readonly from?: ClusterSnapshot | null | undefined;
  readonly properties: Properties;
  readonly replaced?: readonly ReplacedBroker[] | undefined;
}

/** Returns whether a cluster must be secured, because its source was protected in a way that its options lack. */
export function inheritsSecurity({ dataDir, from, properties, replaced }: CopyOptions): boolean {
  const all = { ...from?.properties, ...replaced?.[0]?.properties, ...properties };
  if (allowsWeakerAccess(all)) return false;
  const protocols = replaced?.flatMap(({ listeners }) => listeners.map(({ protocol }) => protocol)) ?? [];
  if (from) return lacksProtection(protectionOf(from.image), all, protocols);
  const path = dataDir === null ? null : sourceProtectionPath({ metadataLogDir: join(dataDir, "broker-1") });
  if (path === null || !existsSync(path)) return false;
  const source = parseSourceProtection(readFileSync(path, "utf8"));
  return source === null || lacksProtection(source, all, protocols);
}

/** Throws a `Failure` if a running cluster would serve a snapshot's records with less protection than they had. */
export function requireSnapshotProtection({ security, properties, brokers }: ClusterPlan, from: ClusterSnapshot): void {
  const all = { ...properties, ...brokers[0].properties };
  const protocols = brokers.flatMap(({ clientListeners = [] }) => clientListeners.map(({ protocol }) => protocol));
  if (security || allowsWeakerAccess(all) || !lacksProtection(protectionOf(from.image), all, protocols)) return;
  throw new Failure(
    "The snapshot is from a cluster with logins, TLS or ACLs, which this cluster lacks.",
    `Start a copy from the snapshot, or start this cluster secured or with ${ALLOW_WEAKER_ACCESS}=true.`,
    ExitCode.usage,
  );
}

function allowsWeakerAccess(properties: Properties): boolean {
  return properties[ALLOW_WEAKER_ACCESS]?.trim().toLowerCase() === "true";
}

/** `protocols` are those of the listeners that the user has chosen. */
function lacksProtection(source: SourceProtection, properties: Properties, protocols: readonly string[]): boolean {
  if (hadSecureListener(source) && protocols.every((each) => each === "PLAINTEXT")) {
    // A cluster that replaces brokers with an authorizer has logins only for itself.
    if (protocols.length === 0 || !properties["authorizer.class.name"]) return true;
  }
  const hadAuthorizer = source.acls.size > 0 || source.rules?.authorizer === "closed";
  return hadAuthorizer && !properties["authorizer.class.name"];
}
