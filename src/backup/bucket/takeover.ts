import { recordPorts } from "../../admin/client/record-ports.ts";
import { newUuid } from "../../cluster/engines/meta-properties.ts";
import type { RemoteStore } from "../../core/ports/remote-store.ts";
import { type BrokerReport, clusterFolder, encodeClaim, nextClaim } from "../../core/tiers/saved/format.ts";
import { Failure } from "../../runtime/failure.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { Bucket, type Owner } from "./bucket.ts";
import { encodePlan, PLAN, type Plan, parsePlan } from "./plan.ts";
import { Planner } from "./planner.ts";
import { Recovery } from "./recovery.ts";

type Reports = ReadonlyMap<number, BrokerReport | null>;

/** Age of the last report below which its cluster may still be running, in ms. It allows for wrong clocks. */
const RECENT_MS = 600_000;
/** Limits of the time for which a recovery watches for new reports, in ms. */
const MIN_WATCH_MS = 5000;
const MAX_WATCH_MS = 300_000;
const POLL_MS = 500;

export interface RecoveryOptions {
  /** The node whose directories are written; null if all nodes are written. */
  readonly nodeId: number | null;
  /** Whether nothing will be written, so that the cluster may be running. */
  readonly isDryRun?: boolean;
  pause(ms: number): Promise<void>;
  /** Called before the store is watched for this long. */
  onWatch?(ms: number): void;
  /** Called with the number of partitions that are checked. */
  onProgress?(done: number, total: number): void;
}

/** Plans the recovery of the cluster that owns a store. The store is unchanged until `Recovery.commit`. */
export async function prepareRecovery(store: RemoteStore, options: RecoveryOptions): Promise<Recovery> {
  const ports = await recordPorts();
  const bucket = new Bucket(store, ports.digest);
  const unusable = await bucket.call<string | null>((done) => store.check(done));
  if (unusable !== null) throw new Failure(unusable);
  const claim = await bucket.owner();
  const { clusterId } = claim;
  const { nodeId } = options;
  const isWhole = nodeId === null;
  const object = await bucket.get(`${clusterFolder(clusterId)}/${PLAN}`);
  const origin = object && parsePlan(object);
  const reports = await bucket.reports(clusterId);
  const isRunning = !options.isDryRun && (await watch(bucket, clusterId, reports, options));
  const listed = await bucket.list(clusterFolder(clusterId));
  const hasRun = listed.some((name) => !name.startsWith(PLAN));
  // The other nodes of a recovered cluster get the same plan, even if the first ones are running by now.
  if (origin !== null && !origin.isWhole && !isWhole && (!hasRun || (isRunning && !reports.has(nodeId))))
    return new Recovery(origin, ports, () => requireClaim(bucket, claim));
  if (isRunning) throw runningFailure(bucket, clusterId);
  if (object !== null && origin === null && !hasRun) {
    const text = `${clusterFolder(clusterId)}/${PLAN} in ${store.location} is damaged.`;
    throw new Failure(text, `Remove ${claim.name}, and recover all nodes again.`);
  }
  const planner = new Planner(bucket, ports, clusterId, origin);
  const contents = origin !== null && !hasRun ? origin : await planner.plan(reports, options.onProgress ?? (() => {}));
  // Each set of directories gets an id of its own, so that only the last one can use the store.
  const plan = { ...contents, recoveredClusterId: newUuid(), plannedAt: wallMs(), isWhole };
  return new Recovery(plan, ports, async () => {
    if (timesOf(await bucket.reports(clusterId)) !== timesOf(reports)) throw runningFailure(bucket, clusterId);
    await takeOver(bucket, claim, plan);
  });
}

/** Returns whether a broker of the cluster still writes its reports. */
async function watch(bucket: Bucket, clusterId: string, reports: Reports, options: RecoveryOptions): Promise<boolean> {
  const recent = [...reports.values()].flatMap((each) => (each && wallMs() - each.savedAt < RECENT_MS ? each : []));
  if (recent.length === 0) return false;
  const watchMs = Math.min(Math.max(MIN_WATCH_MS, ...recent.map(({ intervalMs }) => 2 * intervalMs)), MAX_WATCH_MS);
  options.onWatch?.(watchMs);
  for (let waitedMs = 0; waitedMs < watchMs; waitedMs += POLL_MS) {
    await options.pause(POLL_MS);
    if (timesOf(await bucket.reports(clusterId)) !== timesOf(reports)) return true;
  }
  return false;
}

function timesOf(reports: Reports): string {
  return [...reports].map(([id, report]) => `${id} ${report?.savedAt}`).join();
}

function runningFailure({ store }: Bucket, clusterId: string): Failure {
  return new Failure(
    `Cluster ${clusterId} is still writing to ${store.location}. Nothing was changed.`,
    `Stop all its brokers first. To replace a single disk, use \`holdfast format --cluster-id ${clusterId}\` instead.`,
  );
}

/** Stores the plan, and then the claim that ends the previous cluster's ownership. */
async function takeOver(bucket: Bucket, previous: Owner, plan: Plan): Promise<void> {
  const { objects } = bucket.store;
  const claim = { name: nextClaim(previous.name), clusterId: plan.recoveredClusterId };
  await bucket.call((done) => objects.put(`${clusterFolder(claim.clusterId)}/${PLAN}`, encodePlan(plan), done));
  await requireClaim(bucket, previous);
  await bucket.call((done) =>
    objects.create(claim.name, encodeClaim({ id: claim.clusterId, timeMs: plan.plannedAt }), done),
  );
  await requireClaim(bucket, claim);
}

async function requireClaim(bucket: Bucket, { clusterId }: Owner): Promise<void> {
  const owner = await bucket.owner();
  if (owner.clusterId === clusterId) return;
  const text = `Another recovery has given ${bucket.store.location} to cluster ${owner.clusterId}.`;
  throw new Failure(text, "If that was for another node of this cluster, run the command again.");
}
