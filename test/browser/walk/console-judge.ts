import { READ_ONLY_POSTS } from "../../../src/console/shapes.ts";
import { type Fact, type Facts, factKey, isBookkeeping } from "./cluster-facts.ts";
import type { PageRequest, Part, Press, StepLog, View } from "./view.ts";

// Compares what the console says, and what the user has asked for, with the cluster. Each rule returns its complaints.

/** Selectors of the texts that the rules read. */
const SHOWN = {
  summary: ".topic-summary > div",
  records: "tr.record",
  configs: ".config-line:has(.config-value)",
  lagRows: "[aria-label='Lag per partition'] tbody tr",
  users: "[aria-label='Users with SCRAM'] tbody td:first-child",
  topics: ".list a[href*='topic=']:not([href*='tab='])",
};

export { SHOWN as CONSOLE_SHOWN };

/** Labels that promise to change nothing. */
const HARMLESS = /^(Dry run|Cancel|Close|Check|Export|Copy|Change |Live tail|Find)|…$/;
/** A line of a reset's plan. */
const MOVE = /^(\S+-\d+): (\d+) → (\d+)$/gm;

export interface Step extends StepLog {
  readonly before: Facts;
  readonly after: Facts;
  /** The facts after each earlier step. */
  readonly history: readonly Facts[];
  /** The path that the step has opened; null if it used a control or the history. */
  readonly opened: string | null;
  readonly view: Omit<View, "controls">;
}

interface Change extends Omit<Fact, "value"> {
  readonly from: string | undefined;
  readonly to: string | undefined;
}

export function mayWrite({ method, path }: PageRequest): boolean {
  return method !== "GET" && !READ_ONLY_POSTS.has(path.split("?")[0]);
}

export function judgeConsole(step: Step): string[] {
  const changes = changesOf(step);
  const [press] = step.presses;
  const asked = press === undefined || HARMLESS.test(press.label) ? null : press;
  return [
    ...(asked === null
      ? changes.map((each) => `Nobody asked for this change: ${describe(each)}.`)
      : [hitsWhatItNames, runsOnce, keepsItsPreview, undoes, reportsItsOutcome].flatMap((rule) =>
          rule(changes, asked, step),
        )),
    ...changes
      .filter(({ owner, from }) => from === undefined && owner !== owner.trim())
      .map((each) => `A name with an invisible space was stored: ${describe(each)}.`),
    ...[showsTheAddress, showsTheTopic, showsTheGroup, showsTheLists].flatMap((rule) => rule(step)),
  ];
}

export function changesOf({ before, after }: Pick<Step, "before" | "after">): Change[] {
  const changes = [...new Map([...before, ...after])]
    .map(([key, fact]) => ({ ...fact, from: before.get(key)?.value, to: after.get(key)?.value }))
    .filter(({ from, to }) => from !== to);
  const replaced = new Set(changes.filter(({ kind }) => kind === "topic").map(({ owner }) => owner));
  // The logs and offsets of a topic come and go with it.
  const isOfReplaced = ({ kind, detail }: Change): boolean =>
    /^(start|end|offset)$/.test(kind) && replaced.has(detail.replace(/-\d+$/, ""));
  // The brokers apply a retention at a time of their own.
  const isRetained = ({ kind, owner }: Change): boolean =>
    kind === "start" &&
    [...after.values()].some((each) => each.kind === "config" && each.owner === owner && /retention/.test(each.detail));
  return changes.filter((each) => !isOfReplaced(each) && !isRetained(each));
}

const describe = (change: Change): string => `${factKey(change)}: ${change.from ?? "none"} → ${change.to ?? "none"}`;
const numberOf = (text: string): number => Number(text.replaceAll(",", ""));
const factValue = (facts: Facts, kind: Fact["kind"], owner: string, detail = ""): string | undefined =>
  facts.get(factKey({ kind, owner, detail }))?.value;
const factsAbout = (facts: Facts, kind: Fact["kind"], owner?: string): Fact[] =>
  [...facts.values()].filter((each) => each.kind === kind && (owner === undefined || each.owner === owner));
const appendsOf = (changes: readonly Change[]): Change[] => changes.filter(({ kind, from }) => kind === "end" && from);
const countOf = (appends: readonly Change[]): number =>
  appends.reduce((sum, { from, to }) => sum + Number(to) - Number(from), 0);

export function mentions(text: string, name: string): boolean {
  return new RegExp(`(?<![\\w.-])${RegExp.escape(name)}(?![\\w-]|\\.\\w)`).test(text);
}

