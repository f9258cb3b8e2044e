// Applies random files to a cluster, with interruptions, and compares the result with a model.

import assert from "node:assert/strict";
import { allAcls, formatAcl } from "../../src/admin/access/acls.ts";
import { describeQuotas, quotaClientsText } from "../../src/admin/access/quotas.ts";
import { describeUsers } from "../../src/admin/access/users.ts";
import type { Admin } from "../../src/admin/admin.ts";
import { planChanges } from "../../src/admin/apply/plan.ts";
import { Review } from "../../src/admin/apply/review.ts";
import { runPlan } from "../../src/admin/apply/run.ts";
import { describeConfigs } from "../../src/admin/configs.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { exportCluster } from "../../src/embedded/seed/seed-export.ts";
import { parseSeed } from "../../src/embedded/seed/seed-file.ts";
import { toYaml, yamlToJson } from "../../src/embedded/seed/seed-yaml.ts";
import { until } from "./cluster.ts";

const SECTIONS = ["topics", "groups", "users", "acls", "quotas"] as const;
const TOPIC_CONFIGS = {
  "retention.ms": ["86400000", "604800000", "9223372036854775807"],
  "cleanup.policy": ["delete", "compact,delete"],
  "min.cleanable.dirty.ratio": ["0.5", "0.25"],
};
const GROUP_CONFIGS = { "share.auto.offset.reset": ["earliest", "latest"], "consumer.session.timeout.ms": ["50000"] };

/** Values by "SECTION|OWNING NAME|DETAIL". */
type Facts = Map<string, string>;

/** Reads the facts about names with this prefix, without the code that plans. */
async function factsOf(admin: Admin, prefix: string, groups: readonly string[]): Promise<Facts> {
  const facts: Facts = new Map();
  const addConfigs = async (type: "topic" | "group", name: string) => {
    for (const { name: config, value, source } of await describeConfigs(admin, { type, name }))
      if (source === type) facts.set(`${type}s|${name}|${config}`, String(value));
  };
  for (const { name, partitions } of (await describeTopics(admin, null)).filter((each) =>
    each.name.startsWith(prefix),
  )) {
    facts.set(`topics|${name}|`, String(partitions.length));
    await addConfigs("topic", name);
  }
  for (const name of groups) await addConfigs("group", name);
  for (const { user } of await describeUsers(admin)) facts.set(`users|${user}|`, "");
  for (const acl of await allAcls(admin)) facts.set(`acls|${acl.resourceName}|${formatAcl(acl)}`, "");
  for (const { clients, limits } of (await describeQuotas(admin)).quotas)
    for (const { name, value } of limits)
      facts.set(`quotas|${clients[0].name}|${quotaClientsText(clients)} ${name}`, String(value));
  return facts;
}

/** Draws a file for these names, and returns it with the facts that it states. */
function drawFile(random: SeededRandom, names: readonly string[], before: Facts) {
  const facts: Facts = new Map();
  const some = <T>(list: readonly T[]) => list.filter(() => random.chance(0.5));
  const configsOf = (section: string, name: string, choices: Record<string, string[]>) => {
    const chosen = some(Object.entries(choices)).map(([config, values]) => [config, random.pick(values)]);
    for (const [config, value] of chosen) facts.set(`${section}|${name}|${config}`, value);
    return Object.fromEntries(chosen);
  };
  const draw = {
    topics: (name: string) => {
      const partitions = Number(before.get(`topics|${name}|`) ?? 1) + random.pick([0, 0, 1]);
      facts.set(`topics|${name}|`, String(partitions));
      return { name, partitions, configs: configsOf("topics", name, TOPIC_CONFIGS), records: ["sample"] };
    },
    groups: (name: string) => ({ name, configs: configsOf("groups", name, GROUP_CONFIGS) }),
    users: (name: string) => facts.set(`users|${name}|`, "") && [name, "secret"],
    acls: (name: string) => {
      const [principal, host, type] = [
        `User:${random.pick(names)}`,
        random.pick(["*", "10.0.0.7"]),
        random.pick(["topic", "group"]),
      ];
      const [prefixed, deny, operation] = [random.chance(0.3), random.chance(0.3), ["read", ...some(["describe"])]];
      for (const each of operation) {
        const text = `${deny ? "deny" : "allow"} ${principal} ${each} on ${type} ${name}`;
        facts.set(`acls|${name}|${text}${prefixed ? " (prefix)" : ""}${host === "*" ? "" : ` from ${host}`}`, "");
      }
      return { principal, host, operation, [type]: name, prefixed, deny };
    },
    quotas: (name: string) => {
      const limits = some(["producer_byte_rate", "consumer_byte_rate"]).map((limit) => [
        limit,
        random.pick([1e6, 2e6]),
      ]);
      for (const [limit, value] of limits) facts.set(`quotas|${name}|user ${name} ${limit}`, String(value));
      return { user: name, limits: Object.fromEntries(limits) };
    },
  };
  const sections = SECTIONS.filter(() => random.chance(0.8)).map((section) => {
    const entries = some(names).map((name) => draw[section](name));
    return [section, section === "users" ? Object.fromEntries(entries as string[][]) : entries];
  });
  return { file: Object.fromEntries(sections), facts };
}

