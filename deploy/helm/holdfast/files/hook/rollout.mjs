// Checks that the running brokers can be replaced with those of the new revision.
import { execFileSync } from "node:child_process";
import { list, release } from "./release.mjs";

/** @typedef {import("./kubernetes.mjs").KubernetesObject} KubernetesObject */

const { name, namespace, replicas, mode, clusterId, selector } = release;
const NAME_LABEL = "app.kubernetes.io/name";
const INSTANCE_LABEL = "app.kubernetes.io/instance";
const REINSTALL = "Uninstall the release, which keeps its data, and install it again.";

/**
 * Returns the release's StatefulSet, even if the values now give it another name; null if there is none.
 * @type {() => Promise<KubernetesObject | null>}
 */
export async function findStatefulSet() {
  const { [NAME_LABEL]: chart, [INSTANCE_LABEL]: instance, ...labels } = selector;
  // Argo CD may overwrite the set's own label for the instance, but nobody can change its selector.
  const sets = (await list("StatefulSet", labels)).filter(
    ({ metadata, spec }) =>
      metadata.annotations?.["holdfast/mode"] && spec.selector.matchLabels[INSTANCE_LABEL] === instance,
  );
  // A parent chart can have several clusters, under different aliases.
  const renamed = sets.find(({ spec }) => !release.isSubchart || spec.selector.matchLabels[NAME_LABEL] === chart);
  return sets.find(({ metadata }) => metadata.name === name) ?? renamed ?? null;
}

/** @type {(running: KubernetesObject) => string[]} */
export function checkIdentity({ metadata, spec }) {
  const [oldMode, oldId] = [metadata.annotations["holdfast/mode"], metadata.annotations["holdfast/cluster-id"]];
  const oldChart = spec.selector.matchLabels[NAME_LABEL];
  if (metadata.name !== name)
    return [`The name ${name} would replace the cluster with an empty one. Set fullnameOverride=${metadata.name}.`];
  if (oldChart !== selector[NAME_LABEL])
    return [`Kubernetes cannot change the pods' selector to ${selector[NAME_LABEL]}. Set nameOverride=${oldChart}.`];
  if (oldMode !== mode) return [`A rollout cannot change from ${oldMode} to ${mode}. ${REINSTALL}`];
  if (oldId !== clusterId)
    return [`clusterId cannot change from ${oldId} to ${clusterId}. If the new id is right: ${REINSTALL}`];
  return [];
}

/**
 * Kubernetes replaces the pods from the last to the first, and waits only for those that it has passed. So a pod that
 * is down must not come before one that would be stopped.
 * @type {() => Promise<string[]>}
 */
export async function checkAvailability() {
  if (mode === "restore") return [];
  const existing = await list("Pod", selector);
  const names = Array.from({ length: replicas }, (_, id) => `${name}-${id}`);
  const pods = names.map((each) => existing.find(({ metadata }) => metadata.name === each));
  const first = pods.findLastIndex(
    (pod) => isReady(pod) && pod?.metadata.annotations["checksum/pod"] !== release.checksum,
  );
  const down = names.filter((_, id) => id < first && !isReady(pods[id]));
  if (down.length === 0) return [];
  return [
    `The rollout would stop ${names[first]} while ${down.join(" and ")} ${down.length > 1 ? "are" : "is"} not ready, which can stop all writes. Repair that first:`,
    `  kubectl describe pod --namespace ${namespace} ${down.join(" ")}`,
  ];
}

/** @type {(pod: KubernetesObject | undefined) => boolean} */
function isReady(pod) {
  /** @type {{ type: string, status: string }[]} */
  const conditions = pod?.status.conditions ?? [];
  return (
    !pod?.metadata.deletionTimestamp && conditions.some(({ type, status }) => type === "Ready" && status === "True")
  );
}

/**
 * Only the removal of a broker or a user needs the brokers, so that any other upgrade can repair a cluster that is down.
 * @type {(running: KubernetesObject) => string[]}
 */
export function checkRemoval({ spec }) {
  if (replicas >= spec.replicas || mode === "restore") return [];
  /** @type {{ id: number, replicas: number }[]} */
  const brokers = JSON.parse(
    execFileSync("holdfast", ["broker", "list", "--json"], { encoding: "utf8", stdio: "pipe" }),
  );
  return brokers
    .filter((broker) => broker.id >= replicas && broker.replicas > 0)
    .flatMap((broker) => [
      `replicaCount=${replicas} would remove broker ${broker.id}, which holds ${broker.replicas} replica(s). Drain it first:`,
      `  kubectl exec --namespace ${namespace} ${name}-0 -- holdfast broker drain ${broker.id}`,
    ]);
}
