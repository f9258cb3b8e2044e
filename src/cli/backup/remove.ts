import { nextIdIn } from "../../backup/catalogue/catalogue.ts";
import { Repository } from "../../backup/repository.ts";
import { removeBackup } from "../../backup/repository-writer.ts";
import { unrecordedText } from "../../backup/room.ts";
import { confirmPlan } from "../confirm.ts";
import { note, print, printJson } from "../output/output.ts";
import { openStore } from "./open-store.ts";
import { describe, removalText } from "./report.ts";

export interface RemoveOptions {
  readonly id: number;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export async function remove(directory: string, options: RemoveOptions): Promise<void> {
  const { id } = options;
  const repository = await Repository.open(await openStore(directory));
  const ids = await repository.ids();
  // A rotation may have been faster than the user, but it leaves the files for a day.
  const isGone = !ids.includes(id) && id > 0 && id < nextIdIn(await repository.catalogue.read());
  if (isGone) note(`${repository.store.location} has no backup ${id} any more.`);
  const plan = isGone ? "This removes the files that removed backups have left." : await planOf(repository, id);
  if (!options.json) print(plan);
  await confirmPlan(plan, options);
  const removal = await removeBackup(repository, id);
  if (options.json) printJson({ removed: removal.backups, freedBytes: removal.bytes });
  else print(removalText(removal) ?? "No file was removed.");
  if (removal.isUnrecorded) note(unrecordedText(removal));
}

async function planOf(repository: Repository, id: number): Promise<string> {
  const ids = await repository.requireId(id);
  const manifest = await repository.manifest(id);
  const lines = [`This removes ${manifest === null ? `backup ${id}, whose manifest is damaged` : describe(manifest)}.`];
  if (manifest?.isBase) lines.push("The restore points from then until the next full backup go with it.");
  if (ids.length === 1) lines.push("It is the only backup.");
  const newest = await repository.manifest(ids[ids.length - 1]);
  const loss = newest?.losses?.find((each) => each.id === id);
  if (loss !== undefined) lines.push(`Later backups lack ${loss.what}. --keep will then remove the earlier ones.`);
  const deletion = newest?.deletions?.find((each) => each.id === id);
  if (deletion !== undefined) lines.push(`It is the last backup with ${deletion.what}.`);
  return lines.join(" ");
}
