import type { Backup } from "../../backup/backup.ts";
import { Damage, Repository } from "../../backup/repository.ts";
import { type Choice, openChosen } from "../../backup/rounds/choice.ts";
import { Timeline } from "../../backup/rounds/timeline.ts";
import { Failure } from "../../runtime/failure.ts";
import { note } from "../output/output.ts";
import { openStore } from "./open-store.ts";
import { progress } from "./progress.ts";

export interface ReadOptions extends Choice {
  readonly json?: boolean;
}

/** Opens the chosen backup or moment for `read`, and explains what is missing or damaged. */
export async function withChosen<R>(
  timeline: Timeline,
  choice: Choice,
  verb: string,
  read: (backup: Backup) => Promise<R>,
): Promise<R> {
  let id: number | null = null;
  try {
    const backup = await openChosen(timeline, choice);
    backup.onProgress = progress(verb);
    id = backup.manifest.id;
    return await read(backup);
  } catch (error) {
    if (error instanceof Damage && id !== null && !(await timeline.rounds.repository.ids()).includes(id))
      throw new Failure(`Backup ${id} was removed while it was read.`, "Choose a newer one.");
    throw await timeline.explain(error);
  }
}

export async function timelineOf(directory: string): Promise<Timeline> {
  const timeline = await Timeline.read(await Repository.open(await openStore(directory)));
  for (const fault of timeline.catalogue.faults)
    note(`${fault} The next \`holdfast backup create\` or \`run\` stores it again.`);
  return timeline;
}
