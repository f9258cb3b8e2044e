// What can be checked without Kubernetes. test/kubernetes runs the chart on real pods.

import assert from "node:assert/strict";
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { parseProperties } from "../../src/core/config/properties.ts";
import { readSeedFile } from "../../src/embedded/seed/seed-file.ts";
import { CHART, filesOf, folderWith, helm, type Manifests, outputOf, podOf, preparePod, ROOT, render } from "./helm.ts";

const read = (...parts: string[]): string => readFileSync(join(...parts), "utf8");

const EVERY_OPTION = {
  replicaCount: 4,
  config: { "log.retention.bytes": 10_000_000_000, "super.users": "User:CN=a\\,b", "auto.create.topics.enable": false },
  auth: { users: ["my-shop.eu"] },
  seed: { topics: ["orders:3"], acls: [{ user: "my-shop.eu", operation: "write", topic: "orders" }] },
  externalAccess: {
    enabled: true,
    type: "NodePort",
    addresses: [0, 1, 2, 3].map((id) => `k.example:3000${id}`),
    tlsSecret: "public",
  },
  rack: { enabled: true },
  networkPolicy: { enabled: true },
  schemaRegistry: { enabled: true },
  console: { enabled: true },
  podAnnotations: { "sidecar.istio.io/inject": "false" },
  s3: { endpoint: "http://127.0.0.1:1", existingSecret: "keys" },
  tieredStorage: { enabled: true, bucket: "tiers", prefix: "a/" },
  backup: { enabled: true, url: "s3://backups/a" },
  metrics: { podMonitor: { enabled: true }, prometheusRule: { enabled: true }, job: "orders" },
};
const [defaults, everything] = [render({}), render(EVERY_OPTION)];

function property(manifests: Manifests, name: string): string | undefined {
  return parseProperties(filesOf(podOf(manifests), manifests)["server.properties"]).get(name)?.value;
}

/** Runs a pod's start script below `root`, with `format`, which checks the configuration, in place of `serve`. */
function start(manifests: Manifests, id: number, password = "pa$$;'w"): SpawnSyncReturns<string> & { root: string } {
  const files = ["admin", "broker", "my-shop.eu"].map((user) => [`etc/holdfast/auth/${user}-password`, password]);
  const { program, args, env, root } = preparePod(manifests, id, {
    ...Object.fromEntries(files),
    "bin/holdfast": `#!/bin/bash\nenv\nexec node "${ROOT}bin/holdfast.js" format "\${@:3}"`,
  });
  return { ...spawnSync(program, args, { env, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] }), root };
}

test("the chart passes Helm's strict lint with every option", () => {
  outputOf(helm(["lint", "--strict", CHART], EVERY_OPTION));
});

test("rendering again changes nothing, and renders no Secret", () => {
  assert.deepEqual(render({}), defaults);
  assert.doesNotMatch(Object.keys(everything).join(), /Secret/);
});

test("brokers, hook, test, backups and console all get podAnnotations", () => {
  assert.equal(JSON.stringify(everything).match(/"sidecar.istio.io\/inject":"false"/g)?.length, 5);
});

test("the hook can leave a service mesh that the brokers are in", () => {
  const manifests = render({ podAnnotations: { mesh: "on", team: "a" }, hookPodAnnotations: { mesh: "off" } });
  assert.deepEqual(manifests["Job/a-holdfast-prepare"].spec.template.metadata.annotations, { mesh: "off", team: "a" });
  assert.equal(podOf(manifests).metadata.annotations.mesh, "on");
  assert.equal(manifests["Pod/a-holdfast-test"].metadata.annotations.mesh, "on");
});

test("a fourth broker changes neither the running pods nor their cluster id", () => {
  const [before, after] = [defaults, render({ replicaCount: 4 })].map((each) => each["StatefulSet/a-holdfast"].spec);
  assert.deepEqual(after, { ...before, replicas: 4 });
});

