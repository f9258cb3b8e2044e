import { sha256Of } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { type BackupStore, STAMP } from "../store.ts";

const FORMAT = "holdfast-backup";
const VERSION = 2;

/** `backups` has the ids that a stamp of format 1 lists, if it does. */
export type Stamp =
  | { readonly state: "current" | "earlier"; readonly clusterId: string; readonly backups?: readonly number[] }
  | { readonly state: "missing" | "damaged" };

/** `check` tells a damaged version from a newer one. */
export function stampOf(clusterId: string): Uint8Array {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, version: VERSION, clusterId, check: checkOf(clusterId) })}\n`);
}

/** Throws a `Failure` if the place has a newer format. */
export async function readStamp(store: BackupStore): Promise<Stamp> {
  const bytes = await store.get(STAMP);
  if (bytes === null) return { state: "missing" };
  const { format, version, clusterId, check, backups } = parse(bytes);
  if (format === FORMAT && typeof version === "number" && version > VERSION && check !== checkOf(clusterId))
    throw new Failure(
      `The backups in ${store.location} have format ${version}, but this release of Holdfast reads formats 1 and ${VERSION}.`,
      "Use the release that wrote them, or a newer one.",
    );
  if (format !== FORMAT || typeof clusterId !== "string") return { state: "damaged" };
  if (version !== 1)
    return version === VERSION && check === checkOf(clusterId) ? { state: "current", clusterId } : { state: "damaged" };
  const ids = Array.isArray(backups) && backups.filter((id) => Number.isSafeInteger(id) && id > 0);
  return { state: "earlier", clusterId, ...(ids && { backups: ids }) };
}

function checkOf(clusterId: unknown): string {
  return sha256Of(`${VERSION} ${clusterId}`).slice(0, 16);
}

function parse(bytes: Uint8Array): Record<string, unknown> {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {};
  } catch {
    // The caller reports the damage.
    return {};
  }
}
