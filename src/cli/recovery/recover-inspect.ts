import type { SetAsideReport } from "../../admin/reports.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import type { Ports } from "../../core/ports/index.ts";
import { type NodeFiles, readNode } from "../../core/server/recovery/node-contents.ts";
import { type CheckedLog, checkLogs } from "../../core/server/recovery/stored-logs.ts";
import { listCopies } from "../../core/storage/retained/copy-folders.ts";
import { hasSetAsideRecords, summaryOf } from "../../core/storage/retained/retained-copy.ts";
import { ExitCode } from "../../runtime/failure.ts";
import { withCommandPrefix } from "../invocation.ts";
import { indent, printable, setAsideText } from "../output/damage-text.ts";
import { fileDamageText, type MetadataReport, metadataLines, metadataReport } from "../output/node-text.ts";
import { bold, print, printJson, table } from "../output/output.ts";
import type { NodeChoice } from "./recover-options.ts";
import { chooseNodes, readOnlyPorts, withFileFailures } from "./stopped-nodes.ts";

interface NodeReport {
  readonly id: number;
  readonly clusterId: string | null;
  readonly directories: readonly { readonly path: string; readonly problem: string }[];
  readonly metadata: MetadataReport;
  readonly logs: readonly LogReport[];
  readonly setAside: readonly SetAsideReport[];
}

interface LogReport extends TopicPartition, CheckedLog {
  readonly path: string;
  /** Whether the node's metadata contains the log's topic. */
  readonly isInMetadata: boolean;
}

/** Shows what the directories of nodes contain. Reads every batch, and changes nothing. */
export function inspectNodes(options: NodeChoice & { readonly json?: boolean }): Promise<void> {
  return withFileFailures(async () => {
    const ports = readOnlyPorts();
    const nodes = chooseNodes(ports.disk, options).nodes.map((files) => inspect(ports, files));
    const isIntact = nodes.every(
      ({ directories, metadata, logs }) =>
        directories.every(({ problem }) => problem === "") &&
        [metadata, ...logs].every(({ damage }) => damage.length === 0),
    );
    if (options.json) printJson({ intact: isIntact, nodes });
    else print([...nodes.map(nodeText), withCommandPrefix(conclusion(isIntact))].join("\n\n"));
    if (!isIntact) process.exitCode = ExitCode.failure;
  });
}

function inspect(ports: Ports, files: NodeFiles): NodeReport {
  const contents = readNode(ports, files);
  const { topics } = contents.metadata.image;
  const readable = contents.directories.filter(({ isReadable }) => isReadable).map(({ path }) => path);
  const logs = readable
    .flatMap((path) => checkLogs(ports, path))
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
    .map(({ topic, partition, path, topicId, listed: _, ...checked }): LogReport => {
      const isInMetadata = topicId === null ? topics.byName.has(topic) : topics.byId.has(topicId);
      return { topic, partition, path, isInMetadata, ...checked };
    });
  return {
    id: files.id,
    clusterId: contents.clusterId,
    directories: contents.directories.map(({ path, problem }) => ({ path, problem })),
    metadata: metadataReport(contents),
    logs,
    setAside: readable
      .flatMap((path) => listCopies(ports.disk, path))
      .filter(hasSetAsideRecords)
      .map((each) => ({ broker: files.id, ...summaryOf(each) })),
  };
}

function nodeText({ id, clusterId, directories, metadata, logs, setAside }: NodeReport): string {
  const lines = [
    ...directories.map(({ path, problem }) => printable(`Directory: ${path}${problem === "" ? "" : `; ${problem}`}`)),
    ...metadataLines(metadata),
  ];
  // An internal topic has 50 partitions, and most of them are usually empty.
  const shown = logs.filter(({ topic, end, damage }) => !topic.startsWith("__") || end > 0 || damage.length > 0);
  if (shown.length > 0) {
    const rows = shown.map((log) => [nameOf(log), log.start, log.end, log.lastEpoch, log.bytes, stateText(log)]);
    lines.push("", table(["log", "start", "end", "last epoch", "bytes", "state"], rows));
  }
  if (shown.length < logs.length) lines.push(`Not shown: ${logs.length - shown.length} empty logs of internal topics`);
  for (const log of logs) for (const damage of log.damage) lines.push(`${nameOf(log)}: ${fileDamageText(damage)}`);
  if (setAside.length > 0) lines.push("", setAsideText(setAside));
  const title = bold(`Node ${id}${clusterId === null ? "" : ` of cluster ${printable(clusterId)}`}`);
  return `${title}\n${indent(lines.join("\n"))}`;
}

function stateText({ damage, isInMetadata }: LogReport): string {
  return `${damage.length > 0 ? "damaged" : "intact"}${isInMetadata ? "" : ", not in the metadata"}`;
}

function conclusion(isIntact: boolean): string {
  const first = isIntact
    ? "No damage was found in these files."
    : "Start all nodes first: they repair what another node has, and `holdfast recover` then shows what is left.";
  return `${first}\nIf the voters cannot agree on the metadata, or the only voter's is damaged, use \`holdfast recover quorum --from NODE\`.`;
}
