// What the hook knows of the release: the values that templates/prepare.yaml passes, and the objects that exist.
import { request } from "./kubernetes.mjs";

/**
 * An object that pods need, and that the chart does not create.
 * @typedef {object} Reference
 * @property {string} value The chart's value that names it.
 * @property {"Secret" | "ConfigMap" | "PersistentVolumeClaim"} kind
 * @property {string} name
 * @property {string[]} keys
 * @property {string[]} [hosts] The names that its certificate must cover, if it has one.
 */

/**
 * @typedef {object} Release
 * @property {string} name
 * @property {string} namespace
 * @property {boolean} isSubchart
 * @property {Record<string, string>} selector The labels of the brokers' pods.
 * @property {string} checksum The checksum of the new pods.
 * @property {number} replicas
 * @property {number} controllers
 * @property {string} mode
 * @property {string} clusterId
 * @property {{ size: string, storageClass?: string }} persistence
 * @property {number} replicationFactor The default for topics; 0 if it is not known.
 * @property {Reference[]} references
 * @property {string[]} skipChecks
 * @property {boolean} hasLogins
 * @property {string[]} [users] The users of the generated passwords.
 * @property {string[]} [hosts] The names of the generated certificate.
 */

/** @typedef {import("./kubernetes.mjs").KubernetesObject} KubernetesObject */

/** @type {Release} */
export const release = JSON.parse(process.env.RELEASE ?? "");

/** @type {(kind: string, name?: string) => string} */
export function pathOf(kind, name) {
  const group = kind === "StatefulSet" ? "apis/apps/v1" : "api/v1";
  return `/${group}/namespaces/${release.namespace}/${kind.toLowerCase()}s${name ? `/${name}` : ""}`;
}

/** @type {(kind: string, labels: Record<string, string>) => Promise<KubernetesObject[]>} */
export async function list(kind, labels) {
  const selector = Object.entries(labels).map((entry) => entry.join("="));
  return (await request("GET", `${pathOf(kind)}?labelSelector=${encodeURIComponent(selector.join())}`))?.items ?? [];
}

/** @type {(object: KubernetesObject | null) => Record<string, string>} */
export function entriesOf(object) {
  const decode = (/** @type {string} */ text) => (object?.kind === "Secret" ? atob(text) : text);
  const entries = Object.entries({ ...object?.binaryData, ...object?.data });
  return Object.fromEntries(entries.map(([key, text]) => [key, decode(text)]));
}