function hitsWhatItNames(changes: readonly Change[], { label, heading, part }: Press): string[] {
  const fields = Object.values(part?.fields ?? {});
  // A dialog says which other topics it writes to. A card belongs to the page's own thing.
  const isNamed = ({ kind, owner }: Change): boolean =>
    owner === "" ||
    owner === heading ||
    (kind !== "offset" && (fields.some((each) => each.trim() === owner.trim()) || mentions(part?.text ?? "", owner)));
  return changes
    .filter((each) => !isNamed(each))
    .map((each) => `“${label}” on the page “${heading}” hit something else: ${describe(each)}.`);
}

function runsOnce(changes: readonly Change[], { label, part }: Press): string[] {
  const written = countOf(appendsOf(changes));
  const wanted = numberOf(/^Send ([\d,]+) /.exec(label)?.[1] ?? part?.fields["Number of records"] ?? "1");
  return written > Math.max(0, wanted) ? [`“${label}” wrote ${written} records instead of ${wanted}.`] : [];
}

function keepsItsPreview(changes: readonly Change[], { label, part }: Press): string[] {
  if (/^Undo/.test(label)) return [];
  const previewed = new Map(Array.from(part?.text.matchAll(MOVE) ?? [], ([, partition, , to]) => [partition, to]));
  return changes
    .filter(({ kind, detail, to }) => kind === "offset" && to !== undefined && previewed.get(detail) !== to)
    .map(
      (each) => `The preview of “${label}” said ${previewed.get(each.detail) ?? "nothing"}, but: ${describe(each)}.`,
    );
}

function undoes(changes: readonly Change[], { label }: Press, { history, after }: Step): string[] {
  if (!/^Undo/.test(label)) return [];
  const isOldest = ({ detail, to }: Change): boolean =>
    factsAbout(after, "start").some((each) => each.detail === detail && each.value === to);
  return changes
    .filter((each) => !history.some((facts) => facts.get(factKey(each))?.value === each.to) && !isOldest(each))
    .map((each) => `“${label}” set a value that was never there: ${describe(each)}.`);
}

function reportsItsOutcome(changes: readonly Change[], press: Press, { view, requests }: Step): string[] {
  const { label } = press;
  const part = view.pressedPart;
  // The facts leave out the topics that the brokers write to by themselves.
  const isUnwatched = isBookkeeping(press.part?.fields["To topic"] ?? press.heading);
  if (view.address !== press.address || isUnwatched) return [];
  const isReadLost = requests.some((each) => each.isLost && !mayWrite(each));
  if (part === null) {
    const promisesChange = /^(Create|Delete|Register|Add|Send)/.test(label) && requests.some(mayWrite);
    const isSilent = promisesChange && changes.length === 0 && !/already|nothing|retention/i.test(view.text);
    return isSilent ? [`“${label}” ended as if it had succeeded, but nothing has changed.`] : [];
  }
  const alerts = part.alerts.filter((each) => !press.part?.alerts.includes(each));
  if (changes.length > 0 && alerts.length > 0 && !isReadLost)
    return [`“${label}” reports “${alerts[0]}”, although it has changed the cluster: ${describe(changes[0])}.`];
  return reportsItsRecords(appendsOf(changes), press, part);
}

function reportsItsRecords(appends: readonly Change[], { label, part: old }: Press, { text }: Part): string[] {
  const [acknowledgement, offset] = /Acknowledged at offset ([\d,]*\d).*/.exec(text) ?? [];
  const letters = Array.from(text.matchAll(/^Sent ([\d,]+) dead letter/gm), ([, count]) => numberOf(count));
  if (acknowledgement !== undefined && (appends.length > 0 || !old?.text.includes(acknowledgement)))
    return appends.some(({ from }) => Number(from) === numberOf(offset))
      ? []
      : [
          `The page says “${acknowledgement}”, but “${label}” did this: ${appends.map(describe).join(", ") || "nothing"}.`,
        ];
  const reported = letters.reduce((sum, count) => sum + count, 0);
  const isNews = appends.length > 0 || !/^Sent /m.test(old?.text ?? "");
  return isNews && reported !== countOf(appends)
    ? [`“${label}” wrote ${countOf(appends)} records, but the page reports ${reported}.`]
    : [];
}

/** Returns the topic or group that an address names; null if there is none. A router may put quotes around it. */
function nameIn(address: string, kind: "topic" | "group"): string | null {
  const { pathname, searchParams } = new URL(address);
  return pathname === `/${kind}s` ? (searchParams.get(kind)?.replace(/^"(.*)"$/s, "$1") ?? null) : null;
}

