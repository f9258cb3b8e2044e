// Requests to Kubernetes, with the rights of the pod's service account. The hook gets this file next to its own.
import { readFileSync } from "node:fs";
import { isIPv6 } from "node:net";

/** @typedef {Record<string, any>} KubernetesObject */

const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port } = process.env;
const SERVER = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
const TOKEN = readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");

/**
 * Returns Kubernetes' response, or null if a GET finds nothing.
 * @type {(method: string, path: string, body?: object) => Promise<KubernetesObject | null>}
 */
export async function request(method, path, body) {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const headers = { Authorization: `Bearer ${TOKEN}`, "Content-Type": type };
  const response = await fetch(SERVER + path, { method, headers, body: JSON.stringify(body) }).catch((error) => {
    throw new Error(`Kubernetes cannot be reached at ${SERVER}: ${(error.cause ?? error).message}`);
  });
  if (method === "GET" && response.status === 404) return null;
  if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
  return /** @type {Promise<KubernetesObject>} */ (response.json());
}
