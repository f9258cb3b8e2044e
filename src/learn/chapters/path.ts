import { findChapter, isPlayable } from "./chapters.ts";

/** Scene id of the first page's own story. All other scene ids are chapter ids. */
export const FIRST_SCENE = "idea";

/** A chapter's entry on the path. */
export interface Stop {
  readonly id: string;
  readonly title: string;
  /** Kafka term that the chapter explains. */
  readonly term: string;
  readonly minutes: number;
  readonly needsStore?: true;
}

/** The minute before the first chapter. It may be skipped, so it does not count as a chapter. */
export const OPENING: Stop = { id: "why", title: "Why Kafka?", term: "optional", minutes: 1 };

export const FIRST_STOP: Stop = { id: FIRST_SCENE, title: "Kill the leader", term: "replication", minutes: 2 };

export interface Part {
  readonly title: string;
  readonly stops: readonly Stop[];
}

/** Returns the stops for chapter ids and their terms. Each move and each question counts as half a minute. */
function stopsOf(terms: Readonly<Record<string, string>>): Stop[] {
  return Object.entries(terms).map(([id, term]) => {
    const chapter = findChapter(id);
    if (chapter === null) throw new Error(`The path lists an unknown chapter: ${id}.`);
    const { steps } = chapter;
    return { ...chapter, term, minutes: Math.ceil((steps.length + steps.filter(({ ask }) => ask).length) / 2) };
  });
}

/** The course, in the order in which it is meant to be played. */
export const PATH: readonly Part[] = [
  {
    title: "A message survives",
    stops: [
      FIRST_STOP,
      { id: "cluster", title: "A whole cluster, alive", term: "partitions and keys", minutes: 6 },
      ...stopsOf({ learn: "leaders and followers" }),
    ],
  },
  {
    title: "What an acknowledgement means",
    stops: stopsOf({
      early: "acks=1",
      refused: "min.insync.replicas",
      slow: "in-sync replicas",
      twice: "idempotent producer",
    }),
  },
  {
    title: "Which broker may lead",
    stops: stopsOf({ sleep: "leader epoch", late: "unclean leader election", quorum: "controller quorum" }),
  },
  {
    title: "When data is lost",
    stops: stopsOf({
      alone: "replication factor",
      all: "durability",
      empty: "damaged replica",
      wiped: "total disk loss",
      bucket: "tiered storage",
      mistake: "deleted topic",
    }),
  },
  {
    title: "What consumers get",
    stops: stopsOf({
      poison: "committed offset",
      group: "consumer group",
      queue: "share group",
      half: "transaction",
      last: "log compaction",
    }),
  },
  {
    title: "Repair a cluster",
    stops: stopsOf({
      sixty: "a single replica",
      blocked: "rejected writes",
      lying: "a hidden loss",
      destroy: "replacing disks",
    }),
  },
];

export const STOPS: readonly Stop[] = PATH.flatMap(({ stops }) => stops);

/** Returns the chapters that can be played, on brokers that are simulated or not. */
export function playableStops(isSimulated: boolean): Stop[] {
  return STOPS.filter((stop) => isPlayable(stop, isSimulated));
}

/** Returns the next chapter that can be played; undefined after the last one, or if `id` is not on the path. */
export function nextOnPath(id: string, isSimulated: boolean): Stop | undefined {
  const at = STOPS.findIndex((stop) => stop.id === id);
  return at < 0 ? undefined : STOPS.slice(at + 1).find((stop) => isPlayable(stop, isSimulated));
}
