import { numbersIn } from "../program-events.ts";
import { type Box, type Facts, middleOf, type Picture, type Tile } from "./picture.ts";

/** Draws the controllers, their votes, and whether those are a majority. */
export function quorumPicture({ events, story }: Facts): Picture {
  const lanes = story.allBrokers;
  const running = lanes.filter(({ state }) => state === "running").map(({ id }) => id);
  // A count is outdated once a broker has died or started.
  const last = events.findLast(({ kind }) => kind === "program" || kind === "process");
  const count = last?.kind === "program" ? last : null;
  const active = count?.leader ?? -1;
  const votes = count === null ? [] : active < 0 ? running : numbersIn(count.detail?.votes);
  const top = lanes.map(({ id, state }): Box => {
    const box = { name: `Broker ${id}`, icon: "broker", colour: id, slots: 1 } as const;
    const isLeader = id === story.leader;
    if (state !== "running")
      return {
        ...box,
        note: state,
        state: "dead",
        tiles: [{ text: isLeader ? "leader" : "follower", look: "void" }],
      };
    const tiles: Tile[] = [isLeader ? { text: "leader" } : { text: "follower", look: "open" }];
    return {
      ...box,
      note: id === active ? "active controller" : "controller",
      state: id === active ? "active" : "",
      tiles,
    };
  });
  const ballots = lanes.map(
    (_, at): Tile => (at < votes.length ? { text: `broker ${votes[at]}` } : { text: "no vote", look: "absent" }),
  );
  const line = { after: Math.floor(lanes.length / 2) + 1, label: "majority" };
  const tally = { note: `${votes.length} of ${lanes.length} votes`, tiles: ballots, slots: lanes.length, line };
  const result: Box =
    count === null
      ? { ...tally, name: "The votes", note: "not counted yet", icon: "log" }
      : active < 0
        ? { ...tally, name: "No active controller", icon: "cross", state: "dead" }
        : {
            ...tally,
            name: `Broker ${active} is the active controller`,
            icon: "broker",
            colour: active,
            state: "active",
          };
  return {
    title: "Three controllers, each with its replica of one partition",
    top,
    wires: lanes.flatMap(({ id }, at) =>
      votes.includes(id) ? [{ from: middleOf(at, lanes.length), to: 0.5, label: "vote", colour: id }] : [],
    ),
    bottom: [result],
    caption: "Only the active controller can choose a partition's leader",
  };
}
