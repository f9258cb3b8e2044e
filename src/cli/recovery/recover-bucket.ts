import { prepareRecovery } from "../../backup/bucket/takeover.ts";
import type { NewCluster } from "../../backup/new-cluster.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { storeOf } from "../../runtime/tiers/store.ts";
import { setTimeout, wallMs } from "../../runtime/time/real-time.ts";
import { otherNodesAdvice, otherNodesOptions, upCommand } from "../backup/next-steps.ts";
import { chooseTarget } from "../backup/target.ts";
import { canConfirm, confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { note, print, printJson } from "../output/output.ts";
import { HOLD_SET } from "../retention/notices.ts";
import { planText, summaryOf } from "./bucket-report.ts";
import type { BucketOptions } from "./recover-options.ts";
import { loadStoreConfig } from "./store-config.ts";

const PROGRESS_INTERVAL_MS = 5000;

/** Writes a new cluster from the remote store of a lost one, once the user agrees. */
export async function recoverFromBucket(options: BucketOptions): Promise<void> {
  const [config, dataDir] = [single(options.config, "--config"), single(options.dataDir, "--data-dir")];
  const store = storeOf(loadStoreConfig({ config, set: options.set }));
  const target = options.dryRun ? null : await chooseTarget({ ...options, config, dataDir }, "recovery");
  await target?.check();
  let reportedMs = wallMs();
  const recovery = await prepareRecovery(store, {
    nodeId: target?.node?.nodeId ?? null,
    isDryRun: target === null || !canConfirm(options),
    pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    onWatch: (ms) => note(`The store was written recently. Watching it for ${Math.round(ms / 1000)} s.`),
    onProgress(done, total) {
      if (wallMs() < reportedMs + PROGRESS_INTERVAL_MS) return;
      reportedMs = wallMs();
      note(`Checked ${done} of ${total} partitions so far.`);
    },
  });
  const summary = summaryOf(recovery, store.location);
  const text = planText(summary);
  if (!options.json) print(text);
  let written = {
    recoveredClusterId: null as string | null,
    nodes: [] as readonly number[],
    directories: [] as readonly string[],
  };
  let cluster: NewCluster | null = null;
  try {
    if (target !== null) {
      await confirmPlan(text, options);
      const { cluster: judged, ...restored } = await target.write(recovery);
      [written, cluster] = [{ recoveredClusterId: recovery.plan.recoveredClusterId, ...restored }, judged];
    }
  } finally {
    if (options.json) printJson({ ...summary, ...written, protectionLosses: cluster?.protection.losses });
  }
  if (target !== null && !options.json) {
    const next =
      dataDir === undefined
        ? `Run this command for each of its other nodes${otherNodesOptions(options)}, and start them all.${otherNodesAdvice(options, cluster)}`
        : `Start it with \`${upCommand(dataDir, recovery.image)}\` and the configs of tiered storage.`;
    const where = written.directories.join(", ");
    print(withCommandPrefix(`\nRecovered cluster ${written.recoveredClusterId} into ${where}.\n${next}`));
  }
  if (target !== null) note(HOLD_SET);
  if (summary.partitions.some(({ missing }) => missing.some(({ reason }) => reason === "unreadable"))) {
    throw new Failure(
      `The cluster ${target === null ? "can be" : "is"} recovered, but some of its segments cannot be read.`,
      "Restore their objects, or give up the records with `holdfast topic delete-records`.",
    );
  }
}

function single(values: readonly string[], option: string): string | undefined {
  if (values.length > 1) throw new Failure(`--from-bucket takes only one ${option}.`, "", ExitCode.usage);
  return values.at(0);
}
