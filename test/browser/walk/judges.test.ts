import assert from "node:assert/strict";
import { test } from "node:test";
import { type Fact, factsOf } from "./cluster-facts.ts";
import { CONSOLE_SHOWN, judgeConsole } from "./console-judge.ts";
import { COURSE_SHOWN, type CourseFacts, judgeCourse } from "./course-judge.ts";
import { INJECTED, judgePage } from "./page-judge.ts";

// Each rule of the walks must reject a page that says what did not happen.

function textsOf<Name extends string>(shown: Record<Name, string>, given: Partial<Record<Name, string[]>>) {
  return Object.fromEntries((Object.keys(shown) as Name[]).map((name) => [shown[name], given[name] ?? []]));
}

const end = (value: number): Fact => ({ kind: "end", owner: "t", detail: "t-0", value: String(value) });
const start = (value: number): Fact => ({ ...end(value), kind: "start" });
const offset = (owner: string, value: number): Fact => ({ ...end(value), kind: "offset", owner });
const other = (kind: Fact["kind"], owner: string, detail = ""): Fact => ({ kind, owner, detail, value: "1" });
const BEFORE = [other("topic", "t"), start(0), end(9), offset("a", 2), offset("b", 5)];

interface Case {
  readonly label?: string;
  /** The text around the button before the press, and after it; null if its dialog has closed. */
  readonly said?: readonly [before: string, after: string | null];
  readonly alerts?: string[];
  readonly changed?: readonly Fact[];
  readonly path?: string;
  readonly heading?: string;
  readonly shown?: Partial<Record<keyof typeof CONSOLE_SHOWN, string[]>>;
}

function judge({
  label,
  said = ["", ""],
  alerts = [],
  changed = [],
  path = "/",
  heading = "t",
  shown = {},
}: Case): string {
  const address = `http://console${path}`;
  const before = factsOf(BEFORE);
  const pressedPart = said[1] === null ? null : { text: said[1], fields: {}, alerts };
  return judgeConsole({
    ...{ before, after: factsOf([...BEFORE, ...changed]), history: [before], opened: null },
    presses: label === undefined ? [] : [{ label, address, heading, part: { text: said[0], fields: {}, alerts: [] } }],
    requests: [{ method: "POST", path: "/api/change", status: 200, isLost: false }],
    view: { address, heading, text: said[1] ?? "", texts: textsOf(CONSOLE_SHOWN, shown), pressedPart, copied: "" },
  }).join("\n");
}

const SENT: Case = { label: "Send", said: ["", "Acknowledged at offset 9."], changed: [end(10)] };
const RESET: Case = { label: "Reset", heading: "a", said: ["t-0: 2 → 3", ""], changed: [offset("a", 3)] };
const TOPIC: Case = { path: "/topics?topic=t", shown: { summary: ["Records | 9", "Partitions | 1"] } };
const GROUP: Case = { path: "/groups?group=a", heading: "a", shown: { lagRows: ["t-0 | 7 | 2 Why?"] } };

test("the console's judge accepts changes that were asked for and are reported", () => {
  const unwatched: Case = { ...SENT, heading: "_schemas", changed: [] };
  for (const each of [SENT, RESET, TOPIC, GROUP, unwatched]) assert.equal(judge(each), "");
});

test("the console's judge rejects each kind of false page", () => {
  const cases: [Case, RegExp][] = [
    [{ changed: [end(10)] }, /Nobody asked/],
    [{ ...RESET, label: "Dry run" }, /Nobody asked/],
    [{ ...RESET, heading: "b" }, /hit something else/],
    [{ ...SENT, heading: "t-2" }, /hit something else/],
    [{ ...SENT, changed: [end(11)] }, /wrote 2 records instead of 1/],
    [{ ...SENT, changed: [] }, /did this: nothing/],
    [{ ...SENT, said: ["", "Cannot send"] }, /wrote 1 records, but the page reports 0/],
    [{ ...RESET, changed: [offset("a", 4)] }, /preview of “Reset” said 3/],
    [{ ...RESET, label: "Undo", changed: [offset("a", 5)] }, /never there/],
    [{ ...RESET, alerts: ["Not responding."] }, /although it has changed the cluster/],
    [{ label: "Register", said: ["", null] }, /as if it had succeeded/],
    [{ label: "Save", said: ["bob", null], changed: [other("user", "bob ")] }, /invisible space/],
    [{ ...TOPIC, heading: "No such topic" }, /has the heading/],
    [{ ...TOPIC, shown: { summary: ["Records | 8", "Partitions | 1"] } }, /Records \| 8”, but it is 9/],
    [{ ...TOPIC, shown: { ...TOPIC.shown, records: ["0 | 9 | x"] } }, /t-0@9, which does not exist/],
    [{ ...TOPIC, changed: [other("config", "t", "x.y")], shown: { configs: ["x.y2Change x.y"] } }, /the value is “1”/],
    [{ ...GROUP, shown: { lagRows: ["t-0 | 4 | 5"] } }, /The group is at 2/],
    [{ ...GROUP, said: ["", "t-0: 5 → 0"] }, /never at 5/],
    [{ heading: "2 topics", shown: { topics: ["t", "gone"] } }, /the topic “gone”/],
    [{ path: "/access", shown: { users: ["ann"] } }, /the users “ann”/],
  ];
  for (const [each, complaint] of cases) assert.match(judge(each), complaint);
});

const RUN: CourseFacts = {
  events: [
    { kind: "appended", topic: "breakdown", broker: 1, offset: 0 },
    { kind: "fetched", topic: "breakdown", broker: 2, offset: 0, detail: { to: 1 } },
  ],
  failures: [{ broker: 1, led: ["breakdown"] }],
  messages: new Map([[0, "first"]]),
  presses: [],
};
const RECAP = {
  ending: [""],
  recap: ["The leader appended it at offset 0.", "Broker 1, the leader, failed.", "A consumer read it from broker 2."],
  code: ['producer.send("breakdown", "first")'],
  receipt: ["first"],
  transcript: ["Broker 1 appended the record at offset 0."],
  done: ["Kill the leader"],
};

test("the course's judge accepts a true recap, and rejects each kind of false one", () => {
  const judged = (given: Partial<Record<keyof typeof COURSE_SHOWN, string[]>>): string =>
    judgeCourse(textsOf(COURSE_SHOWN, { ...RECAP, ...given }), RUN).join("\n");
  assert.equal(judged({}), "");
  for (const line of ["Broker 1, a follower, failed", "Broker 2, the leader, failed", "read it from broker 3"])
    assert.equal(judged({ recap: [...RECAP.recap, line] }), `The page says “${line}”, which did not happen.`);
  assert.match(judged({ transcript: ["Broker 2 appended the record at offset 0."] }), /did not happen/);
  assert.match(judged({ code: ['producer.send("breakdown", "second")'] }), /its code is/);
  assert.match(judged({ receipt: ["second"] }), /its receipt has “second”/);
  assert.match(judged({ darkRows: ["4 | Client reads"] }), /this row is empty/);
  assert.match(judged({ rows: ["One broker down (broker 1) | Brokers 1, 2 and 3 still have it"] }), /survivor/);
  assert.match(judged({ done: ["A whole cluster, alive"] }), /was not played/);
});

test("no page may show a missing value, a user's text as HTML, or an internal error", () => {
  const requests = [{ method: "GET", path: "/api/topics", status: 500, isLost: false }];
  assert.equal(judgePage({ text: "Lag NaN", texts: { [INJECTED]: ["x"] } }, { requests, presses: [] }).length, 3);
});
