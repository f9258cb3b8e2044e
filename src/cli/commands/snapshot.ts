import { resolve } from "node:path";
import { Command } from "commander";
import type { SnapshotSummary } from "../../cluster/snapshots/snapshot-file.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { type ClusterChoice, clusterOptions, jsonOption, nonEmpty } from "../options.ts";

type SaveOptions = ClusterChoice & { json?: boolean; dataDir?: string };

const MAX_LISTED_TOPICS = 8;

export function define(): Command {
  const snapshot = new Command("snapshot").description("save a cluster's data in one file, and restore it");
  const save = snapshot
    .command("save")
    .description("save topics, records, groups and the cluster's time to a file for `up --from`")
    .argument("<file>", "the file to write, such as bug.snapshot")
    .option("--data-dir <dir>", "read this directory of a stopped cluster", nonEmpty("--data-dir"))
    .addHelpText(
      "after",
      `
Examples:
  holdfast snapshot save bug.snapshot                        the running cluster
  holdfast snapshot save bug.snapshot --data-dir ./cluster   a stopped one
  holdfast up --from bug.snapshot                            start a copy

The file contains all records, including deleted ones that are still on disk, but no passwords or private keys.`,
    );
  for (const option of [...clusterOptions(), jsonOption()]) save.addOption(option);
  save.action(async (file: string, options: SaveOptions) => {
    if (file === "") throw new Failure("The file name is empty.", "Use a path such as bug.snapshot.", ExitCode.usage);
    const [saved, { note, print, printJson }] = await Promise.all([
      saveTo(resolve(file), options),
      import("../output/output.ts"),
    ]);
    if (options.json) printJson(saved);
    else print(`Saved ${saved.file}. Start a copy with \`holdfast up --from ${file}\`.`);
    note(`The file contains ${describeContents(saved)}. Passwords and private keys are left out.`);
  });
  const restore = snapshot
    .command("restore")
    .description("restore a cluster started with --in-process from a file that `snapshot save` wrote")
    .argument("<file>", "the file to read")
    .addHelpText(
      "after",
      `
Examples:
  holdfast snapshot save seeded.snapshot      after creating test data
  holdfast snapshot restore seeded.snapshot   before each test

All brokers restart on the same ports, and clients may stay connected.`,
    );
  for (const option of [...clusterOptions(), jsonOption()]) restore.addOption(option);
  restore.action(async (file: string, options: ClusterChoice & { json?: boolean }) => {
    const [{ restoreSnapshot }, { chosenCluster }, { print, printJson }] = await Promise.all([
      import("../../cluster/control.ts"),
      import("../which-cluster.ts"),
      import("../output/output.ts"),
    ]);
    const now = await restoreSnapshot((await chosenCluster(options)).controlSocket, resolve(file));
    if (options.json) printJson({ file: resolve(file), now });
    else print(`Restored the cluster from ${file}.`);
  });
  return snapshot;
}

function describeContents({ topics }: SnapshotSummary): string {
  const userTopics = topics.filter((name) => !name.startsWith("__"));
  if (userTopics.length === 0) return "no topics";
  const more = userTopics.length - MAX_LISTED_TOPICS;
  return `all records of ${userTopics.slice(0, MAX_LISTED_TOPICS).join(", ")}${more > 0 ? ` and ${more} more topics` : ""}`;
}

async function saveTo(file: string, options: SaveOptions): Promise<SnapshotSummary> {
  if (options.dataDir === undefined) {
    const [{ saveSnapshot }, { chosenCluster }] = await Promise.all([
      import("../../cluster/control.ts"),
      import("../which-cluster.ts"),
    ]);
    return saveSnapshot((await chosenCluster(options)).controlSocket, file);
  }
  const [{ snapshotFromDirectory }, { writeSnapshotFile }] = await Promise.all([
    import("../../cluster/snapshots/stored-cluster.ts"),
    import("../../cluster/snapshots/snapshot-file.ts"),
  ]);
  return writeSnapshotFile(await snapshotFromDirectory(resolve(options.dataDir)), file);
}
