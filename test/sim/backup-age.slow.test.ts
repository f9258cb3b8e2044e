import assert from "node:assert/strict";
import { test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { type BackupReport, reportBackup } from "../../src/admin/backup/backup-report.ts";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { MomentAge } from "../../src/backup/rounds/moment-age.ts";
import { momentText, type Round } from "../../src/backup/rounds/round.ts";
import { lastReportOf } from "../../src/backup/standby/standby.ts";
import { MemoryStore } from "../support/memory-store.ts";
import { RoundsScene } from "./backup-rounds-scene.ts";

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];

async function look({ scene: { simulated } }: RoundsScene): Promise<{ ageMs: number; alerts: string[] }> {
  await simulated.pass(500);
  const { backupAgeMs, findings } = await simulated.admin(clusterStatus);
  const alerts = findings.flatMap(({ cause, message }) => (cause === "backup-old" ? message : []));
  return { ageMs: backupAgeMs ?? -1, alerts };
}

function configure(rounds: RoundsScene, values: Record<string, string | null>): Promise<unknown> {
  const changes = Object.entries(values).map(([name, value]) => ({ name, value }));
  return rounds.do((admin) => alterConfigs(admin, parseResource("broker"), changes));
}

function withClock(rounds: RoundsScene, skewMs: () => number): Promise<Admin> {
  return rounds.do(async (admin) => {
    const servers = (await admin.metadata([])).brokers.map(({ host, port }) => `${host}:${port}`).join();
    const wallMs = (): number => admin.runtime.wallMs() + skewMs();
    return Admin.connect(servers, "backup", undefined, Object.assign(Object.create(admin.runtime), { wallMs }));
  });
}

