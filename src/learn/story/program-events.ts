import type { ConsoleEvent } from "../../console/event.ts";
import { listIds } from "./parts.ts";

/** Returns the numbers in a field of an event's `detail`, which separates them with commas. */
export function numbersIn(field: unknown): number[] {
  return typeof field === "string" && field !== "" ? field.split(",").map(Number) : [];
}

export function partitionsText(partitions: readonly number[]): string {
  return `partition${partitions.length === 1 ? "" : "s"} ${listIds(partitions)}`;
}

/** Describes an event of a chapter's program in a sentence. */
export function describeProgramEvent({ offset, leader = -1, epoch, cause = "", detail = {} }: ConsoleEvent): string {
  const name = detail.name ?? "The kitchen";
  const delivery = detail.delivery === undefined ? "" : `, on delivery ${detail.delivery}`;
  switch (detail.state) {
    case "inspected":
      if (name === "transactions") return `The last stable offset is ${offset}.`;
      if (leader < 0) return "There is no active controller.";
      return `Brokers ${listIds(numbersIn(detail.votes))} support broker ${leader} as the active controller of epoch ${epoch}.`;
    case "assigned":
      return `${name} owns ${partitionsText(numbersIn(detail.partitions))}.`;
    case "revoked":
      return `${name} gives up all partitions for a rebalance.`;
    case "left":
      return `${name} leaves the group.`;
    case "killed":
      return `${name} is killed, and sends no more heartbeats.`;
    case "working":
      return `${name} has locked “${cause}” at offset ${offset}${delivery}.`;
    default:
      if (offset === undefined) return `${name} ${cause}.`;
      if (detail.state === "done") return `${name} is done with “${cause}” at offset ${offset}${delivery}.`;
      return `${name} crashed at offset ${offset}: ${cause}.`;
  }
}
