// Checks and enlarges the volumes. Kubernetes lets nobody change the template for claims in a StatefulSet.
import { setTimeout } from "node:timers/promises";
import { request } from "./kubernetes.mjs";
import { pathOf, release } from "./release.mjs";

/** @typedef {import("./kubernetes.mjs").KubernetesObject} KubernetesObject */

const { name, replicas, controllers, persistence } = release;
const LARGER = { spec: { resources: { requests: { storage: persistence.size } } } };
const DELETION_TIMEOUT_MS = 60_000;

/** @type {(running: KubernetesObject | null) => Promise<string[]>} */
export async function checkVolumes(running) {
  const refusals = await checkQuorum();
  if (running === null) return refusals;
  const [template] = running.spec.volumeClaimTemplates;
  const [oldClass, newClass] = [template.spec.storageClassName ?? "", persistence.storageClass ?? ""];
  if (oldClass !== newClass)
    refusals.push(
      `persistence.storageClass cannot change from "${oldClass}" to "${newClass}". To move the data, uninstall the release, install it with the new class, and replace one volume at a time.`,
    );
  const size = sizeOf(template);
  if (growthFrom(template) < 0)
    refusals.push(`persistence.size cannot shrink from ${size} to ${persistence.size}. Set persistence.size=${size}.`);
  for (const path of growthFrom(template) > 0 ? await smallClaims() : [])
    await request("PATCH", `${path}?dryRun=All`, LARGER).catch((error) => {
      refusals.push(`persistence.size cannot grow from ${size} to ${persistence.size}: ${error.message}`);
    });
  return refusals;
}

/**
 * The volumes record the quorum's size, because they outlast the release.
 * @type {() => Promise<string[]>}
 */
async function checkQuorum() {
  const stored = (await request("GET", claimPath(0)))?.metadata.annotations?.["holdfast/controllers"];
  if (stored === undefined || Number(stored) === controllers) return [];
  const advice = replicas < Number(stored) ? `Keep replicaCount at ${stored} or more` : `Set controllers=${stored}`;
  return [`The number of controllers on these volumes cannot change from ${stored} to ${controllers}. ${advice}.`];
}

/**
 * Enlarges the claims, and deletes the StatefulSet without its pods. Helm then creates one with the new template.
 * @type {(running: KubernetesObject | null) => Promise<void>}
 */
export async function enlargeVolumes(running) {
  if (running === null || growthFrom(running.spec.volumeClaimTemplates[0]) <= 0) return;
  for (const path of await smallClaims()) await request("PATCH", path, LARGER);
  const path = pathOf("StatefulSet", name);
  await request("DELETE", path, { propagationPolicy: "Orphan" });
  for (const deadline = Date.now() + DELETION_TIMEOUT_MS; (await request("GET", path)) !== null; await setTimeout(500))
    if (Date.now() > deadline) throw new Error(`The StatefulSet ${name} is still being deleted. Repeat the upgrade.`);
  console.log(`Enlarged the volumes to ${persistence.size}.`);
}

/** @type {() => Promise<string[]>} */
async function smallClaims() {
  const paths = Array.from({ length: replicas }, (_, id) => claimPath(id));
  const claims = await Promise.all(paths.map((path) => request("GET", path)));
  return paths.filter((_, id) => claims[id] !== null && growthFrom(claims[id]) > 0);
}

/** @type {(id: number) => string} */
function claimPath(id) {
  return pathOf("PersistentVolumeClaim", `data-${name}-${id}`);
}

/** @type {(claim: KubernetesObject) => string} */
function sizeOf(claim) {
  return claim.spec.resources.requests.storage;
}

/** @type {(claim: KubernetesObject) => number} */
function growthFrom(claim) {
  return bytesIn(persistence.size) - bytesIn(sizeOf(claim));
}

/**
 * Kubernetes stores a size in another unit if it has a fraction: 1.5Gi as 1536Mi, and 0.1Gi as 107374182400m.
 * @type {(size: string) => number}
 */
function bytesIn(size) {
  const [, number, unit = " ", binary] = /^([\d.]+(?:e\d+)?)([mkKMGTPE])?(i)?$/.exec(size) ?? [];
  return Math.round(Number(number) * (binary ? 1024 : 1000) ** ("m KMGTPE".indexOf(unit.replace("k", "K")) - 1));
}
