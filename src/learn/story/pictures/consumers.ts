import type { ConsoleEvent } from "../../../console/event.ts";
import { counted } from "../../../core/base/text.ts";
import { numbersIn, partitionsText } from "../program-events.ts";
import { type Box, type Facts, middleOf, type Picture, type Tag, type Tile, tag, type Wire } from "./picture.ts";

const MEMBERS = ["Ann", "Ben"];
const PARTITIONS = [0, 1, 2];
/** Returns a member's colour, which none of three brokers has. */
const colourOf = (index: number): number => index + 4;

/** Draws the partitions, the members of a consumer group, and which member owns which partition. */
export function groupPicture({ events, programs, story }: Facts): Picture {
  const changes = programs.filter(({ detail }) => detail?.partitions !== undefined);
  const latest = MEMBERS.map((name) => changes.findLast(({ detail }) => detail?.name === name));
  const owners = PARTITIONS.map((partition) => {
    const last = changes.findLast(({ detail }) => numbersIn(detail?.partitions).includes(partition));
    const index = MEMBERS.indexOf(String(last?.detail?.name));
    // A killed member keeps its partitions until the group notices.
    const isDead = latest[index]?.detail?.state === "killed";
    return index >= 0 && (latest[index] === last || isDead) ? { index, isDead } : null;
  });
  const tileOf = ({ partition, offset, detail }: ConsoleEvent): Tile => {
    const run = events.find((each) => each.kind === "run" && each.detail?.run === detail?.run);
    const readers = programs.filter((each) => each.partition === partition && each.offset === offset);
    const tags = [...new Set(readers.map((each) => String(each.detail?.name)))].map((name) => tag(name, "good"));
    return { offset, text: String(run?.detail?.value), tags: tags.length > 0 ? tags : [tag("unread")] };
  };
  const stored = events.filter(({ kind, offset }) => kind === "answer" && offset !== undefined);
  return {
    title: `Topic ${story.topic}, with three partitions`,
    top: owners.map((owner, partition) => ({
      name: `Partition ${partition}`,
      note: owner === null ? "no owner" : `${owner.isDead ? "waits for" : "owned by"} ${MEMBERS[owner.index]}`,
      icon: "log",
      colour: owner === null ? undefined : colourOf(owner.index),
      tiles: stored.filter((each) => each.partition === partition).map(tileOf),
      slots: 3,
    })),
    wires: owners.flatMap((owner, partition): Wire[] => {
      if (owner === null) return [];
      const ends = { from: middleOf(partition, PARTITIONS.length), to: middleOf(owner.index, MEMBERS.length) };
      return [{ ...ends, label: "", colour: colourOf(owner.index), isBroken: owner.isDead }];
    }),
    bottom: MEMBERS.map((name, index): Box => {
      const { state = "absent", partitions } = latest[index]?.detail ?? {};
      const box = { name, icon: "person", colour: colourOf(index), tiles: [], slots: 0 } as const;
      if (state === "assigned")
        return { ...box, note: `reads ${partitionsText(numbersIn(partitions))}`, state: "active" };
      if (state === "revoked") return { ...box, note: "rebalancing" };
      if (state === "killed") return { ...box, note: "killed", state: "dead" };
      return { ...box, note: state === "left" ? "left the group" : "not started", state: "idle" };
    }),
    caption: "One consumer group",
  };
}

/** Draws the jobs of a share group with their locks and delivery counts, and the workers. */
export function queuePicture({ programs, play, story }: Facts): Picture {
  const latest = MEMBERS.map((name) => programs.findLast(({ detail }) => detail?.name === name));
  const tiles = play.messages.map(({ offset, value: text }): Tile => {
    const { state, name, delivery = 0 } = programs.findLast((each) => each.offset === offset)?.detail ?? {};
    const count = tag(`delivery count ${delivery}`);
    if (state === "working") return { offset, text, tags: [tag(`locked for ${name}`, "held"), count] };
    if (state === "done") return { offset, text, look: "open", tags: [tag(`done by ${name}`, "good"), count] };
    return { offset, text, tags: [state === "crashed" ? tag(`${name} died`, "bad") : tag("waiting"), count] };
  });
  return {
    title: `Topic ${story.topic}, used as a queue`,
    top: [{ name: "Partition 0", note: "shared by all workers", icon: "log", tiles, slots: 2 }],
    hasWiredTiles: true,
    wires: latest.flatMap((event, index): Wire[] => {
      if (event?.detail?.state !== "working") return [];
      const ends = { from: middleOf(event.offset ?? 0, 2), to: middleOf(index, MEMBERS.length) };
      return [{ ...ends, label: "lock", colour: colourOf(index) }];
    }),
    bottom: MEMBERS.map((name, index): Box => {
      const { cause, detail } = latest[index] ?? {};
      const box = { name, icon: "person", colour: colourOf(index), tiles: [], slots: 0 } as const;
      if (detail?.state === "working") return { ...box, note: `works on the ${cause}`, state: "active" };
      if (detail?.state === "crashed") return { ...box, note: `killed before the ${cause} was done`, state: "dead" };
      return { ...box, note: detail === undefined ? "has no job" : `finished the ${cause}` };
    }),
    caption: "One share group",
  };
}

/** Draws a partition with its group's committed offset, and the program that reads it. */
export function offsetsPicture({ programs, play, story }: Facts): Picture {
  const last = programs.at(-1);
  const position = last?.detail?.position;
  const hasCrashed = last?.detail?.state === "crashed";
  const tagsAt = (offset: number | null): Tag[] => {
    const visits = programs.filter((each) => each.offset === offset);
    const times = visits.length > 1 ? ` ${counted(visits.length, "time")}` : "";
    if (visits.length === 0) return [tag("unread")];
    if (visits[0].detail?.state === "done") return [tag(`cooked${times}`, "good")];
    return [tag(`crashed${times}`, "bad"), ...(Number(position) > Number(offset) ? [tag("skipped")] : [])];
  };
  const tiles = play.messages.map(({ offset, value }): Tile => ({ offset, text: value, tags: tagsAt(offset) }));
  const line = typeof position === "number" ? { after: position, label: `committed offset ${position}` } : undefined;
  const note = last === undefined ? "not started" : `${hasCrashed ? "crashed at" : "finished"} offset ${last.offset}`;
  const state = last === undefined ? "idle" : hasCrashed ? "dead" : "active";
  return {
    title: `Topic ${story.topic}`,
    top: [{ name: "Partition 0", note: "orders", icon: "log", tiles, slots: 3, line }],
    hasWiredTiles: true,
    wires:
      last === undefined
        ? []
        : [{ from: middleOf(last.offset ?? 0, 3), to: 0.5, label: "reads", isBroken: hasCrashed }],
    bottom: [{ name: "Kitchen", note, icon: "person", state, tiles: [], slots: 0 }],
    caption: "A consumer, which starts at its committed offset",
  };
}
