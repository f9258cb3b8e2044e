import { ExitCode, Failure } from "../../admin/failure.js";
import type { RecoveredPartition } from "../../cluster/backup/bucket/plan.js";
import type { Recovery } from "../../cluster/backup/bucket/recovery.js";
import type { MissingRange } from "../../cluster/backup/bucket/remote-log.js";
import { prepareRecovery } from "../../cluster/backup/bucket/takeover.js";
import { brokerIdsOf } from "../../cluster/backup/restored-records.js";
import { nameOf } from "../../core/base/topic-partition.js";
import { storeOf } from "../../runtime/tiers/store.js";
import { setTimeout, wallMs } from "../../runtime/time/real-time.js";
import { chooseTarget } from "../backup/target.js";
import { canConfirm, confirmPlan } from "../confirm.js";
import { withCommandPrefix } from "../invocation.js";
import { printable } from "../output/damage-text.js";
import { counted, note, print, printJson, table } from "../output/output.js";
import type { BucketOptions } from "./recover-options.js";
import { loadStoreConfig } from "./store-config.js";

const PROGRESS_INTERVAL_MS = 5000;
const REASONS: Readonly<Record<MissingRange["reason"], string>> = {
  "not-tiered": "the topic is not tiered",
  "not-uploaded": "not uploaded",
  damaged: "damaged in the store",
  unreadable: "damaged in the store; reads will fail there",
};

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
  try {
    if (target === null) return;
    await confirmPlan(text, options);
    written = { recoveredClusterId: recovery.plan.recoveredClusterId, ...(await target.write(recovery)) };
  } finally {
    if (options.json) printJson({ ...summary, ...written });
  }
  if (!options.json) {
    const secure = summary.users + summary.acls > 0 ? " --secure" : "";
    const next =
      dataDir === undefined
        ? "Run this command for each of its other nodes, and start them all."
        : `Start it with \`holdfast up --data-dir ${dataDir}${secure}\` and the configs of tiered storage.`;
    const where = written.directories.join(", ");
    print(withCommandPrefix(`\nRecovered cluster ${written.recoveredClusterId} into ${where}.\n${next}`));
  }
  if (summary.partitions.some(({ missing }) => missing.some(({ reason }) => reason === "unreadable"))) {
    const advice = "Restore their objects, or give up the records with `holdfast topic delete-records`.";
    throw new Failure("The cluster is recovered, but some of its segments cannot be read.", advice);
  }
}

function single(values: readonly string[], option: string): string | undefined {
  if (values.length > 1) throw new Failure(`--from-bucket takes only one ${option}.`, "", ExitCode.usage);
  return values.at(0);
}

interface Summary extends Pick<Recovery["plan"], "clusterId" | "savedAt" | "partitions" | "problems"> {
  readonly store: string;
  readonly brokers: readonly number[];
  readonly topics: number;
  readonly users: number;
  readonly acls: number;
}

function summaryOf({ plan, image }: Recovery, store: string): Summary {
  const { clusterId, savedAt, partitions, problems } = plan;
  const topics = new Set(partitions.map(({ topic }) => topic)).size;
  const users = new Set([...image.scram.values()].map(({ name }) => name)).size;
  const brokers = brokerIdsOf(image);
  return { store, clusterId, savedAt, brokers, topics, users, acls: image.acls.size, partitions, problems };
}

function planText({ store, clusterId, savedAt, brokers, topics, users, acls, partitions, problems }: Summary): string {
  const time = new Date(savedAt).toISOString().replace(/\.\d+/, "");
  const rows = partitions.flatMap(rowsOf);
  const aborted = partitions.filter(({ abortedTransactions }) => abortedTransactions > 0).map(nameOf);
  const counts = [counted(topics, "topic"), counted(users, "user"), counted(acls, "ACL")].join(", ");
  const paragraphs = [
    `Cluster ${printable(clusterId)} last wrote to ${store} at ${time}. Everything after that is lost.\n` +
      `The store has ${counts}, and the brokers ${brokers.join(", ")}.`,
    rows.length === 0 ? "" : table(["PARTITION", "RECOVERED", "MISSING", "WHY"], rows),
    aborted.length === 0 ? "" : `Transactions whose end was not uploaded are aborted in ${aborted.join(", ")}.`,
    problems.map(printable).join("\n"),
    "The recovered cluster gets a new id and takes over the store. Brokers of the lost cluster can no longer use it.",
  ];
  return paragraphs.filter((paragraph) => paragraph !== "").join("\n\n");
}

function rowsOf(partition: RecoveredPartition): string[][] {
  const { start, end, missing } = partition;
  const known = [nameOf(partition), rangeText(start, end)];
  if (missing.length === 0) return start < end ? [[...known, "", ""]] : [];
  return missing.map(({ from, to, reason }, at) => [
    ...(at === 0 ? known : ["", ""]),
    rangeText(from, to),
    REASONS[reason],
  ]);
}

function rangeText(from: number, to: number): string {
  if (from === to) return "nothing";
  return from + 1 === to ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
}
