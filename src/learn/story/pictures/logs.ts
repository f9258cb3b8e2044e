import { counted } from "../../../core/base/text.ts";
import { buildConsumerView, buildLogView } from "../log-cells.ts";
import { numbersIn } from "../program-events.ts";
import { type Box, type Facts, middleOf, type Picture, type Tile, tag } from "./picture.ts";

/** Looks of a transactional log's offsets, by state. */
const TRANSACTION_LOOKS: Readonly<Record<string, Partial<Tile>>> = {
  plain: { tags: [tag("no transaction")] },
  open: { look: "open", tags: [tag("still open", "held")] },
  committed: { tags: [tag("committed", "good")] },
  aborted: { look: "void", tags: [tag("aborted", "bad")] },
  commit: { text: "commit", look: "absent", tags: [tag("marker")] },
  abort: { text: "abort", look: "absent", tags: [tag("marker")] },
};
const ISOLATION_LEVELS = [
  ["read_committed", "stops at the last stable offset"],
  ["read_uncommitted", "gets every message"],
] as const;

/** Draws a log's transactions and last stable offset, and what a consumer of each isolation level gets. */
export function transactionsPicture({ programs, play, story }: Facts): Picture {
  const { offset: stable, detail } = programs.findLast((each) => each.detail?.state === "inspected") ?? {};
  const tileAt = (offset: number): Tile => ({
    offset,
    text: play.messages.find((each) => each.offset === offset)?.value ?? "",
  });
  const states = detail === undefined ? [] : String(detail.states).split(",");
  const tiles = states.map((state, offset) => ({ ...tileAt(offset), ...TRANSACTION_LOOKS[state] }));
  const line = stable === undefined ? undefined : { after: stable, label: `last stable offset ${stable}` };
  return {
    title: `Topic ${story.topic}`,
    top: [{ name: "Partition 0", note: "payments", icon: "log", tiles, slots: 6, line }],
    wires: [0, 1].map((index) => ({ from: middleOf(index, 2), to: middleOf(index, 2), label: "reads" })),
    bottom: ISOLATION_LEVELS.map(([name, note]) => ({
      name,
      note,
      icon: "person",
      tiles: numbersIn(detail?.[name]).map(tileAt),
      slots: 4,
    })),
    caption: "Two consumers, and what each one gets",
  };
}

/** Draws the leader's log with the key of each message and the gaps that compaction has left. */
export function compactionPicture({ play, story }: Facts): Picture {
  const leader = story.lanes.get(story.leader);
  const tiles = play.messages.map((message): Tile => {
    const { offset, value: text, key } = message;
    const keyTag = tag(`key “${key}”`);
    if (leader !== undefined && play.isCompacted(leader, message))
      return { offset, text, look: "void", tags: [keyTag, tag("removed", "bad")] };
    const isLast = play.messages.findLast((each) => each.key === key) === message;
    return { offset, text, tags: [keyTag, isLast ? tag("last value", "good") : tag("outdated")] };
  });
  const { message } = buildConsumerView(play, null);
  const asked = play.lastRead?.offset ?? null;
  const note = asked === null ? "nothing read yet" : `${message === null ? "found no" : "read"} offset ${asked}`;
  const got = message === null ? [] : [{ offset: message.offset, text: message.value }];
  return {
    title: `Topic ${story.topic}, with cleanup.policy=compact`,
    top: [{ name: "Partition 0", note: "prices", icon: "log", tiles, slots: 4 }],
    hasWiredTiles: true,
    wires: asked === null ? [] : [{ from: middleOf(asked, 4), to: 0.5, label: "reads", isBroken: message === null }],
    bottom: [{ name: "Consumer", note, icon: "person", tiles: got, slots: got.length }],
    caption: "",
  };
}

/** Draws an idempotent producer's first attempt and its retries, above the leader's log. */
export function retriesPicture({ events, play, story }: Facts): Picture {
  const text = play.messages[0]?.value ?? "";
  const attempts = events.filter(({ kind }) => kind === "produce-received").length;
  const log = events.filter(({ kind }) => kind === "appended").map(({ offset }): Tile => ({ offset, text }));
  const stored = log.length > 0 ? tag("stored", "good") : tag("on its way");
  const repeats = log.length > 1 ? tag("stored again", "bad") : tag("not stored again");
  const first: Tile = { text, tags: [tag("first attempt"), stored] };
  const retries: Tile = { text, look: "void", tags: [tag(`sent ${counted(attempts - 1, "more time")}`), repeats] };
  const tiles = [first, retries].slice(0, attempts);
  const leader = { name: `Broker ${story.leader}`, note: "the leader's log", colour: story.leader };
  return {
    title: `Topic ${story.topic}`,
    top: [{ name: "Producer", note: "one sequence number", icon: "person", tiles, slots: 2 }],
    hasWiredTiles: true,
    wires: tiles.map((_, at) => ({
      from: middleOf(at, 2),
      to: middleOf(at + 2, 6),
      label: at === 0 ? "sends" : "retries",
      isBroken: at > 0,
    })),
    bottom: [{ ...leader, icon: "broker", tiles: log, slots: 2 }],
    caption: "The leader recognizes a retry by its sequence number",
  };
}

/** Draws the brokers' disks above the bucket to which the leader uploads. */
export function tiersPicture({ programs, play, story }: Facts): Picture {
  const { store, replicaBrokers: lanes } = story;
  const top = lanes.map((lane): Box => {
    const { cells, role } = buildLogView(play, story, lane, play.messages);
    const tiles = cells.map(({ message: { offset, value: text }, state }): Tile => {
      if (state === "here") return { offset, text };
      if (state === "lost") return { offset, text, look: "void", tags: [tag("lost", "bad")] };
      return { offset, text, look: "absent", tags: state === "remote" ? [tag("in the store")] : [] };
    });
    const state = lane.state === "running" ? "" : "dead";
    const note = story.isClusterWiped ? "killed and wiped" : role;
    return { name: `Disk ${lane.id}`, note, icon: "broker", colour: lane.id, state, tiles, slots: 4 };
  });
  const tiles = play.messages.map(({ offset, value: text, isLost }): Tile => {
    if (offset === null || offset >= (store?.end ?? 0))
      return { offset, text, look: "absent", tags: [isLost ? tag("never uploaded", "bad") : tag("not uploaded")] };
    const isCooked = programs.some((each) => each.offset === offset);
    return { offset, text, tags: [tag(isCooked ? "uploaded, cooked" : "uploaded", "good")] };
  });
  const position = store?.position ?? null;
  const line = position === null ? undefined : { after: position, label: `kitchen at offset ${position}` };
  const leader = lanes.findIndex(({ id }) => id === story.leader);
  const isUpwards = store?.isRecovered === true;
  const wire = {
    from: middleOf(leader, lanes.length),
    to: 0.5,
    label: isUpwards ? "reads back" : "uploads",
    isUpwards,
  };
  return {
    title: `Topic ${story.topic}, on the disks of three brokers`,
    top,
    wires: leader < 0 ? [] : [{ ...wire, colour: story.leader }],
    bottom: [{ name: "Remote store", note: "a bucket", icon: "cloud", state: "active", tiles, slots: 4, line }],
    caption: "",
  };
}
