import assert from "node:assert/strict";
import { test } from "node:test";
import { CAUSE_NAMES, type Cause, finding } from "../../core/server/health/findings.ts";
import { clientAbilities } from "./abilities.ts";
import { describeIncident, findIncidents } from "./incidents.ts";
import { ordered } from "./summary.ts";

function told(...found: (readonly [Cause, number?])[]): string[] {
  const findings = ordered(found.map(([cause, node]) => finding(cause, node ?? null, `${cause} ${node}`)));
  return findIncidents(findings).map((each) =>
    [describeIncident(each).headline, ...each.effects.map(({ cause }) => cause)].join(" > "),
  );
}

test("effects are grouped under the fault that explains them, and other faults stay apart", () => {
  assert.deepEqual(told(["under-replicated"], ["broker-missing", 2], ["disk-hung", 2]), [
    "Broker 2 has a disk that hangs > under-replicated > broker-missing",
  ]);
  assert.deepEqual(told(["no-controller"], ["broker-unreachable", 2], ["broker-missing", 3], ["disk-full", 1]), [
    "Brokers 2 and 3 are down > no-controller",
    "Broker 1 is out of disk space",
  ]);
  assert.deepEqual(told(["no-controller"], ["broker-behind", 2]), ["There is no controller", "Broker 2 is behind"]);
});

test("a broker that is down explains why writes wait for it, so its disk is not blamed", () => {
  assert.deepEqual(told(["partitions-stalled", 2], ["leader-unreachable", 2], ["broker-unreachable", 2]), [
    "Broker 2 does not respond > leader-unreachable > partitions-stalled",
  ]);
  assert.deepEqual(told(["partitions-stalled", 1], ["broker-missing", 2]), ["Broker 2 is down", "Writes are stalled"]);
});

test("of any two problems, each is told exactly once, and every incident has a cause", () => {
  const problems = CAUSE_NAMES.map((cause) => finding(cause, 1, cause)).filter(({ level }) => level === "problem");
  for (const pair of problems.flatMap((a) => problems.map((b) => ordered([a, b])))) {
    const incidents = findIncidents(pair);
    assert.equal(incidents.flatMap(({ causes, effects }) => [...causes, ...effects]).length, pair.length);
    for (const each of incidents) assert.doesNotMatch(Object.values(describeIncident(each)).join(), /WHO|\[/);
  }
});

test("clients are not promised anything if a problem's effects are unknown", () => {
  const all = { working: 4, failing: 0, unknown: 0 };
  const facts = {
    hasController: true,
    brokers: [],
    readable: { fromLeader: 4, fromReplica: 0 },
    availability: { read: all, write: all, commit: all },
  };
  const works = (cause: Cause): string =>
    clientAbilities({ ...facts, findings: [finding(cause, 1, "")] })
      .map((each) => each.works)
      .join();
  assert.deepEqual(
    [works("broker-missing"), works("heap-full"), works("certificate-expired")],
    ["yes,yes,yes", "yes,partly,unknown", "partly,partly,unknown"],
  );
});