test("a place whose writer has stopped is reported while another goes on, until it is forgotten", async () => {
  const rounds = await RoundsScene.start();
  await configure(rounds, { "holdfast.backup.max.age.ms": "130000" });
  const local = await rounds.run();
  const offsite = await rounds.run({ store: Object.assign(new MemoryStore(), { location: "off\u001bsite" }) });
  await offsite.stop();
  await rounds.scene.simulated.pass(140_000);
  const { ageMs, alerts } = await look(rounds);
  assert.ok(ageMs > 140_000);
  assert.match(alerts.join("\n"), /^The last complete backup in off\\u001bsite is overdue[^\n]*$/);
  await configure(rounds, { [/config delete broker (\S+)`/.exec(alerts[0])?.[1] ?? assert.fail()]: null });
  assert.deepEqual((await look(rounds)).alerts, []);
  await local.stop();
});

test("create hides neither another place nor run, and a new directory for each backup leaves no alert", async () => {
  const rounds = await RoundsScene.start();
  const overdue = async (hours: number, report: Omit<BackupReport, "takenAt">): Promise<string[]> => {
    const takenAt = Math.round(rounds.admin.runtime.wallMs()) - hours * HOUR_MS;
    assert.equal(await rounds.do((admin) => reportBackup(admin, { ...report, takenAt })), null);
    return (await look(rounds)).alerts.map((text) => /in (\S+) is overdue/.exec(text)?.[1] ?? text);
  };
  assert.deepEqual(await overdue(30, { location: "/monday", isFirst: true }), ["/monday"]);
  assert.deepEqual(await overdue(29, { location: "/tuesday", isFirst: true }), ["/tuesday"]);
  assert.deepEqual(await overdue(28, { location: "/tuesday" }), ["/tuesday"]);
  assert.deepEqual(await overdue(0, { location: "/other", isFirst: true }), ["/tuesday"]);
  assert.deepEqual(await overdue(0, { location: "/tuesday" }), []);
  assert.deepEqual(await overdue(1, { location: "/tuesday", intervalMs: 5000 }), ["/tuesday"]);
  assert.deepEqual(await overdue(0, { location: "/tuesday" }), ["/tuesday"]);
  assert.deepEqual(await overdue(0, { location: "/busy", intervalMs: 5000 }), ["/tuesday"]);
  assert.deepEqual(await overdue(30, { location: "/busy" }), ["/tuesday"]);
  assert.deepEqual(await overdue(0, { location: "/busy" }), ["/tuesday"]);
  await configure(rounds, { "holdfast.backup.interval.ms": null });
  assert.deepEqual((await look(rounds)).alerts, []);
});

test("a promoted cluster, and one with a report from the future, alert until they are backed up", async () => {
  const rounds = await RoundsScene.start();
  const round = await rounds.base();
  const incomplete = { flaw: "t-0 had no leader", chain: { ...round.chain, spans: [] } };
  for (const change of [
    ...[-6, 120].map((minutes) => ({ takenAt: round.takenAt + minutes * MINUTE_MS })),
    incomplete,
  ]) {
    const records = lastReportOf({ ...round, ...change });
    for (const { kind, value } of records)
      if (kind === "ConfigRecord") await configure(rounds, { [value.name]: value.value });
    assert.match((await look(rounds)).alerts.join(), /^The last complete backup is overdue: .* every 5 minutes/);
  }
  const { stop } = await rounds.run();
  assert.deepEqual((await look(rounds)).alerts, []);
  await stop();
});

for (const hours of [-2, 2]) {
  test(`a writer whose clock jumps by ${hours} hours changes neither the moments' times nor the age`, async () => {
    const rounds = await RoundsScene.start();
    const { simulated } = rounds.scene;
    let skewMs = 0;
    const { stop } = await rounds.run({ admin: await withClock(rounds, () => skewMs), intervalMs: 1000 });
    const states: [at: number, records: string][] = [];
    for (const [record, skew] of Object.entries({ a: 0, b: hours, c: 0, d: hours })) {
      skewMs = skew * HOUR_MS;
      await rounds.write(record);
      await simulated.pass(3000);
      states.push([Math.floor(rounds.admin.runtime.wallMs()), `${states.at(-1)?.[1] ?? ""} ${record}`.trim()]);
    }
    await simulated.pass(MINUTE_MS);
    await stop();
    for (const [at, records] of states) assert.equal(await rounds.restored({ at }), records);
    const { ageMs, alerts } = await look(rounds);
    assert.ok(ageMs >= 500 && ageMs < 2 * MINUTE_MS && alerts.length === 0, String(ageMs));
  });

  test(`among moments that an earlier writer dated ${hours} hours wrong, --at is right or names the choices`, async (context) => {
    const rounds = await RoundsScene.start();
    const take = rounds.source.take.bind(rounds.source);
    let skewMs = 0;
    context.mock.method(rounds.source, "take", () => take().then((cut) => ({ ...cut, takenAt: cut.takenAt + skewMs })));
    await rounds.base();
    const written: [Round, string][] = [];
    for (const [record, skew] of Object.entries({ a: 0, b: 0, c: hours, d: 0, e: 0 })) {
      skewMs = skew * HOUR_MS;
      await rounds.write(record);
      written.push([await rounds.round(), `${written.at(-1)?.[1] ?? ""} ${record}`.trim()]);
    }
    for (const [{ takenAt: at }, records] of written) assert.equal(await rounds.restored({ at }), records);
    for (const [{ takenAt }, records] of [written[0], written[3]])
      assert.equal(await rounds.restored({ at: takenAt + 1 }), records);
    assert.equal(await rounds.restored(), "a b c d e");
    await assert.rejects(rounds.restored({ at: written[2][0].takenAt + 1 }), {
      message: /is uncertain, because a clock was wrong/,
      advice: new RegExp(`--at ${momentText(written[2][0].takenAt)}`),
    });
  });
}

test("a writer whose clock is behind does not shorten the day for which a restore can go on reading", async () => {
  const rounds = await RoundsScene.start();
  const { scene, store } = rounds;
  await scene.backUp();
  const reading = await Backup.open(store);
  await scene.send("orders", 1);
  const late = await withClock(rounds, () => -48 * HOUR_MS);
  await rounds.do(() => createBackup(late, store, { keep: 1 }));
  await scene.backUp();
  assert.deepEqual([await scene.intact(), await reading.verify()], [[3], []]);
});

test("run warns if a clock that is behind delays --keep-for", async () => {
  const rounds = await RoundsScene.start();
  const { said, stop } = await rounds.run({ admin: await withClock(rounds, () => -48 * HOUR_MS), keepMs: HOUR_MS });
  await stop();
  assert.match(said.join(), /is 2 days behind. --keep-for goes by that clock/);
});

test("a standby's age grows although its last moment is dated in the future", () => {
  let nowMs = 10 * HOUR_MS;
  const age = new MomentAge({ wallMs: () => nowMs, monotonicNs: () => nowMs * 1e6, later: () => assert.fail() });
  age.onSeen(nowMs - 7000);
  assert.equal(age.ms(), 7000);
  age.onSeen(nowMs + 2 * HOUR_MS);
  nowMs += 6 * MINUTE_MS;
  assert.equal(age.ms(), 6 * MINUTE_MS);
});
