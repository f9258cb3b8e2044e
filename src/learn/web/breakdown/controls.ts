import type { StoryBase } from "../../../console/event";
import type { Story } from "../../story/story";
import type { Acks } from "../engine/actions";
import type { PartitionLocation, StoryStore } from "../engine/store";
import type { Predictions } from "./predictions";

/** Errors from the most recent actions, keyed by the part of the page that shows them. */
export type ActionErrors = Readonly<Partial<Record<"read" | "run" | "fault" | "all", unknown>>>;

/** The state and actions of the first page, which all parts of its panels share. */
export interface Controls {
  readonly store: StoryStore;
  readonly value: string;
  onValue(value: string): void;
  readonly acks: Acks;
  onAcks(acks: Acks): void;
  readonly sending: boolean;
  /** Description of the result of the last send. */
  readonly answer: string;
  readonly errors: ActionErrors;
  onRun(): void;
  onFault(verb: string, broker: number | null): void;
  onMinInsync(value: number): void;
  onLocationChange(place: PartitionLocation): void;
  readonly selected: number | null;
  onSelect(broker: number | null): void;
  readonly predictions: Predictions;
  onTogglePredictions(on: boolean): void;
  /** Whether single letters are keyboard shortcuts. */
  readonly hasLetterKeys: boolean;
  onLetterKeys(on: boolean): void;
  onHelp(): void;
  /** Closes the panel, and plays a chapter on the stage. */
  onChapter(id: string): void;
}

/** The controls, once the partition has loaded. */
export type LoadedControls = Controls & { readonly story: Story; readonly base: StoryBase };
