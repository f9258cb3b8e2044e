import { findChapter } from "../../../src/learn/chapters/chapters.ts";
import { FIRST_SCENE, STOPS } from "../../../src/learn/chapters/path.ts";
import type { BrokerRecord, RecordedEvent } from "./broker-record.ts";
import type { Press, View } from "./view.ts";

// Compares what the course tells a learner with what the brokers and the learner did.

export const STORY_TOPIC = "breakdown";
export const ENDING = "[data-scene=end]";

/** Selectors of the texts that the rules read. */
const SHOWN = {
  ending: ENDING,
  recap: ".recap :is(p, li), .terms dd, .slip dl > div",
  rows: "tr[data-row]",
  darkRows: ".recap tr[data-row][data-light=dark]",
  code: ".recap .send-line",
  receipt: ".slip .m",
  transcript: ".transcript-text p",
  done: ".path .is-done b",
};

export { SHOWN as COURSE_SHOWN };

export interface CourseFacts extends BrokerRecord {
  /** The values in the story's topic by offset. They are read only while the ending is shown. */
  readonly messages: ReadonlyMap<number, string | null>;
  /** All presses of the walk. */
  readonly presses: readonly Press[];
}

type Texts = View["texts"];

export function judgeCourse(texts: Texts, facts: CourseFacts): string[] {
  const rules = [tellsEvents, countsSurvivors, countsPlayed, ...(texts[SHOWN.ending].length > 0 ? [recapsTheRun] : [])];
  return rules.flatMap((rule) => rule(texts, facts));
}

/** A sentence's pattern, and whether the sentence is true with the numbers that it has. */
type Claim = readonly [pattern: RegExp, isTrue: (...numbers: number[]) => boolean];

function falseClaims(lines: readonly string[], claims: readonly Claim[]): string[] {
  return claims.flatMap(([pattern, isTrue]) =>
    lines
      .flatMap((line) => [...line.matchAll(new RegExp(pattern, "g"))])
      .filter(([, ...numbers]) => !isTrue(...numbers.map(Number)))
      .map(([sentence]) => `The page says “${sentence}”, which did not happen.`),
  );
}

function hasEvent(events: readonly RecordedEvent[], wanted: Partial<RecordedEvent>): boolean {
  return events.some((event) =>
    Object.entries(wanted).every(([name, value]) => event[name as keyof RecordedEvent] === value),
  );
}

function tellsEvents(texts: Texts, { events, failures }: CourseFacts): string[] {
  return falseClaims(texts[SHOWN.transcript], [
    [
      /Broker (\d) appended the record at offset (\d+)/,
      (broker, offset) => hasEvent(events, { kind: "appended", broker, offset }),
    ],
    [
      /Broker (\d) acknowledged the record at offset (\d+)/,
      (broker, offset) => hasEvent(events, { kind: "acknowledged", broker, offset }),
    ],
    [
      /Broker (\d) is now the leader.* is (\d+)\.$/,
      (leader, epoch) => hasEvent(events, { kind: "leader", leader, epoch }),
    ],
    [
      /Broker (\d) truncated its log to offset (\d+)/,
      (broker, offset) => hasEvent(events, { kind: "truncated", broker, offset }),
    ],
    [/The high watermark is (\d+)/, (hw) => hasEvent(events, { kind: "high-watermark", hw })],
    [/The consumer got the record from broker (\d)/, (broker) => hasEvent(events, { kind: "fetched", broker })],
    [/Broker (\d) ended/, (broker) => failures.some((each) => each.broker === broker)],
  ]);
}

function countsSurvivors(texts: Texts): string[] {
  return texts[SHOWN.rows]
    .filter((row) => /down \(broker (\d)\) \| Brokers? [\d, and]*\1[\d, and]* still ha/.test(row))
    .map((row) => `A broker that is down counts as a survivor: “${row}”.`);
}

function countsPlayed(texts: Texts, { presses, failures }: CourseFacts): string[] {
  const isPlayed = (id: string): boolean =>
    id === FIRST_SCENE
      ? failures.some(({ led }) => led.includes(STORY_TOPIC))
      : presses.filter(({ address }) => new URL(address).searchParams.get("chapter") === id).length >=
        (findChapter(id)?.steps.length ?? 1);
  return STOPS.filter(({ id, title }) => texts[SHOWN.done].includes(title) && !isPlayed(id)).map(
    ({ title }) => `The chapter “${title}” counts as done, but was not played.`,
  );
}

function recapsTheRun(texts: Texts, facts: CourseFacts): string[] {
  const { messages, failures } = facts;
  const events = facts.events.filter(({ topic }) => topic === STORY_TOPIC);
  const lines = [...texts[SHOWN.recap], ...texts[SHOWN.rows]];
  const [receipt = ""] = texts[SHOWN.receipt];
  const [code = ""] = texts[SHOWN.code];
  const offset = Number(/appended it at offset (\d+)/.exec(lines.join("\n"))?.[1]);
  const message = messages.get(offset)?.replace(/\s+/g, " ").trim();
  const failed = (broker: number, asLeader: boolean): boolean =>
    failures.some((each) => each.broker === broker && each.led.includes(STORY_TOPIC) === asLeader);
  const served = (broker: number): boolean =>
    events.some(
      (each) =>
        each.kind === "fetched" &&
        each.broker === broker &&
        each.peer === undefined &&
        Number(each.offset) <= offset &&
        offset < Number(each.detail?.to),
    );
  const stored = (broker: number): boolean =>
    hasEvent(events, { kind: "appended", broker, offset }) ||
    events.some((each) => each.kind === "replica-appended" && each.broker === broker && Number(each.offset) > offset);
  const isInCode = message !== undefined && (/["\\]|…/.test(message) || code.includes("…") || code.includes(message));
  return [
    ...(message === receipt && isInCode
      ? []
      : [`The recap's offset ${offset} has “${message}”, but its receipt has “${receipt}”, and its code is ${code}.`]),
    ...texts[SHOWN.darkRows].map((row) => `The story has ended, but this row is empty: “${row}”.`),
    ...falseClaims(lines, [
      [/Broker (\d), the leader, failed/, (broker) => failed(broker, true)],
      [/Broker (\d), a follower, failed/, (broker) => failed(broker, false)],
      [/Broker (\d), until it was killed/, (broker) => failed(broker, true)],
      [/killed \| broker (\d)/, (broker) => failed(broker, true)],
      [/down \(broker (\d)\)/, (broker) => failed(broker, true) || failed(broker, false)],
      [/Now broker (\d) is the leader/, (broker) => hasEvent(events, { kind: "leader", leader: broker })],
      [/chose broker (\d) as the new leader/, (broker) => hasEvent(events, { kind: "leader", leader: broker })],
      [/(?:read it from|read from \|) broker (\d)/, served],
      [/[Ss]tored on brokers (\d)(?:, | and )(\d)/, (...brokers) => brokers.every(stored)],
      [/Sent to the leader, broker (\d)/, (broker) => hasEvent(events, { kind: "produce-received", broker })],
    ]),
  ];
}
