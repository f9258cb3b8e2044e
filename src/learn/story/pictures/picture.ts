import type { ConsoleEvent } from "../../../console/event.ts";
import type { Play } from "../play.ts";
import type { Story } from "../story.ts";

// The parts of every picture: a row of boxes, a second row below it, and wires between the two.

/** A short text about a record. `held` marks a record that waits for something. */
export interface Tag {
  readonly text: string;
  readonly tone: "plain" | "good" | "bad" | "held";
}

export interface Tile {
  readonly offset?: number | null;
  readonly text: string;
  /** `open` is stored but not final, `absent` is not stored here, and `void` is struck through. */
  readonly look?: "solid" | "open" | "absent" | "void";
  readonly tags?: readonly Tag[];
}

export interface Box {
  readonly name: string;
  readonly note: string;
  readonly icon: "broker" | "log" | "person" | "cloud" | "check" | "cross";
  /** Id of the broker whose colour the box has. */
  readonly colour?: number | undefined;
  readonly state?: "" | "active" | "idle" | "dead";
  readonly tiles: readonly Tile[];
  /** Number of tiles for which the box has room. */
  readonly slots: number;
  /** A labelled line after the first `after` tiles. */
  readonly line?: { readonly after: number; readonly label: string } | undefined;
}

/** An arrow between the rows. Its ends are fractions of the picture's width. */
export interface Wire {
  readonly from: number;
  readonly to: number;
  readonly label: string;
  readonly colour?: number | undefined;
  readonly isBroken?: boolean;
  readonly isUpwards?: boolean;
}

export interface Picture {
  readonly title: string;
  readonly top: readonly Box[];
  readonly wires: readonly Wire[];
  readonly bottom: readonly Box[];
  readonly caption: string;
  /** Whether wires start at the tiles of the top box, which must then stay side by side on a phone. */
  readonly hasWiredTiles?: true;
}

/** What a picture is drawn from. */
export interface Facts {
  /** The chapter's events since its first move. */
  readonly events: readonly ConsoleEvent[];
  /** The events of the chapter's programs among `events`. */
  readonly programs: readonly ConsoleEvent[];
  readonly play: Play;
  readonly story: Story;
}

export const tag = (text: string, tone: Tag["tone"] = "plain"): Tag => ({ text, tone });

/** Returns the middle of column `index` of `count`, as a fraction of the width. */
export const middleOf = (index: number, count: number): number => (index + 0.5) / count;
