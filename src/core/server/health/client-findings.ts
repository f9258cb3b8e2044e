import { hostPortText } from "../../base/network-address.ts";
import { counted } from "../../base/text.ts";
import type { ClientConnection } from "../front/request.ts";
import { abbreviate, durationText, type Finding, finding } from "./findings.ts";

/** Time without traffic after which a client's connection counts as silent, in ms. */
const SILENCE_MS = 10_000;
/** Longest time for which a member's timeout is reported, in ms. Only a series of them fires the alert. */
const MEMBER_TIMEOUT_MS = 300_000;

/** A client's connection, with the id and epoch of the last idempotent producer that used it (−1 if none has). */
export interface ClientUse {
  readonly connection: ClientConnection;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Yields what this broker can see of clients whose connections do not work. */
export function* connectionFindings(id: number, uses: readonly ClientUse[], nowMs: number): Iterable<Finding> {
  const isSilent = ({ connection }: ClientUse): boolean => nowMs - connection.lastActiveMs >= SILENCE_MS;
  const silent = uses.filter(isSilent);
  const unread = silent.filter(({ connection }) => connection.hasUnsentData);
  if (unread.length > 0) {
    const message = `Responses of broker ${id} have waited for over ${durationText(SILENCE_MS)} to be read by ${addressesOf(unread)}.`;
    yield finding("responses-unread", id, message);
  }
  // A later epoch may be another instance, which has fenced one that is still connected.
  const producerOf = ({ producerId, producerEpoch }: ClientUse): string => `${producerId} ${producerEpoch}`;
  const newest = new Map<string, number>();
  const newestOf = (use: ClientUse): number => newest.get(producerOf(use)) ?? 0;
  for (const use of uses)
    if (use.producerId >= 0) newest.set(producerOf(use), Math.max(use.connection.id, newestOf(use)));
  const abandoned = silent.filter((use) => use.connection.id < newestOf(use));
  if (abandoned.length > 0) {
    const message = `Producers have given up ${counted(abandoned.length, "connection")} to broker ${id} without closing, so the network may be dropping packets: ${addressesOf(abandoned)}.`;
    yield finding("connections-abandoned", id, message);
  }
}

function addressesOf(uses: readonly ClientUse[]): string {
  return abbreviate(uses.map(({ connection }) => hostPortText(connection.remoteAddress, connection.remotePort)));
}

/** Yields a finding if this broker has lately removed a group member. The group's name may be secret. */
export function* memberFindings(id: number, sinceTimeoutMs: number, eventMs: number): Iterable<Finding> {
  if (sinceTimeoutMs >= Math.min(eventMs, MEMBER_TIMEOUT_MS)) return;
  const message = `A group member has timed out. The log of its coordinator, broker ${id}, names it.`;
  yield finding("members-timed-out", null, message);
}
