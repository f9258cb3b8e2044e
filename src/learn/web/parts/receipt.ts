import { backend } from "../../../console/web/ui/backend";
import { formatCrc } from "../../story/parts";
import type { Play } from "../../story/play";
import { timeText } from "../../story/time-bar";

export interface Line {
  readonly name: string;
  readonly value: string;
  readonly broker?: number;
}

export interface Receipt {
  /** Text of the message. */
  readonly value: string;
  /** Facts established by this run's events, one per line. */
  readonly lines: readonly Line[];
  /** Whether the message that was read has the same bytes as the one that was sent. */
  readonly isSame: boolean;
  /** Explanation of the result; "" if it is unknown. */
  readonly why: string;
}

export const HEADING = "Holdfast kept this:";
/** Text before the link that replays the run. */
export const REPLAY_TEXT = "See it happen again, event by event:";

export function buildReceipt(play: Play): Receipt {
  const { message = null, death = null } = play.subject ?? {};
  const lines: Line[] = [];
  if (death !== null) {
    lines.push({ name: "killed", value: `broker ${death.broker}`, broker: death.broker });
    lines.push({ name: "which was", value: "the leader" });
    if (death.pid !== null && death.cause === "SIGKILL") lines.push({ name: "by", value: `kill -9 ${death.pid}` });
    if (death.leaderlessNs) lines.push({ name: "no leader for", value: timeText(death.leaderlessNs) });
  }
  const reading = message?.reading ?? null;
  if (message !== null && reading !== null) {
    lines.push({ name: "read from", value: `broker ${reading.broker}`, broker: reading.broker });
    lines.push({ name: "bytes equal", value: `${reading.isEqual ? message.bytes : "not all"} of ${message.bytes}` });
    lines.push({ name: "checksum", value: formatCrc(reading.crc) });
  }
  const isSame = reading?.isEqual !== false;
  return {
    value: message?.value ?? "",
    lines,
    isSame,
    why: isSame && message?.isReplicatedFirst === true ? "it was replicated before it was acknowledged" : "",
  };
}

/** Summarizes the receipt in a few words. */
export function summarizeReceipt({ isSame }: Receipt): string {
  return isSame ? "Survived" : "Came back changed";
}

export async function receiptText(receipt: Receipt): Promise<string> {
  const { value, lines, why } = receipt;
  const rows = lines.map(({ name, value: text }) => `${name.padEnd(20)}${text}`);
  const link = await linkToRun();
  const again = link === null ? [] : ["", REPLAY_TEXT, link];
  return [
    HEADING,
    "",
    `  ${value}`,
    "",
    ...rows,
    "",
    `${summarizeReceipt(receipt)}${why === "" ? "" : `: ${why}`}.`,
    ...again,
    "",
  ].join("\n");
}

/**
 * Draws the receipt as a picture, using the colours and fonts of `slip`, the receipt element on the
 * page.
 */
export async function receiptPicture(slip: Element, receipt: Receipt): Promise<Blob> {
  const [{ drawReceipt }, link] = await Promise.all([import("./receipt-picture"), linkToRun()]);
  return drawReceipt(slip, receipt, link);
}

async function linkToRun(): Promise<string | null> {
  return (await backend.linkToRun?.()) ?? null;
}
