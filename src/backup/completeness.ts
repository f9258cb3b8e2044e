// What a backup or restore point lacks. `restore` and `promote` accept the same ones without --allow-incomplete.

import { flawOf, type Manifest } from "../admin/backup/manifest.ts";
import { countOffsets, offsetsText } from "../core/base/offset-ranges.ts";
import { counted } from "../core/base/text.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { Failure } from "../runtime/failure.ts";
import { momentText } from "./rounds/round.ts";
import type { Timeline } from "./rounds/timeline.ts";

const MAX_NAMED_PARTITIONS = 10;

export type Gaps = Pick<Manifest, "lacksUsers" | "missing">;

/** What the user wants of a backup. */
export interface Needs {
  /** Default: all. */
  readonly topics?: readonly string[] | undefined;
  /** Whether the new cluster gets users from --add-scram. */
  readonly addsUsers: boolean;
}

/** Throws a `Failure` if the new cluster would lack something. `round` is 0 for a backup, as in `Backup`. */
export function requireComplete({ spans }: Timeline, manifest: Manifest, round: number, needs: Needs): void {
  const isFlawed = flawOf(manifest) !== null;
  const gaps = gapsOf(manifest, needs);
  if (isFlawed && round > 0) {
    const complete = spans.findLast(({ isComplete }) => isComplete);
    const other = complete === undefined ? "" : `, or the last complete one with --at ${momentText(complete.to)}`;
    const text = `${incompleteText(manifest, round)} It may lack records and split transactions.`;
    throw new Failure([text, ...gaps].join("\n"), `Choose it with --allow-incomplete${other}.`);
  }
  if (!isFlawed && gaps.length === 0) return;
  const users = manifest.lacksUsers && !needs.addsUsers;
  throw new Failure(
    [...(isFlawed ? [incompleteText(manifest)] : []), ...gaps].join("\n"),
    `Add --allow-incomplete, or choose another one from \`holdfast backup list\`.${users ? " To replace the users instead, give all nodes the same --add-scram for an administrator." : ""}`,
  );
}

export function isComplete(manifest: Manifest, needs: Needs): boolean {
  return flawOf(manifest) === null && gapsOf(manifest, needs).length === 0;
}

/** Returns a sentence for each thing that the cluster had, and that the new one would lack. */
export function gapsOf(manifest: Manifest, { topics = [], addsUsers }: Needs): string[] {
  const missing = (manifest.missing ?? []).filter((each) => topics.length === 0 || topics.includes(each.topic));
  return [...gapTexts({ missing, lacksUsers: manifest.lacksUsers && !addsUsers }), ...lossTexts(manifest)];
}

export function incompleteText(manifest: Manifest, round = 0): string {
  const subject = round > 0 ? `The restore point ${momentText(manifest.takenAt)}` : `Backup ${manifest.id}`;
  return `${subject} is incomplete, because ${flawOf(manifest)}.`;
}

export function gapTexts({ lacksUsers, missing = [] }: Gaps): string[] {
  const users = lacksUsers
    ? [
        "The backup lacks the SCRAM users. A cluster that allows everyone by default gives them only to its super.users.",
      ]
    : [];
  if (missing.length === 0) return users;
  const named = missing.slice(0, MAX_NAMED_PARTITIONS).map((each) => `${nameOf(each)} (${offsetsText([each])})`);
  const more = missing.length > named.length ? ` and ${counted(missing.length - named.length, "more partition")}` : "";
  const total = counted(countOffsets(missing), "offset");
  return [...users, `The backup lacks ${total} from the remote store: ${named.join(", ")}${more}.`];
}

export function lossTexts({ losses = [] }: Manifest): string[] {
  return losses.map(({ what, id }) => `This backup lacks ${what}, which backup ${id} had.`);
}
