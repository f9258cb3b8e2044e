// Says on standard error which cluster a command uses, and keeps changes away from read-only clusters.

import { NAME_VARIABLE, shareAddress } from "../admin/client/shell-cluster.ts";
import { runningClusters } from "../cluster/runtime-directory.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { belongTo, givenSelection, namedClusters, type Selection, sharesBroker } from "./cluster-selection.ts";
import type { ClusterEntry } from "./clusters-file.ts";
import type { CommandRun } from "./command-run.ts";
import { note } from "./output/output.ts";

/**
 * Names the cluster of a change, once for each command. Names that of another command only if it could be mistaken for
 * a cluster of `up`. Throws a `Failure` for a change to a read-only cluster.
 */
export async function announceCluster(run: CommandRun | undefined, selection: Selection): Promise<void> {
  if (run === undefined || run.isAnnounced) return;
  run.isAnnounced = true;
  const { bootstrapServers, source } = selection;
  const isFromShell = source === NAME_VARIABLE || source === "KAFKA_BROKERS";
  const entry = run.changes === null ? selection.named : await entryOf(selection);
  if (run.changes !== null && entry?.readOnly) throw readOnlyFailure(run, entry);
  if (run.changes !== null || (isFromShell && (await hidesLocalCluster(bootstrapServers)))) {
    const name = selection.named?.name ?? selection.local?.clusterId ?? entry?.name;
    const cluster = name === undefined ? "the cluster" : `cluster ${name}`;
    note(`Using ${cluster} at ${bootstrapServers}${isFromShell ? `, from ${source}` : ""}.`);
  }
  if (selection.ownsVariables || source === "--cluster") return;
  for (const [key, variable] of Object.entries(run.variables)) {
    const option = `--${key.replace(/[A-Z]/g, "-$&").toLowerCase()}`;
    if (["commandConfig", "schemaRegistry", "connect"].includes(key))
      note(`${variable} is not used, because it may belong to another cluster. To use it here, pass ${option}.`);
  }
}

/** Like `announceCluster`, for a registry that is given by its address. */
export async function announceRegistry(
  run: CommandRun | undefined,
  urls: readonly URL[],
  named: ClusterEntry | undefined,
): Promise<void> {
  if (run?.changes !== "registry" || run.isAnnounced) return;
  run.isAnnounced = true;
  const address = ({ origin, pathname }: URL): string => origin + pathname.replace(/\/$/, "");
  const isOwner = ({ registryUrls = [] }: ClusterEntry): boolean =>
    registryUrls.some((own) => urls.map(address).includes(address(own)));
  const entry = named ?? mostPermissive((await namedClusters()).filter(isOwner));
  if (entry?.readOnly) throw readOnlyFailure(run, entry);
  note(`Using the schema registry at ${urls.map(address).join(",")}.`);
}

/** Returns whether the clusters file forbids changes to the selected cluster. */
export async function isReadOnly(selection: Selection): Promise<boolean> {
  return (await entryOf(selection))?.readOnly === true;
}

/** Returns the selected entry of the clusters file, or else an entry with one of the selected addresses. */
async function entryOf({ named, bootstrapServers }: Selection): Promise<ClusterEntry | undefined> {
  if (named !== undefined) return named;
  const entries = await namedClusters();
  const isSame = await Promise.all(
    entries.map(
      (each) =>
        shareAddress(bootstrapServers, each.bootstrapServers) || belongTo(bootstrapServers, each.bootstrapServers),
    ),
  );
  return mostPermissive(entries.filter((_, at) => isSame[at]));
}

/** A file may have a second name for a read-only cluster, with which changes are allowed. */
function mostPermissive(entries: readonly ClusterEntry[]): ClusterEntry | undefined {
  return entries.find(({ readOnly }) => !readOnly) ?? entries[0];
}

function readOnlyFailure(run: CommandRun, { name, properties }: ClusterEntry): Failure {
  const needless = run.name === "consume" ? "Without --group and --share, it only reads. " : "";
  return new Failure(
    `Cluster ${name} is read-only, and \`holdfast ${run.name}\` would change it.`,
    `${needless}To allow changes, remove ${name}.read.only from ${properties.source} (line ${properties.lines.get("read.only")}), or add the cluster under a second name without it.`,
    ExitCode.usage,
  );
}

/** Returns whether `up` runs a cluster other than the selected one. Within `exec`, nobody expects that cluster. */
async function hidesLocalCluster(bootstrapServers: string): Promise<boolean> {
  const running = await runningClusters();
  const selected = running.find((each) => sharesBroker(each, bootstrapServers));
  return selected?.isForCommand !== true && running.some((each) => each !== selected && each.isForCommand !== true);
}

/** Says so if the variables of this shell lead commands away from a cluster that `up` has just started. */
export async function noteShellCluster(clusterId: string, bootstrapServers: string): Promise<void> {
  let elsewhere: string;
  try {
    const selection = await givenSelection({});
    if (selection === undefined || (await belongTo(selection.bootstrapServers, bootstrapServers))) return;
    elsewhere = `they go to ${selection.named?.name ?? selection.bootstrapServers}, because ${selection.source} is set.`;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    elsewhere = error.message;
  }
  note(
    `Commands in this shell do not use this cluster: ${elsewhere}\n` +
      `Add --cluster ${clusterId} to each, or run: eval "$(holdfast env --cluster ${clusterId})"`,
  );
}
