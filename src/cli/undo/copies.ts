import { commandsFor, eraseRetained, findErasable, listRetained } from "../../admin/retained-copies.ts";
import type { ListedCopy } from "../../admin/undo-reports.ts";
import { formatOffsets } from "../../console/units.ts";
import { formatBytes } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { ExitCode } from "../../runtime/failure.ts";
import { confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { indent, printable } from "../output/damage-text.ts";
import { counted, note, print, printJson, table } from "../output/output.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { noteMissing, type PurgeOptions, timeText } from "./actions.ts";

export interface EraseOptions extends PurgeOptions {
  readonly broker: number;
}

export async function list(topic: string | undefined, options: CommonOptions): Promise<void> {
  const found = await withAdmin(options, listRetained);
  const copies = found.copies.filter((copy) => topic === undefined || copy.topic === topic);
  if (found.missingBrokers.length > 0) process.exitCode = ExitCode.failure;
  if (options.json) return printJson({ ...found, copies });
  for (const group of Map.groupBy(copies, ({ kind, reason }) => `${kind} ${reason}`).values())
    print(`${groupText(group)}\n${indent(commandsText(group[0]))}\n`);
  const totals = [...Map.groupBy(copies, ({ broker }) => broker)]
    .sort(([a], [b]) => a - b)
    .map(([broker, own]) => `${formatBytes(own.reduce((sum, { bytes }) => sum + bytes, 0))} on broker ${broker}`);
  if (copies.length > 0) print(`In ${counted(copies.length, "folder")}: ${totals.join(", ")}`);
  else print(`No broker reports a retained copy${topic === undefined ? "" : ` of ${topic}`}.`);
  noteMissing(found, "may have more");
  for (const id of found.olderBrokers)
    note(`Broker ${id} is Apache Kafka or an earlier release. It may have more, and does not report when they expire.`);
}

export async function erase(folder: string, options: EraseOptions): Promise<void> {
  const copy = await withAdmin(options, (admin) => findErasable(admin, options.broker, folder));
  const plan = `This erases for good:\n${groupText([copy])}`;
  if (!options.json) print(plan);
  await confirmPlan(plan, options);
  await withAdmin(options, (admin) => eraseRetained(admin, copy));
  if (options.json) printJson({ erased: copy });
  else print("Erased.");
}

/** Formats copies that have the same kind and reason. */
function groupText(copies: readonly ListedCopy[]): string {
  const [{ kind, reason, mayBeLast }] = copies;
  const rows = copies.map((copy) => [
    copy.broker,
    printable(nameOf(copy)),
    formatOffsets(copy.fromOffset, copy.toOffset) ?? (copy.fromOffset < 0 ? "unknown" : "none"),
    formatBytes(copy.bytes),
    copy.untilMs === null ? "no date" : timeText(copy.untilMs),
    printable(copy.path),
  ]);
  const title = `${kind}: ${printable(reason)} (${mayBeLast ? "may be the last copy" : "gives way if the disk fills"})`;
  return `${title}\n${indent(table(["BROKER", "PARTITION", "RANGE", "SIZE", "KEPT UNTIL", "FOLDER"], rows))}`;
}

function commandsText(copy: ListedCopy): string {
  const commands = commandsFor({ ...copy, topic: "TOPIC", path: "FOLDER" }, "BROKER");
  const line = (words: readonly string[]): string => withCommandPrefix(`\`holdfast ${words.join(" ")}\``);
  return [
    `Export:  ${commands.export === null ? "the folder has no segment" : `${line(commands.export)} on the broker's machine`}`,
    `Restore: ${commands.restore === null ? "export the records, and produce them again" : line(commands.restore)}`,
    `Erase:   ${commands.erase === null ? "not while retention is held" : line(commands.erase)}`,
  ].join("\n");
}
