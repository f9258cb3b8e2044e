import type { DamageSummary } from "../../admin/broker-health.ts";
import type { SetAsideReport } from "../../admin/reports.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { withCommandPrefix } from "../invocation.ts";
import { counted, table } from "./output.ts";

const MAX_ROWS = 20;

/** Returns the parts of `status` that show damage, repairs and set-aside data, if there are any. */
export function damageSections({ damaged, repairs, setAside }: DamageSummary): string[] {
  const sections: string[] = [];
  if (damaged.length > 0) {
    const rows = damaged.slice(0, MAX_ROWS).map((each) => [nameOf(each), each.broker, printable(each.detail)]);
    sections.push(`Damaged\n${table(["partition", "broker", "damage"], rows)}${moreText(damaged.length)}`);
  }
  if (repairs.length > 0) {
    const rows = repairs.map(({ broker, ranges, logs, indexes }) => [broker, ranges, logs, indexes]);
    sections.push(`Repaired since the broker started\n${table(["broker", "bad ranges", "logs", "indexes"], rows)}`);
  }
  if (setAside.length > 0) sections.push(setAsideText(setAside, MAX_ROWS));
  return sections;
}

function moreText(count: number, limit = MAX_ROWS): string {
  return count > limit ? `\n… and ${count - limit} more; --json lists all.` : "";
}

export function setAsideText(all: readonly SetAsideReport[], limit = Number.POSITIVE_INFINITY): string {
  const lines = all.slice(0, limit).map((each) => {
    const { broker, fromOffset, toOffset, bytes, timeMs, reason, path } = each;
    const offsets = fromOffset < 0 || toOffset <= fromOffset ? "" : `offsets ${fromOffset}–${toOffset - 1}, `;
    const time = new Date(timeMs).toISOString().replace(/\.\d+/, "");
    return `  ${nameOf(each)} on node ${broker}: ${offsets}${counted(bytes, "byte")}, ${time}, ${printable(reason)}\n    ${printable(path)}`;
  });
  const title = withCommandPrefix(
    "Set aside (`holdfast recover export FOLDER` prints the records, on the node's machine)",
  );
  return `${title}\n${lines.join("\n")}${moreText(all.length, limit)}`;
}

/** Replaces control characters, so that text from a broker or a damaged file cannot affect the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, "\ufffd");
}

export function indent(text: string): string {
  return text.replace(/^(?=.)/gm, "  ");
}
