import type { ConsoleEvent } from "../../console/event.ts";

/** The offsets from `from` up to, but not including, `to`. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** A commit of the offset `to`, by a group whose previous commit was `from`. */
interface Commit extends Range {
  readonly tNs: number;
  /** Time at which the group last gained a member or became empty. Earlier fetches were those of another program. */
  readonly sinceNs: number;
}

/** The console's own reads, which show messages without a program of the learner's. */
const CONSOLE_CLIENT = "holdfast-console";
const CONSOLE_GROUP = "breakdown-reader";

/**
 * Finds out from the brokers' events which messages of a partition a program has got. A fetch alone does not show that,
 * because the program may crash before it handles the messages. Nor does a commit alone, because a consumer that starts
 * at the end commits that offset. So a message counts if it was fetched, and then a commit went past it.
 */
export class Reads {
  /** Whether a consumer has joined a group or committed an offset. */
  hasConsumer = false;
  private readonly fetches: (Range & { readonly tNs: number })[] = [];
  private readonly commits: Commit[] = [];
  private readonly committed = new Map<string, number>();
  private readonly groups = new Map<string, { readonly members: number; readonly sinceNs: number }>();

  apply({ kind, offset = -1, peer, tNs, detail = {} }: ConsoleEvent): void {
    const name = String(detail.group);
    const group = this.groups.get(name) ?? { members: 0, sinceNs: Number.NEGATIVE_INFINITY };
    if (kind === "fetched" && peer === undefined && !String(detail.client).startsWith(CONSOLE_CLIENT)) {
      this.fetches.push({ from: offset, to: Number(detail.to ?? offset), tNs });
    } else if (kind === "offset-committed" && name !== CONSOLE_GROUP) {
      this.commits.push({ from: this.committed.get(name) ?? 0, to: offset, tNs, sinceNs: group.sinceNs });
      this.committed.set(name, offset);
      this.hasConsumer = true;
    } else if (kind === "group") {
      const members = Number(detail.members);
      this.groups.set(name, { members, sinceNs: members === 0 || members > group.members ? tNs : group.sinceNs });
      this.hasConsumer ||= members > group.members;
    }
  }

  /** Whether a consumer has fetched any message. */
  get hasFetched(): boolean {
    return this.fetches.length > 0;
  }

  /** Returns how many of the messages in `log` were read, and whether the first one is among them. */
  count(log: Range): { readonly read: number; readonly hasFirst: boolean } {
    const ranges = this.commits.map((commit) => this.rangeOf(commit)).filter(({ from, to }) => from < to);
    let read = 0;
    let at = log.from;
    for (const { from, to } of ranges.toSorted((a, b) => a.from - b.from)) {
      read += Math.max(0, Math.min(to, log.to) - Math.max(at, from));
      at = Math.max(at, to);
    }
    return { read, hasFirst: ranges.some(({ from, to }) => from <= log.from && to > log.from) };
  }

  /** Returns the messages that were fetched one after another up to the committed offset. */
  private rangeOf({ from: previous, to, tNs, sinceNs }: Commit): Range {
    let from = to;
    for (const fetch of this.fetches.toReversed())
      if (fetch.tNs >= sinceNs && fetch.tNs <= tNs && fetch.from < from && fetch.to >= from) from = fetch.from;
    return { from: Math.max(from, previous), to };
  }
}
