import type { StoreExclusion } from "../../core/replication/tiers/tier-manager.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import { fetchHealth, type HealthReports } from "../broker-health.ts";
import { alterConfigs } from "../configs.ts";
import { setRetentionHold } from "../retention/retention.ts";

const TAKEOVER_CONFIG = "holdfast.remote.store.takeover";
const POLL_MS = 500;
/** Longest wait for the broker's next round of tiered storage, in ms. */
const LIMIT_MS = 120_000;

/** A broker that may not change the remote store. */
export interface Exclusion extends StoreExclusion {
  readonly broker: number;
  /** Location of its store; empty if it does not say. */
  readonly store: string;
}

export function exclusionsIn(reports: HealthReports): Exclusion[] {
  return [...reports].flatMap(([broker, health]) =>
    typeof health === "number" || health.storeExclusion === null
      ? []
      : { broker, store: health.store, ...health.storeExclusion },
  );
}

/**
 * Returns the broker that would take over the store, or null if none is excluded. Throws if the owner may be
 * running, if it had later records and `acceptsLoss` is false, or if the brokers have different stores and `store`
 * names none of them.
 */
export async function planTakeover(admin: Admin, acceptsLoss: boolean, store?: string): Promise<Exclusion | null> {
  const ids = (await admin.metadata([])).brokers.map(({ nodeId }) => nodeId);
  const reports = await fetchHealth(admin, ids, []);
  for (const id of ids) {
    const health = reports.get(id);
    const what = `Broker ${id} did not describe its state`;
    if (health === undefined) throw new Failure(`${what}.`, "Run the command again.", ExitCode.notReady);
    if (typeof health === "number") throwIfError(health, null, what, onCluster("describe"));
  }
  const excluded = exclusionsIn(reports);
  if (excluded.length === 0) return null;
  requireOneStore(reports, store);
  const exclusions = excluded.filter((each) => store === undefined || each.store === store);
  const behind = exclusions.find(({ laterRecords }) => laterRecords !== "");
  if (behind !== undefined && !acceptsLoss)
    throw new Failure(
      `The store's owner ran on after broker ${behind.broker} was copied: ${behind.laterRecords}. Nothing was changed.`,
      "`holdfast recover --from-bucket` recovers what the owner uploaded. To give that up and keep this cluster, add --accept-loss.",
    );
  if (exclusions.length === 0) return null;
  const ready = exclusions.find(({ takeoverToken }) => takeoverToken !== "");
  if (ready !== undefined) return { ...ready, laterRecords: behind?.laterRecords ?? "" };
  throw new Failure(
    "The store's owner may still be running, so nothing was changed.",
    "Stop all its brokers, and run the command again after three times remote.log.manager.task.interval.ms.",
    ExitCode.notReady,
  );
}

/** A test copy in which one broker still has the original's config must not take the original's store. */
function requireOneStore(reports: HealthReports, chosen: string | undefined): void {
  const stores = [...reports].flatMap(([broker, health]) =>
    typeof health === "number" || health.store === "" ? [] : { broker, store: health.store },
  );
  const locations = new Set(stores.map(({ store }) => store));
  if (chosen === undefined ? locations.size <= 1 : locations.has(chosen)) return;
  const list = stores.map(({ broker, store }) => `broker ${broker} uses ${store}`).join(", ");
  throw new Failure(
    `${chosen === undefined ? "The brokers have different stores" : `No broker uses ${chosen}`}, so nothing was changed: ${list}.`,
    "Correct their configs, and restart them. Only if these are different paths to the same store, name one with --store.",
  );
}

/** Makes the broker claim the store for its cluster, and waits until it has. An outdated copy holds retention first. */
export async function takeOverStore(admin: Admin, { broker, takeoverToken, laterRecords }: Exclusion): Promise<void> {
  if (laterRecords !== "") await setRetentionHold(admin, true);
  const set = (value: string | null): Promise<void> =>
    alterConfigs(admin, { type: "broker", name: "" }, [{ name: TAKEOVER_CONFIG, value }]);
  await set(takeoverToken);
  try {
    for (const deadline = admin.runtime.wallMs() + LIMIT_MS; admin.runtime.wallMs() < deadline;) {
      await admin.runtime.pause(POLL_MS);
      const health = (await fetchHealth(admin, [broker], [])).get(broker);
      if (typeof health !== "object") continue;
      if (health.storeExclusion === null) return;
      if (health.storeExclusion.takeoverToken !== takeoverToken)
        throw new Failure(
          "The store's owner has written to it again, so nothing was changed.",
          "Stop all its brokers.",
        );
    }
    throw new Failure(
      `Broker ${broker} has not taken over the store within ${LIMIT_MS / 1000} s.`,
      "Its log says why.",
    );
  } finally {
    await set(null);
  }
}