test("the default node is a controller with TLS, logins, and its pod's memory limit", () => {
  const result = start(defaults, 2);
  assert.match(outputOf(result), /^KAFKA_PROCESS_ROLES=broker,controller$/m);
  assert.match(result.stdout, /^KAFKA_HOLDFAST_MEMORY_LIMIT_BYTES=1073741824$/m);
  assert.equal(result.stderr, "");
  assert.match(property(defaults, "listener.security.protocol.map") ?? "", /^(\w+:SASL_SSL,?)+$/);
  assert.equal(property(defaults, "min.insync.replicas"), "2");
  // Existing volumes have this id, so its derivation must never change.
  assert.match(read(result.root, "var/lib/kafka/data/kafka/meta.properties"), /^cluster.id=0acc755072d81f58c509eA$/m);
});

test("a fourth node with every option accepts its configuration and its seed", async () => {
  const result = start(everything, 3);
  assert.match(outputOf(result), /^KAFKA_PROCESS_ROLES=broker$/m);
  assert.equal(result.stderr, "");
  assert.match(result.stdout, /EXTERNAL:\/\/k.example:30003$/m);
  assert.match(result.stdout, /CLIENT:\/\/a-holdfast-3\.default\.svc\.cluster\.local:9092,/);
  assert.equal(everything["Service/a-holdfast-3"].spec.selector["statefulset.kubernetes.io/pod-name"], "a-holdfast-3");
  assert.equal(everything["Service/a-holdfast-3-external"].spec.ports[0].nodePort, 30003);
  assert.equal(property(everything, "super.users"), "User:broker;User:admin;User:CN=a\\,b");
  const seed = await readSeedFile("seed", join(result.root, "run/holdfast/seed.json"));
  assert.deepEqual([...seed.users], [["my-shop.eu", "pa$$;'w"]]);
});

test("a password that ends with a line break stops the pod, which names its key", () => {
  const { status, stderr } = start(defaults, 0, "secret\n");
  assert.equal(status, 2);
  assert.match(stderr, /needs admin-password, .* line breaks/);
});

test("the released archive works as a subchart, with one node in plaintext", () => {
  const { version } = JSON.parse(read(ROOT, "package.json"));
  const dependencies = [{ name: "holdfast", version, alias: "kafka", condition: "kafka.enabled" }];
  const parent = folderWith({ "Chart.yaml": JSON.stringify({ apiVersion: "v2", name: "app", version, dependencies }) });
  const build = [join(ROOT, "scripts/release/chart.mjs"), join(parent, "charts")];
  outputOf(spawnSync(process.execPath, build, { encoding: "utf8" }));
  const off = { enabled: false };
  const kafka = { enabled: true, nameOverride: "holdfast", replicaCount: 1, auth: off, tls: off };
  const manifests = render({ global: { team: "a" }, kafka }, parent);
  outputOf(start(manifests, 0));
  assert.equal(property(manifests, "offsets.topic.replication.factor"), "1");
  assert.equal(manifests["Pod/a-holdfast-test"].spec.containers[0].image.split(":").at(-1), version);
  assert.doesNotMatch(JSON.stringify(podOf(manifests).spec), /secret/i);
  assert.match(manifests["Job/a-holdfast-prepare"].spec.template.spec.containers[0].env[0].value, /"isSubchart":true/);
});

test("a wrong value is refused by name", () => {
  const cases: [object, RegExp][] = [
    [{ replicas: 3 }, /replicas.* not allowed/],
    [{ controllers: 2 }, /controllers.*1, 3, 5/],
    [{ controllers: 5 }, /controllers is 5, but must be at most replicaCount/],
    [{ image: { repository: "example.org:5000/a:1" } }, /belongs in image.tag/],
    [{ config: { "log.dirs": "/tmp" } }, /config cannot have log.dirs/],
    [{ config: { "log.roll.ms": 2 ** 63 } }, /log.roll.ms is about .* quotes/],
    [{ externalAccess: { enabled: true } }, /addresses has 0, .* 3 brokers/],
    [
      { externalAccess: { type: "NodePort", loadBalancerSourceRanges: ["192.0.2.0/24"] } },
      /needs the type LoadBalancer/,
    ],
    [{ externalAccess: { tlsSecret: "public" }, tls: { enabled: false } }, /tlsSecret needs tls.enabled/],
    [{ rack: { enabled: true }, config: { "broker.rack": "a" } }, /cannot have broker.rack/],
    [{ console: { signIn: "sso" } }, /needs console.publicUrl, console.oidc.issuer/],
    [{ console: { signIn: "password" }, auth: { enabled: false } }, /signIn needs auth.enabled/],
    [{ console: { ingress: { enabled: true } } }, /ingress needs a console.publicUrl/],
    [{ console: { enabled: true, publicUrl: "http://kafka.example.com" } }, /would not be encrypted/],
    [{ skipChecks: ["all"] }, /skipChecks.*availability/],
    [{ seed: { acls: [{ user: "shop" }] } }, /shop, who must be in auth.users/],
    [{ backup: { enabled: true } }, /either backup.url or backup.existingClaim/],
    [{ restore: { id: 1, at: "2026-01-31T12:00:00Z", existingClaim: "backups" } }, /restore.id or restore.at/],
    [{ restore: { existingClaim: "backups" } }, /needs restore.id/],
    [{ restore: { id: 1, url: "s3://backups" } }, /needs s3.existingSecret/],
  ];
  for (const [values, message] of cases) assert.match(helm(["template", CHART], values).stderr, message);
});

