import type { ConsoleEvent } from "../../console/event.ts";
import { clientText, counted } from "../../core/base/text.ts";
import { listIds } from "./parts.ts";
import { describeProgramEvent } from "./program-events.ts";
import { describeStoreEvent } from "./remote-store.ts";
import type { Story } from "./story.ts";

/**
 * Describes an event in a sentence for the transcript. Returns null if the transcript omits the
 * event.
 */
export function describeEvent(event: ConsoleEvent, story: Story, isOwn: boolean): string | null {
  const { broker, kind, detail = {}, offset, peer, cause } = event;
  if (!isOwn) {
    if (kind === "process" && story.lanes.has(broker)) {
      const isProcess = detail.pid !== null;
      if (detail.state === "running")
        return `Broker ${broker} is running${isProcess ? ` as process ${detail.pid}` : ""}.`;
      if (detail.state === "paused") return `Broker ${broker} was paused${isProcess ? " (SIGSTOP)" : ""}.`;
      return `Broker ${broker}${isProcess ? `'s process ${detail.pid}` : ""} ended: ${cause || detail.state}.`;
    }
    if (kind === "fault" && cause === "wipe" && story.lanes.has(broker)) return `Broker ${broker}'s disk was wiped.`;
    if (kind === "config" && event.topic === story.topic && detail.proposed !== true) return `Topic configs: ${cause}.`;
    if (kind === "fenced") return `The controller took broker ${peer} out of service (fenced it): ${cause}.`;
    if (kind === "violation") return violationSentence(cause);
    if (kind === "action") return `You did this: ${cause}.`;
    if (kind === "gap") return cause ?? "Events were missed.";
    return null;
  }
  switch (kind) {
    case "run":
      return `A producer sends ${counted(Number(detail.bytes), "byte")} to the topic ${story.topic} with acks=${detail.acks === -1 ? "all" : detail.acks}${detail.acks === 0 ? ", so there is no response" : ""}.`;
    case "produce-received":
      return detail.client === story.run?.client ? `Broker ${broker}, the leader, received the request.` : null;
    case "appended":
      return `Broker ${broker} appended ${detail.records === 1 ? "the record" : `${detail.records} records`} at offset ${offset}.`;
    case "replica-appended":
      return `Broker ${broker}, a follower, now has every record before offset ${offset}.`;
    case "high-watermark":
      return event.broker === event.leader
        ? `The high watermark is ${event.hw}, so consumers can read the records before offset ${event.hw}.`
        : null;
    case "acknowledged":
      return `Broker ${broker} acknowledged the record at offset ${offset}.`;
    case "refused": {
      const what = detail.client === story.run?.client ? "it" : `a record from ${clientText(detail.client)}`;
      return `Broker ${broker} rejected ${what}: ${withFullStop(cause ?? "")}`;
    }
    case "leader":
      return event.leader === undefined || event.leader < 0
        ? `The partition has no leader.${reasonSentence(cause)}`
        : `Broker ${event.leader} is now the leader.${reasonSentence(cause)} The leader epoch, which counts the elections, is ${event.epoch}.`;
    case "isr":
      if (detail.proposed === true)
        return `Broker ${broker}, the leader, asks the controller to change the list of in-sync replicas.${reasonSentence(cause)}`;
      return `${inSyncSentence(event.isr ?? [])}${reasonSentence(cause)}`;
    case "elr":
      return detail.elr === ""
        ? null
        : `Out of sync, but holding every committed record: ${detail.elr}${causeSuffix(cause)}.`;
    case "read":
      return detail.failed === true
        ? `The consumer got nothing: ${withFullStop(cause ?? "")}`
        : `The consumer got the record from broker ${broker}, with ${detail.equal === true ? "the bytes that were sent" : "different bytes"}.`;
    case "program":
      return describeProgramEvent(event);
    case "offset-committed":
      return `The consumer committed offset ${offset}, which is where it will read next.`;
    case "truncated":
      return `Broker ${broker} truncated its log to offset ${offset}, to match its leader.`;
    case "caught-up":
      return `Broker ${broker} has caught up: it has every record before offset ${offset}.`;
    case "damaged":
      return `Broker ${broker} found that its log is damaged at offset ${offset}${causeSuffix(cause)}.`;
    case "repaired":
      return `Broker ${broker}'s log is no longer damaged. The missing records were ${cause}.`;
    case "set-aside":
      return `Broker ${broker} set its records from offset ${offset} aside, instead of deleting them${causeSuffix(cause)}.`;
    case "fault":
      return cause === "remove-folder" ? `Broker ${broker}'s files of this partition were removed.` : null;
    case "store":
      return describeStoreEvent(event);
    case "compacted":
      return `Broker ${broker} compacted its log up to offset ${offset}. The last record of each key remains.`;
    case "answer":
      if (cause === undefined) return null;
      return `The producer ${detail.again === true ? "was rejected and is retrying" : "gave up"}: ${withFullStop(cause)}`;
    case "violation":
      return violationSentence(cause);
    case "action":
      return `You did this: ${cause}.`;
    default:
      return null;
  }
}

function inSyncSentence(isr: readonly number[]): string {
  if (isr.length === 0) return "No replica is in sync now.";
  return isr.length === 1 ? `Only broker ${isr[0]} is in sync now.` : `Brokers ${listIds(isr)} are in sync now.`;
}

/** Returns an event's cause as a sentence that begins with a space; "" if there is no cause. */
function reasonSentence(cause = ""): string {
  return cause === "" ? "" : ` Reason: ${withFullStop(cause.replace("was fenced", "was taken out of service"))}`;
}

function violationSentence(cause = ""): string {
  return `An invariant was violated here: ${withFullStop(cause)}`;
}

function withFullStop(text: string): string {
  return text.endsWith(".") ? text : `${text}.`;
}

function causeSuffix(cause: string | undefined): string {
  return cause === undefined || cause === "" ? "" : `: ${cause}`;
}