function showsTheAddress({ view, opened, after }: Step): string[] {
  const address = new URL(opened ?? "", view.address).href;
  return (["topic", "group"] as const).flatMap((kind) => {
    const name = nameIn(address, kind);
    const exists = name !== null && factsAbout(after, kind === "topic" ? "topic" : "offset", name).length > 0;
    return exists && view.heading !== name
      ? [`The page of the ${kind} “${name}” has the heading “${view.heading}”.`]
      : [];
  });
}

function showsTheTopic({ view, after }: Step): string[] {
  const topic = view.heading;
  if (nameIn(view.address, "topic") !== topic || factValue(after, "topic", topic) === undefined) return [];
  const ends = factsAbout(after, "end", topic);
  const startOf = (partition: string): number => Number(factValue(after, "start", topic, partition));
  const truth = {
    Records: ends.reduce((sum, { detail, value }) => sum + Number(value) - startOf(detail), 0),
    Partitions: ends.length,
  };
  const figures = Object.entries(truth).flatMap(([label, value]) => {
    const shown = view.texts[SHOWN.summary].find((each) => each.startsWith(`${label} | `));
    return shown === `${label} | ${value.toLocaleString("en")}`
      ? []
      : [`The page says “${shown}”, but it is ${value}.`];
  });
  const records = view.texts[SHOWN.records].flatMap((row) => {
    const [partition, offset] = row.split(" | ").map((cell) => numberOf(/[\d,]+/.exec(cell)?.[0] ?? ""));
    const name = `${topic}-${partition}`;
    const exists = offset >= startOf(name) && offset < Number(factValue(after, "end", topic, name));
    return exists || /^Live: /m.test(view.text) ? [] : [`The page lists ${name}@${offset}, which does not exist.`];
  });
  return [...figures, ...records.slice(0, 1), ...showsTheConfigs(view, after)];
}

function showsTheConfigs({ texts, heading }: Step["view"], facts: Facts): string[] {
  return factsAbout(facts, "config", heading).flatMap(({ detail, value }) => {
    const lines = texts[SHOWN.configs].filter((each) => each.startsWith(detail) && each.includes(`Change ${detail}`));
    const isWrong = lines.length > 0 && !lines.some((each) => each.startsWith(detail + (value.trim() || "empty")));
    return isWrong ? [`The page says “${lines[0]}”, but the value is “${value}”.`] : [];
  });
}

function showsTheGroup({ view, after, history }: Step): string[] {
  const group = view.heading;
  if (nameIn(view.address, "group") !== group) return [];
  const offsets = factsAbout(after, "offset", group).flatMap(({ detail, value }) => {
    const row = view.texts[SHOWN.lagRows].find((each) => each.startsWith(`${detail} | `));
    const start = Number(factsAbout(after, "start").find((each) => each.detail === detail)?.value);
    const isShown = row?.split(" | ").some((cell) => Number.parseInt(cell.replaceAll(",", ""), 10) === Number(value));
    return isShown || Number(value) < start ? [] : [`The group is at ${value} in ${detail}, but its row is “${row}”.`];
  });
  const plans = Array.from(view.text.matchAll(MOVE)).flatMap(([line, partition, from]) => {
    const had = [...history, after].map((facts) => factValue(facts, "offset", group, partition));
    // For a partition without an offset, a plan starts at the beginning of the log.
    return had.includes(from) || had.includes(undefined)
      ? []
      : [`The page shows “${line}”, but the group was never at ${from}.`];
  });
  return [...offsets, ...plans.slice(0, 1)];
}

function showsTheLists({ view, after }: Step): string[] {
  const gone = view.texts[SHOWN.topics].filter(
    (name) =>
      /^[\d,]+ topics?$/.test(view.heading) && !isBookkeeping(name) && factValue(after, "topic", name) === undefined,
  );
  const users = [...new Set(factsAbout(after, "user").map(({ owner }) => owner.trim()))].sort().join(", ");
  const listed = [...new Set(view.texts[SHOWN.users])].sort().join(", ");
  const hasUsers = new URL(view.address).pathname === "/access";
  return [
    ...gone.map((name) => `The page lists the topic “${name}”, which does not exist.`),
    ...(hasUsers && listed !== users ? [`The page lists the users “${listed}”, but they are “${users}”.`] : []),
  ];
}