test("the rules are those of deploy/alerts.yml, for the monitor's job", () => {
  const advice = "Helm reads only the chart's folder, so copy deploy/alerts.yml into its files/.";
  assert.equal(read(CHART, "files/alerts.yml"), read(ROOT, "deploy/alerts.yml"), advice);
  const jobs = JSON.stringify(everything["PrometheusRule/a-holdfast"].spec.groups).match(/(?<=job=\\")\w+/g);
  assert.deepEqual([...new Set(jobs)], ["orders"]);
  assert.equal(everything["PodMonitor/a-holdfast"].spec.podMetricsEndpoints[0].relabelings[0].replacement, "orders");
});

test("a pod keeps the files of its revision when the other objects are those of the next", () => {
  const next = render({ config: { "log.retention.hours": 1 }, auth: { users: ["new"] }, seed: { topics: ["a:1:9"] } });
  const { "seed.json": seed, ...own } = filesOf(podOf(everything), everything);
  assert.match(seed, /orders/);
  assert.deepEqual(filesOf(podOf(everything), next), own);
  assert.deepEqual(filesOf(podOf(defaults), next), filesOf(podOf(defaults), defaults));
});

test("an upgrade that reuses the values of commit 4dd88f39 renders what the defaults do", () => {
  const absent = (...names: string[]) => Object.fromEntries(names.map((name) => [name, null]));
  const external = { enabled: true, addresses: ["a:1", "b:1", "c:1"] };
  const reused = {
    ...absent("rack", "networkPolicy", "skipChecks", "hookPodAnnotations", "openshift"),
    externalAccess: { ...external, ...absent("brokerAnnotations", "loadBalancerSourceRanges", "tlsSecret") },
  };
  assert.deepEqual(render(reused), render({ externalAccess: external }));
});

test("each load balancer gets the source ranges, and its own annotations over the common ones", () => {
  const manifests = render({
    externalAccess: {
      enabled: true,
      addresses: ["a:1", "b:1", "c:1"],
      annotations: { scheme: "internal", address: "any" },
      brokerAnnotations: [{ address: "first" }, { address: "second" }],
      loadBalancerSourceRanges: ["203.0.113.0/24", "2001:db8::/32"],
    },
  });
  for (const [id, address] of ["first", "second", "any"].entries()) {
    const { metadata, spec } = manifests[`Service/a-holdfast-${id}-external`];
    assert.deepEqual(metadata.annotations, { scheme: "internal", address });
    assert.deepEqual(spec.loadBalancerSourceRanges, ["203.0.113.0/24", "2001:db8::/32"]);
  }
});

test("the NetworkPolicy admits each kind of pod to its ports only", () => {
  const [shop, prometheus] = ["shop", "prometheus"].map((app) => ({ podSelector: { matchLabels: { app } } }));
  const portsOf = (manifests: Manifests, labels: Record<string, string>): number[] =>
    manifests["NetworkPolicy/a-holdfast"].spec.ingress
      .filter(({ from = [{ podSelector: {} }] }: Manifests) =>
        from.some(({ podSelector: { matchLabels = {} } }: Manifests) =>
          Object.entries(matchLabels).every(([name, value]) => labels[name] === value),
        ),
      )
      .flatMap(({ ports }: Manifests) => ports.map(({ port }: Manifests) => port))
      .sort();
  const closed = render({ networkPolicy: { enabled: true, clients: [shop], monitoring: [prometheus] } });
  const hook = closed["Job/a-holdfast-prepare"].spec.template;
  const pods = [podOf(closed).metadata.labels, hook.metadata.labels, { app: "shop" }, { app: "prometheus" }, {}];
  assert.deepEqual(
    pods.map((labels) => portsOf(closed, labels)),
    [[9092, 9093, 9094, 9095], [9092, 9095], [9092], [9095], []],
  );
  // With the schema registry and external access.
  assert.deepEqual(portsOf(everything, {}), [9092, 9096, 9097]);
  const { targetPort } = everything["Service/a-holdfast"].spec.ports.find(({ port }: Manifests) => port === 8081);
  const target = podOf(everything).spec.containers[0].ports.find(({ name }: Manifests) => name === targetPort);
  assert.equal(property(everything, "holdfast.schema.registry.listener"), `http://:${target.containerPort}`);
});

test("on OpenShift, no pod chooses its user or group", () => {
  assert.match(JSON.stringify(everything), /runAsUser/);
  const text = JSON.stringify(render({ ...EVERY_OPTION, openshift: true }));
  assert.doesNotMatch(text, /"(runAsUser|runAsGroup|fsGroup)"/);
  assert.equal(text.match(/"runAsNonRoot":true/g)?.length, 5);
});

test("the values in the team's guide give a valid broker, and an Ingress to a console with single sign-on", () => {
  const values = parse(/```yaml\n(.*?)```/s.exec(read(ROOT, "docs/guide/team.md"))?.[1] ?? "");
  const manifests = render(values);
  outputOf(start(manifests, 0));
  const [{ args, env }] = manifests["Deployment/a-holdfast-console"].spec.template.spec.containers;
  assert.match(args.join(" "), /--oidc-client-id=holdfast-console --oidc-issuer=\S+ --public-url=\S+ --sign-in=sso$/);
  assert.equal(env.at(-1).valueFrom.secretKeyRef.name, values.console.oidc.existingSecret);
  const [{ host, http }] = manifests["Ingress/a-holdfast-console"].spec.rules;
  assert.deepEqual([host, http.paths[0].backend.service.name], ["kafka.example.com", "a-holdfast-console"]);
  const own = render({ console: { enabled: true, tlsSecret: "web", oidc: null, ingress: null, extraArgs: null } });
  assert.match(JSON.stringify(own["Deployment/a-holdfast-console"]), /--tls-cert=.*"secretName":"web"/);
});

test("the console listens on the pod's address only if its secrets are encrypted", () => {
  const listening = [{}, { signIn: "password" }, { publicUrl: "https://a.example" }, { tlsSecret: "web" }].map(
    (more) => {
      const deployment = render({ console: { enabled: true, ...more } })["Deployment/a-holdfast-console"];
      const [{ args, readinessProbe }] = deployment.spec.template.spec.containers;
      return `${args[0]} ${Object.keys(readinessProbe)}`;
    },
  );
  const [local, open] = ["--host=127.0.0.1 exec", "--host=0.0.0.0 tcpSocket"];
  assert.deepEqual(listening, [local, local, open, open]);
});

test("a continuous backup replaces the nightly one, and is off while a moment is restored", () => {
  const backup = { enabled: true, continuous: true, existingClaim: "backups" };
  const running = render({ backup });
  const { strategy, template } = running["Deployment/a-holdfast-backup"].spec;
  assert.equal(template.spec.containers[0].command.join(" "), "holdfast backup run /backup --every=5s --keep-for=2d");
  assert.deepEqual([strategy.type, running["CronJob/a-holdfast-backup"]], ["Recreate", undefined]);
  const restoring = render({ backup, restore: { at: "2026-01-31T12:00:00.250Z", existingClaim: "backups" } });
  assert.match(JSON.stringify(podOf(restoring)), /"--at=2026-01-31T12:00:00.250Z"/);
  assert.equal(restoring["Deployment/a-holdfast-backup"], undefined);
  assert.doesNotMatch(JSON.stringify(podOf(restoring)), /"name":"RESTORE_INCOMPLETE"/);
  const lenient = render({ restore: { id: 1, allowIncomplete: true, existingClaim: "backups" } });
  assert.match(JSON.stringify(podOf(lenient)), /"name":"RESTORE_INCOMPLETE"/);
});