/** Applies a file until nothing is left, and interrupts some of the runs. Returns the number of interruptions. */
async function converge(admin: Admin, text: string, prunes: boolean, random: SeededRandom): Promise<number> {
  const { wanted } = parseSeed(text);
  const target = { admin, subjects: () => assert.fail("The file has no schemas.") };
  for (let interruptions = 0; ; interruptions++) {
    const plan = await planChanges(target, wanted, { prunes, setsPasswords: false });
    assert.deepEqual((await Review.of(target, wanted, plan)).problems, []);
    const interruption = new AbortController();
    const onProgress = () => random.chance(0.15) && interruption.abort();
    const { failure, statuses } = await runPlan(target, wanted, plan, {
      prunes,
      signal: interruption.signal,
      onProgress,
    });
    if (failure === null) return interruptions;
    assert.equal(failure.message, "The run was interrupted.");
    // Apache Kafka reports a change a moment after it has confirmed it.
    const done = plan.changes.filter((change) => statuses.get(change) === "done");
    const keyOf = ({ type, action, name }: (typeof done)[number]) => `${action} ${type} ${name}`;
    const left = plan.changes.filter((change) => !done.includes(change)).map(keyOf);
    await until("a new plan has exactly what was not done", 30_000, async () => {
      const { changes } = await planChanges(target, wanted, { prunes, setsPasswords: false });
      assert.deepEqual(changes.map(keyOf), left);
      return true;
    });
  }
}

/** Applies three files in a row. `admin` must be a super user. Returns the number of interruptions. */
export async function searchApply(admin: Admin, seed: number): Promise<number> {
  const random = new SeededRandom(seed);
  const [prefix, owned] = [`s${seed}.`, `s${seed}.own.`];
  const names = ["own.a", "own.b", "own.c", "own", "other"].map((name) => prefix + name);
  let interruptions = 0;
  for (let round = 0; round < 3; round++) {
    const before = await factsOf(admin, prefix, names);
    const { file, facts } = drawFile(random, names, before);
    const prunes = random.chance(0.6);
    const text = JSON.stringify({ owns: [owned], ...file });
    interruptions += await converge(admin, text, prunes, random);
    const isPruned = ([section, name]: string[]) => prunes && section in file && name.startsWith(owned);
    const expected = new Map([...[...before].filter(([key]) => !isPruned(key.split("|"))), ...facts]);
    assert.deepEqual(await factsOf(admin, prefix, names), expected, `seed ${seed}, prune ${prunes}: ${text}`);
  }
  for (const prefixes of [[], [owned]]) {
    const { wanted } = parseSeed(yamlToJson(toYaml((await exportCluster(admin, SECTIONS, prefixes)).file)));
    const target = { admin, subjects: () => assert.fail("An export has no schemas.") };
    assert.deepEqual((await planChanges(target, wanted, { prunes: true, setsPasswords: false })).changes, []);
    const exported = (await factsOf(admin, prefix, []))
      .keys()
      .filter((key) => /^topics\|.*\|$/.test(key) && key.includes(prefixes[0] ?? prefix));
    assert.equal(wanted.topics?.filter(({ name }) => name.startsWith(prefix)).length ?? 0, [...exported].length);
  }
  return interruptions;
}
