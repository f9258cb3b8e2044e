import { openPersistentDirectory, release } from "../../cluster/data-directory.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { DiskError, type DiskLock, type Ports } from "../../core/ports/index.ts";
import { isAhead as isLater, type LogPosition } from "../../core/raft/voters/voter-verdict.ts";
import { formatNode } from "../../core/server/format.ts";
import { type NodeContents, readNode } from "../../core/server/recovery/node-contents.ts";
import { followSurvivor, rebuildFrom, rebuiltVoters } from "../../core/server/recovery/quorum-rebuild.ts";
import { listStoredLogs } from "../../core/server/recovery/stored-logs.ts";
import { readVersionStamp, STORAGE_FORMAT } from "../../core/storage/directories/meta-properties.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { RELEASE } from "../../runtime/release.ts";
import { confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { indent, printable } from "../output/damage-text.ts";
import { type MetadataReport, metadataLines, metadataReport, namesText } from "../output/node-text.ts";
import { bold, note, print, printJson } from "../output/output.ts";
import { HOLD_SET } from "../retention/notices.ts";
import { consultStore, type StorePlan, storeLines } from "./quorum-store.ts";
import type { QuorumOptions } from "./recover-options.ts";
import { type ChosenNodes, chooseNodes, filePorts, readOnlyPorts, withFileFailures } from "./stopped-nodes.ts";

/** The effect of the rebuild on one node. */
interface NodePlan {
  readonly id: number;
  readonly isSurvivor: boolean;
  readonly metadata: MetadataReport;
  /** Topics in this node's metadata that the survivor's lacks; null if the survivor is elsewhere. */
  readonly lostTopics: readonly string[] | null;
  /** Logs that the survivor's metadata has no topic for; null if the survivor is elsewhere. */
  readonly strayLogs: readonly string[] | null;
  /** Whether this node has a later version of the survivor's metadata. */
  readonly isAhead: boolean;
  /** Folder to which the node's metadata log was moved; null if it was not moved. */
  setAside: string | null;
}

/** Rebuilds the quorum from the metadata of one node, once the user agrees. */
export function recoverQuorum(options: QuorumOptions): Promise<void> {
  return withFileFailures(async () => {
    const ports = options.dryRun ? readOnlyPorts() : filePorts();
    const chosen = chooseNodes(ports.disk, options);
    if (options.dryRun) await rebuild(ports, chosen, options);
    else await whileLocked(ports, chosen, () => rebuild(ports, chosen, options));
  });
}

async function rebuild(ports: Ports, chosen: ChosenNodes, options: QuorumOptions): Promise<void> {
  const found = chosen.nodes.map((files) => readNode(ports, files));
  const own = found.find(({ files }) => files.id === options.from);
  const { survivor, store } = own ? await consultStore(own, chosen, options.set) : { survivor: null, store: null };
  const nodes = found.map((node) => (node === own && survivor !== null ? survivor : node));
  if (survivor === null && chosen.upDirectories.length > 0) {
    const ids = nodes.map(({ files }) => files.id).join(", ");
    throw new Failure(`--from ${options.from}: unknown node. The nodes are ${ids}.`, "", ExitCode.usage);
  }
  const isDynamic = survivor !== null && rebuiltVoters(survivor) !== null;
  const clusterId = survivor?.clusterId ?? nodes.find((node) => node.clusterId !== null)?.clusterId ?? null;
  for (const node of nodes) checkDirectories(ports, node, clusterId);
  const plans = nodes.map((node) => planFor(ports, node, survivor));
  const text = plans.map((plan) => planText(plan, options.from, isDynamic, store)).join("\n\n");
  if (!options.json) print(withCommandPrefix(`${text}\n`));
  let isDone = false;
  try {
    if (options.dryRun) return;
    await confirmPlan(text, options);
    for (const [index, node] of nodes.entries()) {
      if (node === survivor) plans[index].setAside = rebuildFrom(ports, node);
      else {
        if (hasNewDisk(node)) format(ports, node, clusterId ?? "");
        plans[index].setAside = followSurvivor(ports, node.files);
      }
    }
    isDone = true;
  } finally {
    if (options.json) printJson({ from: options.from, changed: isDone, nodes: plans, ...(store && { store }) });
  }
  if (options.json) return note(HOLD_SET);
  for (const { id, setAside } of plans)
    if (setAside !== null) print(`The old metadata log of node ${id} is in ${printable(setAside)}.`);
  const others =
    chosen.upDirectories.length > 0
      ? "Start the cluster"
      : `Run this command with --from ${options.from} for every other node too. Start all nodes`;
  print(withCommandPrefix(`Done. ${others}, then check the partitions with \`holdfast recover\`.`));
  note(HOLD_SET);
}

/** Throws a `Failure` if a node's directories belong to another cluster, node or release, or cannot be formatted. */
function checkDirectories({ disk }: Ports, node: NodeContents, clusterId: string | null): void {
  const { files, directories } = node;
  for (const { path, clusterId: found, nodeId, problem, isReadable } of directories) {
    const stamp = isReadable ? readVersionStamp(disk, path) : null;
    if (stamp !== null && stamp.format > STORAGE_FORMAT)
      throw new Failure(
        `The directory ${path} was written by release ${printable(stamp.release)}.`,
        "Use that release or a later one.",
      );
    if (path === files.metadataDirectory && hasNewDisk(node) && clusterId === null)
      throw new Failure(
        `The directory ${path} of node ${files.id} belongs to no cluster: ${problem}.`,
        "Format it with the cluster's id first (`holdfast format`), then run this command again.",
      );
    if (found !== null && found !== clusterId)
      throw new Failure(
        `The directory ${path} belongs to cluster ${printable(found)}, not to ${printable(clusterId ?? "")}.`,
        `Move it away if node ${files.id} is to join that cluster, then run this command again.`,
      );
    if (nodeId !== null && nodeId !== files.id)
      throw new Failure(`The directory ${path} belongs to node ${nodeId}, not to node ${files.id}.`);
  }
}

function hasNewDisk({ files, directories }: NodeContents): boolean {
  return directories.some(({ path, isNew }) => isNew && path === files.metadataDirectory);
}

function format(ports: Ports, node: NodeContents, clusterId: string): void {
  const { id: nodeId, metadataDirectory } = node.files;
  const directories = node.directories.filter(({ isNew }) => isNew).map(({ path }) => path);
  const timestamp = ports.clock.wallMs();
  formatNode(
    { clusterId, nodeId, directories, metadataDirectory, release: RELEASE, timestamp, ignoreFormatted: true },
    ports,
  );
}

function planFor(ports: Ports, node: NodeContents, survivor: NodeContents | null): NodePlan {
  const plan = { id: node.files.id, isSurvivor: node === survivor, metadata: metadataReport(node), setAside: null };
  if (survivor === null) return { ...plan, lostTopics: null, strayLogs: null, isAhead: false };
  const kept = survivor.metadata.image.topics.byId;
  const lost = [...node.metadata.image.topics.byId.values()].filter(({ id }) => !kept.has(id));
  const hasSameHistory = lost.length < node.metadata.image.topics.byId.size;
  const stray = node.directories
    .flatMap(({ path, isReadable }) => (isReadable ? listStoredLogs(ports.disk, path) : []))
    .filter(({ topicId }) => topicId !== null && !kept.has(topicId));
  return {
    ...plan,
    lostTopics: lost.map(({ name }) => name).sort(),
    strayLogs: stray.map(nameOf),
    isAhead: hasSameHistory && isLater(node.metadata.lastChange, positionOf(survivor)),
  };
}

function positionOf({ metadata }: NodeContents): LogPosition {
  return { epoch: metadata.lastEpoch, offset: metadata.endOffset };
}

function planText(
  { id, isSurvivor, metadata, lostTopics, strayLogs, isAhead }: NodePlan,
  from: number,
  isDynamic: boolean,
  store: StorePlan | null,
): string {
  const lines = metadataLines(metadata);
  if (isSurvivor) {
    if (metadata.damage.some(({ from, to }) => from < 0 || from !== to))
      lines.push(
        "Lost: the changes in the damaged batches. Check configs, users and ACLs afterwards; a deleted one may be back.",
      );
    if (store !== null) lines.push(...storeLines(store));
    if (isDynamic)
      lines.push("It becomes the only voter. Other controllers join if controller.quorum.auto.join.enable is true.");
  } else if (lostTopics === null) lines.push(`Lost: all metadata that node ${from} does not have.`);
  else if (lostTopics.length > 0)
    lines.push(`Lost: the topics that node ${from} does not have: ${namesText(lostTopics)}`);
  if (isAhead)
    lines.push(`Lost: the changes that node ${from} has not received. With --from ${id}, they would be kept.`);
  if (strayLogs !== null && strayLogs.length > 0)
    lines.push(`Set aside at the next start, for \`holdfast recover export\`: the logs ${namesText(strayLogs)}`);
  const title = isSurvivor
    ? `Node ${id} survives: its metadata becomes the cluster's`
    : `Node ${id} ${metadata.end === 0 ? "copies" : "sets its metadata aside, and copies"} node ${from}'s${metadata.end === 0 ? " metadata" : ""}`;
  return `${bold(title)}\n${indent(lines.join("\n"))}`;
}

/** Runs `work` while no node can start on the directories. Throws a `Failure` if one is running. */
async function whileLocked({ disk }: Ports, chosen: ChosenNodes, work: () => Promise<void>): Promise<void> {
  const locks: DiskLock[] = [];
  const opened: string[] = [];
  try {
    for (const { id, directories } of chosen.nodes) {
      for (const path of directories.filter((each) => disk.exists(each))) {
        try {
          locks.push(disk.lock(path));
        } catch (error) {
          if (!(error instanceof DiskError) || error.code !== "ELOCKED") throw error;
          throw new Failure(`Node ${id} is running: ${error.message}.`, "Stop all nodes first. Nothing was changed.");
        }
      }
    }
    for (const path of chosen.upDirectories) {
      const { directory, saved } = await openPersistentDirectory(path);
      opened.push(directory);
      if (saved?.engine === "kafka")
        throw new Failure(
          `The directory ${path} belongs to an Apache Kafka cluster.`,
          "Only Holdfast's quorum can be rebuilt.",
        );
    }
    await work();
  } finally {
    for (const lock of locks) lock.release();
    for (const directory of opened) await release(directory);
  }
}
