import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { read, root } from "../house/source.ts";
import { until } from "../support/cluster.ts";
import { sectionsForMachines } from "./machines/guides.ts";
import { canCreateMachines, Workstation } from "./machines/workstation.ts";

const alerts = read("deploy/alerts.yml");
const { panels } = JSON.parse(read("deploy/dashboard.json")) as { panels: { targets: { expr: string }[] }[] };
const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
const scratch = mkdtempSync(join(tmpdir(), "holdfast-deploy-"));
after(() => rmSync(scratch, { recursive: true }));

function captures(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, first]) => first);
}

function unless(isMet: boolean, reason: string): string | false {
  return isMet || process.env.CI === "true" ? false : reason;
}

function unlessInstalled(program: string): string | false {
  return unless(spawnSync(program, ["--version"]).status === 0, `${program} is not on the PATH`);
}

function outputOf(program: string, ...args: string[]): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: "utf8" });
  assert.equal(status, 0, error ?? stdout + stderr);
  return stdout + stderr;
}

test("Prometheus accepts the alerts and the dashboard's queries", { skip: unlessInstalled("promtool") }, () => {
  for (const name of ["prometheus.yml", "alerts.yml"]) cpSync(join(root, "deploy", name), join(scratch, name));
  for (const name of ["holdfast-ca.pem", "holdfast-metrics-token"]) writeFileSync(join(scratch, name), "");
  assert.match(outputOf("promtool", "check", "config", join(scratch, "prometheus.yml")), /\d+ rules found/);
  const rules = queries.map((expr, i) => ({ record: `panel${i}`, expr: expr.replaceAll("$__rate_interval", "1m") }));
  const path = join(scratch, "dashboard.yml");
  writeFileSync(path, JSON.stringify({ groups: [{ name: "dashboard", rules }] }));
  outputOf("promtool", "check", "rules", path);
});

test("a third restart within an hour alerts, although every scrape succeeds", {
  skip: unlessInstalled("promtool"),
}, () => {
  const series = (instance: string, values: string) => ({
    series: `process_start_time_seconds{job="holdfast",instance="${instance}"}`,
    values,
  });
  const check = {
    expr: 'count by (instance) (ALERTS{alertname="NodeRestarting"})',
    eval_time: "40m",
    exp_samples: [{ labels: '{instance="looping"}', value: 1 }],
  };
  const inputs = [series("looping", "1x10 2x10 3x10 4x10"), series("upgraded", "1x10 2x10 3x20")];
  const tests = [{ interval: "1m", input_series: inputs, promql_expr_test: [check] }];
  const path = join(scratch, "restarts.yml");
  writeFileSync(path, JSON.stringify({ rule_files: [join(root, "deploy", "alerts.yml")], tests }));
  outputOf("promtool", "test", "rules", path);
});

test("a broker alerts until some standby follows it", { skip: unlessInstalled("promtool") }, () => {
  const input_series = [
    ["a", 1, "1x40"],
    ["a", 2, "0x40"],
    ["b", 1, "_x20 0x20"],
    ["b", 2, "_x20 1x20"],
  ].map(([instance, broker, values]) => ({
    series: `holdfast_standby_follows_broker{job="holdfast-standby",instance="${instance}",broker="${broker}"}`,
    values,
  }));
  const expr = 'count by (broker) (ALERTS{alertstate="firing",alertname="StandbyLacksBroker"})';
  const promql_expr_test = [
    { expr, eval_time: "15m", exp_samples: [{ labels: '{broker="2"}', value: 1 }] },
    { expr, eval_time: "35m", exp_samples: [] },
  ];
  const tests = [{ interval: "1m", input_series, promql_expr_test }];
  const path = join(scratch, "standby.yml");
  writeFileSync(path, JSON.stringify({ rule_files: [join(root, "deploy", "alerts.yml")], tests }));
  outputOf("promtool", "test", "rules", path);
});

test("the loss of one node wakes nobody, but the loss of all does", { skip: unlessInstalled("promtool") }, () => {
  const input_series = [
    ['up{job="holdfast",instance="a"}', "0x40"],
    ['up{job="holdfast",instance="b"}', "1x20 0x20"],
    ['kafka_controller_kafkacontroller_activecontrollercount{job="holdfast",instance="b"}', "1x20 stale"],
    ...["broker-missing", "controller-missing", "under-replicated"].map((cause) => [
      `holdfast_health{job="holdfast",cause="${cause}"}`,
      "1x20 stale",
    ]),
  ].map(([series, values]) => ({ series, values }));
  const expr = 'count by (alertname) (ALERTS{alertstate="firing",wake="yes"})';
  const promql_expr_test = [
    { expr, eval_time: "20m", exp_samples: [] },
    { expr, eval_time: "23m", exp_samples: [{ labels: '{alertname="NoController"}', value: 1 }] },
  ];
  const tests = [{ interval: "1m", input_series, promql_expr_test }];
  const path = join(scratch, "waking.yml");
  writeFileSync(path, JSON.stringify({ rule_files: [join(root, "deploy", "alerts.yml")], tests }));
  outputOf("promtool", "test", "rules", path);
});

