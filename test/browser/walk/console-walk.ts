import { createAcl } from "../../../src/admin/access/acls.ts";
import { replacePassword } from "../../../src/admin/access/users.ts";
import type { Admin } from "../../../src/admin/admin.ts";
import { isInSync, waitOnEveryBroker } from "../../../src/admin/every-broker.ts";
import { commitOffsets } from "../../../src/admin/groups/groups.ts";
import { SchemaRegistry } from "../../../src/admin/registry/schema-registry.ts";
import type { Subjects } from "../../../src/admin/registry/subjects.ts";
import { createTopic } from "../../../src/admin/topics/topics.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { produceRecords } from "../../../src/embedded/records.ts";
import { DeadLetterTopic } from "../../support/dead-letters.ts";
import { HANG_MS } from "../pages.ts";
import { type Facts, readFacts } from "./cluster-facts.ts";
import { CONSOLE_SHOWN, changesOf, judgeConsole, mayWrite, mentions } from "./console-judge.ts";
import { INJECTED, judgePage, MARKUP } from "./page-judge.ts";
import type { Tab, TabOptions } from "./tab.ts";
import type { Control, View } from "./view.ts";
import { connectAdmin, explainFailure, openSite, requireNoComplaints } from "./walk.ts";
import { type Habits, Walker } from "./walker.ts";

const STEPS = 25;
const ODD_TOPICS = ["2024.10", "1e3", "true", "null", "007", "-0", "Orders", "a.b_c"];
const ODD_GROUPS = ["1.50", "false", "billing/eu", "50% & more?", "zahlungsläufe #1", MARKUP, "[1]"];
const ODD_TEXTS = [
  "",
  "x",
  "bob ",
  " ann",
  "ann",
  "User:ann",
  "user:carl",
  "shop.*",
  '{"id":1}',
  '{"id":1',
  "é😀",
  MARKUP,
];
const NUMBERS = ["0", "1", "1", "2", "2", "3", "4", "10", "-1", "-3", "1.5", ""];
/** Small limits would rightly make the brokers useless. */
const LIMITS = ["86400000", "100000000", "100000000", "-1", "true", "many", ""];
const SCHEMAS = [[], [{ name: "note", type: "string", default: "" }], [{ name: "sum", type: "int", default: 0 }]].map(
  (more) => JSON.stringify({ type: "record", name: "Order", fields: [{ name: "id", type: "int" }, ...more] }),
);
const PAGES = [
  "overview",
  "topics",
  "groups",
  "brokers?broker=1",
  "access",
  "access",
  "undo",
  "schemas?subject=ledger-value",
];
const PROPERTIES = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

interface Names {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
}

export const CONSOLE_TAB: TabOptions = {
  holdsTimers: true,
  patienceMs: HANG_MS,
  allowedPaths: /^\/(?!$|learn|tab|api)/,
  selectors: [...Object.values(CONSOLE_SHOWN), INJECTED],
};

/** Walks through the console's pages on a new cluster. Returns the number of steps that changed the cluster. */
export async function walkConsole(tab: Tab, seed: number): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const random = new SeededRandom(seed);
  const { cluster, origin, registryUrl } = await openSite(stack, PROPERTIES);
  const admin = await connectAdmin(cluster);
  stack.defer(() => admin.close());
  const { subjects } = new SchemaRegistry(new URL(registryUrl));
  const names = await furnish(admin, subjects, random);
  await tab.enter(stack, origin, random.chance(0.2) ? 390 : 1280);
  const history: Facts[] = [await readFacts(cluster, admin, subjects)];
  const walker = new Walker(tab, habitsFor(names, history), random.next());
  const judged = async (act: () => Promise<void>, isLast = false): Promise<void> => {
    const before = history[history.length - 1];
    await act();
    const log = tab.takeLog();
    // A page may repeat a lost request after a pause, which still belongs to this step.
    for (let { requests } = log; requests.some((each) => each.isLost || mayWrite(each)) && log.requests.length < 200;) {
      await walker.look(true);
      ({ requests } = tab.takeLog());
      log.requests.push(...requests);
    }
    let after = before;
    let isRead = !isLast && !log.requests.some(mayWrite);
    await requireNoComplaints(walker, async () => {
      if (!isRead) after = await readFacts(cluster, admin, subjects);
      isRead = false;
      const { view, opened } = walker;
      const [waiting] = /(Loading \S+|Working|Sending) …/.exec(view.text) ?? [];
      return [
        ...judgeConsole({ ...log, before, after, history, opened, view }),
        ...judgePage(view, log),
        ...(waiting === undefined ? [] : [`The page still says “${waiting}”.`]),
      ];
    });
    const changes = changesOf({ before, after });
    if (changes.length > 0)
      walker.steps.push(
        `(this changed ${[...new Set(changes.map(({ kind, owner }) => `${kind} “${owner}”`))].join(", ")})`,
      );
    if (after !== before) history.push(after);
  };
  await explainFailure(`console:${seed}`, tab, walker, async () => {
    await judged(() => walker.open(anyPath(names, random)));
    for (let step = 1; step <= STEPS; step++) await judged(() => walker.step(), step === STEPS);
  });
  return walker.steps.filter((each) => each.startsWith("(this changed")).length;
}

