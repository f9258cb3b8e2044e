import { counted } from "../../core/base/text.ts";
import { withCommandPrefix } from "../invocation.ts";
import { printable } from "../output/damage-text.ts";
import { print, printJson } from "../output/output.ts";

/** One result of checking a move from Apache Kafka. */
export interface MoveFinding {
  /** An obstacle means no-go, and a warning that something would behave differently. */
  readonly level: "obstacle" | "warning" | "note";
  readonly what: string;
  readonly detail: string;
  /** Empty if there is nothing to do. */
  readonly remedy: string;
  /** The nodes or topics that it applies to; absent if it applies to all. */
  readonly where?: readonly string[];
}

const MARKS = { note: "ok    ", warning: "warn  ", obstacle: "no    " } as const;
const NAMED_PLACES = 5;

export function finding(level: MoveFinding["level"], what: string, detail: string, remedy = ""): MoveFinding {
  return { level, what, detail, remedy };
}

/** Converts an error of a start, whose first sentence says what is wrong and whose others say what to do. */
export function startObstacle(what: string, message: string): MoveFinding {
  const [detail, ...remedy] = message.split(/(?<=\.) (?=[A-Z])/);
  return finding("obstacle", what, detail, remedy.join(" ") || "Correct that, and check again.");
}

export function located(place: string, findings: readonly MoveFinding[]): MoveFinding[] {
  return findings.map((each) => ({ ...each, where: [place] }));
}

/** Prints the findings, with the obstacles last, and then the verdict. Returns whether that is go. */
export function printVerdict(findings: readonly MoveFinding[], isJson: boolean): boolean {
  const all = Object.keys(MARKS).flatMap((level) => merge(findings.filter((each) => each.level === level)));
  const count = (level: string): number => all.filter((each) => each.level === level).length;
  const ok = count("obstacle") === 0;
  const verdict = ok ? "go" : "no-go";
  if (isJson) {
    const rows = all.map(({ what, ...rest }) => ({ what, ok: rest.level === "note", ...rest }));
    printJson([...rows, { what: "verdict", ok, detail: verdict }]);
    return ok;
  }
  for (const { level, what, where, detail, remedy } of all) {
    const more = where.length > NAMED_PLACES ? ` and ${where.length - NAMED_PLACES} more` : "";
    const places = where.length === 0 ? "" : ` (${where.slice(0, NAMED_PLACES).join(", ")}${more})`;
    print(printable(`${MARKS[level]}${what}${places}: ${detail}`));
    if (remedy !== "") print(printable(`      ${withCommandPrefix(remedy)}`));
  }
  print(`\n${verdict}: ${counted(count("obstacle"), "obstacle")}, ${counted(count("warning"), "warning")}`);
  return ok;
}

/** Joins the findings that differ only in their place. */
function merge(findings: readonly MoveFinding[]): Required<MoveFinding>[] {
  const byDetail = new Map<string, MoveFinding & { where: string[] }>();
  for (const each of findings) {
    const merged = byDetail.get(each.detail) ?? { ...each, where: [] };
    merged.where.push(...(each.where ?? []));
    byDetail.set(each.detail, merged);
  }
  return [...byDetail.values()];
}
