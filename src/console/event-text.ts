// The words in which the Events page describes an event.

import type { ConsoleEvent } from "./event.ts";
import { count, counted, formatDuration, formatOffsets } from "./units.ts";

const RESOURCE_TYPES: Readonly<Record<number, string>> = { 2: "topic", 4: "broker", 16: "client metrics", 32: "group" };
const ACCESS_KINDS: readonly string[] = ["acl", "quota", "user"];

export function describeSubject({ kind, topic, partition, peer, broker, detail = {} }: ConsoleEvent): string {
  if (ACCESS_KINDS.includes(kind)) return String(detail.name);
  if (kind === "finding" && (topic ?? peer) === undefined) return String(detail.user ?? "cluster");
  if (kind === "group") return `group ${detail.group}`;
  if (kind === "transaction") return `transaction ${detail.transactionalId}`;
  if (topic !== undefined) return partition === undefined ? topic : `${topic}-${partition}`;
  if (kind === "config")
    return detail.name === "" ? "all brokers" : `${RESOURCE_TYPES[Number(detail.type)] ?? "resource"} ${detail.name}`;
  return (peer ?? broker) < 0 ? "" : `broker ${peer ?? broker}`;
}

export function describeChange(event: ConsoleEvent): string {
  const { kind, broker, leader = -1, epoch, isr = [], detail = {}, offset, cause = "" } = event;
  switch (kind) {
    case "action":
    case "acl":
    case "quota":
    case "user":
      return cause;
    case "finding":
      if (detail.lastedMs === undefined)
        return `${detail.hasChanged === true ? "changed" : "began"}: ${detail.headline}`;
      return `ended after ${formatDuration(Number(detail.lastedMs))}: ${detail.headline}`;
    case "leader":
      return `leader ${leader < 0 ? "none" : leader}, epoch ${epoch}`;
    case "isr":
      return `${detail.proposed === true ? "proposed: " : ""}ISR ${isr.join(", ") || "none"}`;
    case "elr":
      return `ELR ${idsOf(detail.elr).join(", ") || "none"}`;
    case "move":
      return `${cause}: ${describeMove(idsOf(detail.from), idsOf(detail.to))}`;
    case "fenced":
      return "left the cluster";
    case "unfenced":
      return "joined the cluster";
    case "process":
      return `process ${detail.pid} ${detail.state}`;
    case "topic":
      return detail.partitions === undefined
        ? cause
        : `${cause} with ${counted(Number(detail.partitions), "partition")}`;
    case "config":
      return "configs changed";
    case "transaction":
      return `aborted in ${String(detail.partitions).replaceAll(",", ", ")}`;
    case "group":
      return `${detail.state}, generation ${detail.generation}, ${counted(Number(detail.members), "member")}`;
    case "repaired":
      return `${describeOffsets(Number(detail.from ?? -1), Number(detail.to ?? -1))} on broker ${broker}`;
    case "gap":
      return "events are missing";
    default:
      return offset === undefined ? "" : `offset ${count(offset)} on broker ${broker}`;
  }
}

export function describeCause({ kind, cause = "", detail = {} }: ConsoleEvent): string {
  if (kind === "action") return "done in this console";
  if (kind === "topic" || kind === "move" || ACCESS_KINDS.includes(kind)) return "";
  return kind === "repaired" && detail.damage !== undefined ? `${detail.damage}; ${cause}` : cause;
}

/** Describes a change of replicas by the brokers that differ, such as "4 → 2". */
export function describeMove(from: readonly number[], to: readonly number[]): string {
  const removed = from.filter((id) => !to.includes(id)).join(", ");
  const added = to.filter((id) => !from.includes(id)).join(", ");
  if (removed !== "" && added !== "") return `${removed} → ${added}`;
  return added !== "" ? `add ${added}` : removed !== "" ? `remove ${removed}` : `reorder to ${to.join(", ")}`;
}

function describeOffsets(from: number, to: number): string {
  const range = formatOffsets(from, to);
  return range === null ? "the log" : `${to === from + 1 ? "offset" : "offsets"} ${range}`;
}

function idsOf(list: unknown): number[] {
  return typeof list === "string" && list !== "" ? list.split(",").map(Number) : [];
}
