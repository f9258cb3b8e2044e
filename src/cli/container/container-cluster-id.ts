import { createHash } from "node:crypto";
import { newUuid } from "../../cluster/engines/meta-properties.ts";

/**
 * Returns the id for a new node without CLUSTER_ID. Nodes with the same `voters` get the same id,
 * unless the only voter is inside this container. Returns undefined for a dynamic quorum.
 */
export function newClusterId(voters: string | undefined): string | undefined {
  if (voters === undefined) return undefined;
  if (/^\d+@(localhost|127\.0\.0\.1):\d+$/.test(voters)) return newUuid();
  const entries = voters.split(",").map((entry) => entry.trim());
  const bytes = createHash("sha256").update(entries.sort().join()).digest().subarray(0, 16);
  // An id that starts with a hyphen would look like an option.
  return bytes.toString("base64url").replace(/^-/, "A");
}