test("the unit restarts a node after every failure, however often", () => {
  const settings = captures(read("deploy/holdfast.service"), /^((?:Restart|StartLimit|SuccessExit).*)$/gm);
  assert.deepEqual(settings, ["StartLimitIntervalSec=0", "Restart=on-failure", "RestartSec=5"]);
});

test("systemd accepts the units", { skip: unlessInstalled("systemd-analyze") }, () => {
  for (const name of ["holdfast.service", "holdfast-backup.service", "holdfast-standby.service"]) {
    const path = join(scratch, name);
    // The program must exist.
    writeFileSync(path, read(`deploy/${name}`).replace("/usr/local/bin/holdfast", process.execPath));
    assert.doesNotMatch(outputOf("systemd-analyze", "verify", path), /holdfast[\w-]*\.service/);
  }
});

const skip = unless(canCreateMachines(), "it needs root on Linux, and the programs unshare and ip");

test("the guide works on three machines", { skip }, async (context) => {
  const workstation = new Workstation();
  context.after(() => workstation.close());
  const run = (commands: string): Promise<string> => workstation.run(commands);
  const sections = sectionsForMachines();
  const follow = (title: string): Promise<string> => {
    const at = sections.findIndex((section) => section.title === title);
    assert.ok(at >= 0, title);
    return run(sections.splice(at, 1)[0].commands);
  };
  const get = (id: number, path: string, login = '--oauth2-bearer "$(cat metrics-token)"'): Promise<string> =>
    run(`curl -sS -w '%{http_code}' --cacert ca.pem ${login} https://kafka-${id}:9095${path}`);
  const getPlain = (path: string, login = ""): Promise<string> =>
    run(`curl -sS -w '%{http_code}' ${login} http://kafka-1:9095${path}`);

  await context.test("the new cluster is durable, and serves a client over TLS", async () => {
    for (const title of ["Install", "Create the certificates", "Configure and start"]) await follow(title);
    assert.match(await follow("Connect"), /You can stop one node\./);
    assert.match(await follow("Give an application a login"), /Using cluster production .*^hello$/ms);
    const audit = await run("for n in 1 2 3; do ssh root@kafka-$n cat /var/lib/holdfast/audit.log; done");
    assert.match(audit, /"event":"change".*"principal":"User:admin".*"CreateTopics".*"orders"/);
    assert.match(audit, /"event":"login".*"principal":"User:shop"/);
    assert.match(await get(1, "/metrics"), /^holdfast_ack_after_fsync 1$/m);
  });

  await context.test("metrics and events need TLS and a login, which the commands and the console have", async () => {
    const admin = '--user "admin:$(cat admin-password)"';
    assert.match(await get(1, "/metrics", admin), /topic="orders".*200$/s);
    for (const path of ["/metrics", "/events", "/clock"]) {
      assert.match(await get(1, path, ""), /^Log in .*\n401$/);
      assert.match(await getPlain(path, admin), /^This needs a login over TLS.*\n403$/);
    }
    assert.match(await get(1, "/events"), /401$/);
    const traced = await run(`holdfast topic create traced
      holdfast trace traced --send x --json --http kafka-1:9095,kafka-2:9095,kafka-3:9095`);
    assert.match(traced, /"key":"acknowledged".*"unreachableBrokers":\[\]/);
    await run("touch console.log; holdfast console --port 9081 > console.log 2>&1 & console=$!");
    await until("the console has the brokers' events", 60_000, async () => {
      const token = /token=(\S+)/.exec(await run("cat console.log"))?.[1];
      const events = `curl -s --max-time 1 --oauth2-bearer ${token} 'http://127.0.0.1:9081/api/events?since=0' || true`;
      return token !== undefined && /"kind":"user"|"kind":"group"/.test(await run(events));
    });
    await run("kill $console; wait $console || true");
  });

  await context.test(
    "Prometheus gets every metric of the alerts and the dashboard",
    {
      skip: unlessInstalled("prometheus"),
    },
    async () => {
      await follow("Monitor the three machines");
      const program = outputOf("sh", "-c", "command -v prometheus").trim();
      const options = "--config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090";
      await run(`sed -i s/15s/2s/ prometheus/prometheus.yml
      (cd prometheus && exec ${program} ${options} > log 2>&1) & prometheus=$!`);
      const ask = (path: string): Promise<string> => run(`curl -s 'http://127.0.0.1:9090/api/v1/${path}' || true`);
      await until(
        "all nodes are scraped",
        60_000,
        async () =>
          (await ask("query?query=sum(up)")).includes('"3"') ||
          assert.fail((await ask("targets")) + (await run("cat prometheus/log"))),
      );
      const exported = new Set(JSON.parse(await ask("label/__name__/values")).data);
      await run("kill $prometheus; wait $prometheus");
      // This cluster has no tiered storage or standby, and node_id is a label.
      const used = captures(
        [alerts, ...queries].join("\n"),
        /\b(?!holdfast_remote_|holdfast_standby_|node_id)([a-z]+_\w+)/g,
      );
      assert.ok(used.length > queries.length);
      assert.deepEqual(
        used.filter((name) => !exported.has(name)),
        [],
      );
    },
  );

  await context.test("while a machine is cut off, the others are ready but not safe to stop", async () => {
    await run("ip link set cable3 down");
    assert.match(await get(1, "/safe-to-stop"), /^not safe to stop\n.+\n503$/s);
    assert.equal(await getPlain("/safe-to-stop"), "not safe to stop\n503");
    assert.equal(await getPlain("/readyz"), "ready\n200");
    assert.match(await run("holdfast status --wait --wait-timeout 0 || echo $?"), /not safe to stop a node.*\n3\n$/s);
    await run("ip link set cable3 up");
  });

  await context.test("the upgrade restarts every node", async () => {
    assert.match(await follow("Rolling restart and rolling upgrade"), /You can stop one node\./);
    assert.equal(await follow("When it is safe to stop a node"), "safe to stop\n");
    for (const id of [1, 2, 3]) assert.equal(captures(workstation.journal(id), /(The node is ready)/g).length, 2);
  });

  await context.test("nearly full disks reject records until there is room again", async () => {
    await run(
      "for n in 1 2 3; do ssh root@kafka-$n 'fallocate -l $(($(df -k --output=avail /var/lib | tail -n 1) - 5000))K /var/lib/filler'; done",
    );
    for (const id of [1, 2, 3])
      await until(`broker ${id} notices`, 30_000, async () =>
        /^holdfast_disk_nearly_full\S+ 1$/m.test(await get(id, "/metrics")),
      );
    assert.match(await run("holdfast status"), /^Brokers 1, 2, 3 have a nearly full disk\. All 3 brokers are up/);
    assert.match(await run("holdfast consume orders --from-beginning --group late --max-messages 1"), /hello/);
    await run("touch produced; holdfast produce orders again > produced 2>&1 &");
    await until("the record is rejected", 30_000, async () => /is nearly full/.test(await run("cat produced")));
    await run("for n in 1 2 3; do ssh root@kafka-$n rm /var/lib/filler; done; wait $!");
  });

  await context.test(
    "a replaced disk gets the records and the cluster's setting, which status and doctor point out",
    async () => {
      await run("holdfast config alter broker holdfast.ack.after=write");
      await run("ssh root@kafka-3 'systemctl stop holdfast && mount -t tmpfs tmpfs /var/lib/holdfast'");
      assert.match(await follow("Replace a disk or a machine"), /acknowledges records before they are on disk/);
      assert.match(await get(3, "/metrics"), /^holdfast_ack_after_fsync 0$/m);
      assert.match(await run("holdfast doctor"), /^no {2}acknowledgements: .*holdfast\.ack\.after=fsync/m);
      const stored = await run("ssh root@kafka-3 'cat /var/lib/holdfast/data/orders-*/*.log'");
      assert.deepEqual(captures(stored, /(hello|again)/g).sort(), ["again", "hello"]);
    },
  );

  await context.test("yesterday's backup becomes a new cluster with its records and logins", async () => {
    await run(`holdfast backup create backups
      holdfast produce orders today
      holdfast backup create backups`);
    assert.match(await follow("Choose a restore point"), /^ID +TAKEN.*^Verified backup 1 of /ms);
    const restored = await follow("With systemd");
    assert.equal(captures(restored, /^(Restored backup 1) /gm).length, 3, restored);
    const [clusterId] = captures(restored, /new cluster's id is (\S+)\./g);
    assert.match(await follow("Check the cluster"), new RegExp(`^Cluster ${clusterId},.*^hello$`, "ms"));
    const records = await run("holdfast consume orders --from-beginning --command-config shop.properties");
    assert.deepEqual(captures(records, /^(hello|again|today)$/gm).sort(), ["again", "hello"]);
  });
  if (!unlessInstalled("prometheus")) assert.deepEqual(sections, [], "every section with commands was followed");
});