/** Creates things that resemble each other. No two groups have the same offset in a partition. */
async function furnish(admin: Admin, subjects: Subjects, random: SeededRandom): Promise<Names> {
  const letters = await DeadLetterTopic.create(admin, "orders", 3);
  const isOdd = random.chance(0.5);
  const topics = ["orders", "orders-2", isOdd ? random.pick(ODD_TOPICS) : "order"];
  for (const name of topics.slice(1))
    await createTopic(admin, { name, partitions: 1, replicationFactor: 3 }, {}, false);
  await waitOnEveryBroker(admin, topics, isInSync, HANG_MS);
  const records = (partition: number) =>
    Array.from({ length: 12 }, (_, id) => ({ partition, key: `k${id}`, value: { id } }));
  for (const topic of topics) await produceRecords(admin, topic, records(0), {});
  await produceRecords(admin, "orders", records(1).slice(4), {});
  await letters.add([
    { value: '{"id":100}' },
    { value: '{"id":101}', offset: 9998 },
    { value: "broken", partition: 1 },
  ]);
  const groups = ["billing", "billing-2", isOdd ? random.pick(ODD_GROUPS) : "Billing"];
  for (const [index, group] of groups.entries())
    await commitOffsets(
      admin,
      group,
      [0, 1].map((partition) => ({ topic: "orders", partition, before: null, after: 2 + 2 * index + partition })),
    );
  for (const schema of SCHEMAS.slice(0, 2))
    await subjects.register("ledger-value", { type: "AVRO", schema, references: [] });
  await replacePassword(admin, "ann", "secret", "SCRAM-SHA-512");
  await createAcl(admin, {
    ...{ permission: "allow", principal: "User:ann", host: "*", operation: "read" },
    ...{ resourceType: "topic", resourceName: "orders", patternType: "literal" },
  });
  return { topics, groups };
}

function anyPath({ topics, groups }: Names, random: SeededRandom): string {
  const topic = `/topics?topic=${encodeURIComponent(random.pick(topics))}`;
  const group = `/groups?group=${encodeURIComponent(random.pick(groups))}`;
  return random.pick([
    topic,
    topic,
    group,
    group,
    "/topics?topic=orders-dlt&tab=dead-letters",
    `/${random.pick(PAGES)}`,
    `/${random.pick(PAGES)}`,
  ]);
}

function habitsFor(names: Names, history: readonly Facts[]): Habits {
  return {
    mainWeight: 3,
    focusChance: 0.25,
    leaveChance: 0.14,
    troubleChance: 0.65,
    valueFor: (field, view, random) => valueFor(field, view, random, names, history),
    similarPath({ address }, random) {
      const url = new URL(address);
      const kind = (["topic", "group"] as const).find(
        (each) => url.pathname === `/${each}s` && url.searchParams.has(each),
      );
      if (kind === undefined || random.chance(0.4)) return anyPath(names, random);
      url.searchParams.set(kind, random.pick(names[`${kind}s`]));
      return url.pathname + url.search;
    },
  };
}

function valueFor(
  { label, type, part }: Control,
  view: View,
  random: SeededRandom,
  names: Names,
  history: readonly Facts[],
): string {
  if (/confirm/.test(label) || (label === "Name" && /to confirm/.test(view.text))) {
    const known = new Set(history.flatMap((facts) => Array.from(facts.values(), ({ owner }) => owner)));
    const [meant] = [part, view.heading].flatMap((text) =>
      [...known].filter((name) => name !== "" && mentions(text, name)),
    );
    if (meant !== undefined && random.chance(0.9)) return meant;
  }
  if (type === "datetime-local") return random.pick(["2020-02-29T12:00", "2099-01-01T00:00", ""]);
  if (/^New value/.test(label) || /quota/i.test(part)) return random.pick(LIMITS);
  if (type === "number" && random.chance(0.5)) return /partition/i.test(label) ? "0" : "3";
  if (type === "number") return random.pick(NUMBERS);
  if (type === "textarea" && /schema/i.test(label)) return random.pick([...SCHEMAS, "{"]);
  if (/^principal/i.test(label) && random.chance(0.7)) return "User:bob";
  if (/^group/i.test(label)) return random.pick(names.groups);
  return random.pick(random.pick([ODD_TEXTS, ODD_TEXTS, names.topics, ODD_TOPICS]));
}
