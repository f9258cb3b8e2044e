// The hook's decisions. test/kubernetes has Kubernetes' own answers to the same requests.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { type TestContext, test } from "node:test";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { type Manifests, render } from "./helm.ts";
import { entriesOf, installed, runHook, secret } from "./hook-runner.ts";

const TLS = "secrets/a-holdfast-tls";
const PODS = "*.a-holdfast-headless.default.svc.cluster.local";
const defaults = render({});
const larger = render({
  replicaCount: 4,
  auth: { users: ["shop"] },
  config: {
    "min.insync.replicas": 2,
    "offsets.topic.replication.factor": 3,
    "sasl.enabled.mechanisms": "PLAIN",
    "log.retention.ms": `\${env:KEEP_MS}`,
  },
  seed: {
    topics: ["bills:3:4", { name: "orders", configs: { "retention.ms": 2_592_000_000 } }],
    acls: [{ user: "shop", operation: "read", topic: "orders" }],
  },
});

/** Asserts that the hook refuses the values with all these reasons, and changes no object. */
async function assertRefused(context: TestContext, values: object, stored: Manifests, ...reasons: RegExp[]) {
  const before = structuredClone(stored);
  await assert.rejects(runHook(context, render(values), stored), ({ stderr }: { stderr: string }) => {
    for (const reason of reasons) assert.match(stderr, reason);
    return true;
  });
  assert.deepEqual(stored, before);
}

test("adding a user and a broker keeps the passwords and the authority, even if brokers are down", async (context) => {
  const stored: Manifests = {};
  await runHook(context, defaults, stored);
  const [passwords, tls] = ["secrets/a-holdfast-auth", TLS].map((path) => entriesOf(stored[path]));
  await runHook(context, larger, Object.assign(stored, installed(defaults, [0, 1, 2])));
  const { "shop-password": added, ...kept } = entriesOf(stored["secrets/a-holdfast-auth"]);
  assert.deepEqual([kept, entriesOf(stored[TLS])["ca.crt"]], [passwords, tls["ca.crt"]]);
  assert.match(added, /^\w{48}$/);
  const certificate = new X509Certificate(entriesOf(stored[TLS])["tls.crt"]);
  const authority = new X509Certificate(tls["ca.crt"]);
  assert.ok(certificate.checkIssued(authority) && certificate.verify(authority.publicKey));
  for (const host of ["a-holdfast", "a-holdfast-3.default.svc.cluster.local", PODS.replace("*", "a-holdfast-3")])
    assert.ok(certificate.checkHost(host), host);
  assert.deepEqual(stored["configmaps/a-holdfast-ca"].data, { "ca.crt": tls["ca.crt"] });
});

test("removing a user revokes its passwords, so that a rollback does not bring them back", async (context) => {
  const [both, one] = [["shop", "billing"], ["billing"]].map((users) => ({ auth: { users } }));
  const [before, after] = [render(both), render(one)];
  const stored: Manifests = {};
  await runHook(context, before, stored);
  const { "shop-password": revoked, ...others } = entriesOf(stored["secrets/a-holdfast-auth"]);
  Object.assign(stored, installed(before));
  await assertRefused(context, one, stored, /SCRAM password of shop cannot be revoked/, /skipChecks=\{revocation\}/);
  const users = [{ user: "shop" }, { user: "billing" }];
  assert.equal(await runHook(context, after, stored, { users }), "user create --force -- shop\n");
  await runHook(context, before, Object.assign(stored, installed(after)));
  const { "shop-password": current, ...kept } = entriesOf(stored["secrets/a-holdfast-auth"]);
  assert.deepEqual(kept, others);
  assert.notEqual(current, revoked);
});

test("a removed user returns only with a new password in a Secret that the chart does not generate", async (context) => {
  const values = { auth: { existingSecret: "mine", users: ["shop"] } };
  const [before, after] = [render(values), render({ auth: { existingSecret: "mine" }, skipChecks: ["revocation"] })];
  const withPassword = (password: string): Manifests => ({
    "secrets/mine": secret({ "admin-password": "a", "broker-password": "b", "shop-password": password }),
  });
  const stored = { ...installed(before), ...withPassword("old") };
  await runHook(context, after, stored);
  Object.assign(stored, installed(after));
  await assertRefused(context, values, stored, /shop-password was revoked.*into the Secret mine/);
  await runHook(context, before, Object.assign(stored, withPassword("new")));
});

test("the generated certificate stays until it lacks a name, and a wrong value takes none away", async (context) => {
  const stored: Manifests = {};
  await runHook(context, defaults, stored);
  const before = structuredClone(stored);
  await runHook(context, defaults, stored);
  assert.deepEqual(stored, before);
  await runHook(context, render({ clusterDomain: "typo", externalAccess: { addresses: ["192.0.2.1:1"] } }), stored);
  const certificate = new X509Certificate(entriesOf(stored[TLS])["tls.crt"]);
  assert.ok(certificate.checkIP("192.0.2.1") && certificate.checkHost(PODS.replace("*", "a-holdfast-0")));
});

for (const years of [9.5, 30])
  test(`an upgrade after ${years} years renews certificate and authority, which keeps its key`, async (context) => {
    const stored: Manifests = {};
    await runHook(context, defaults, stored);
    const old = entriesOf(stored[TLS]);
    const then = Date.now() + years * 365 * 86_400_000;
    await runHook(context, defaults, stored, { imports: `Date.now = () => ${then};` });
    const renewed = entriesOf(stored[TLS]);
    for (const key of ["tls.crt", "ca.crt"])
      assert.ok(Date.parse(new X509Certificate(renewed[key]).validTo) > then + 9 * 365 * 86_400_000, key);
    const [certificate, authority] = [renewed["tls.crt"], old["ca.crt"]].map((pem) => new X509Certificate(pem));
    assert.ok(certificate.checkIssued(authority) && certificate.verify(authority.publicKey));
    assert.equal(stored["configmaps/a-holdfast-ca"].data["ca.crt"], renewed["ca.crt"]);
  });

test("a config or a seed that cannot be applied is refused", async (context) => {
  const refuses = (values: object, ...reasons: RegExp[]) => assertRefused(context, values, {}, ...reasons);
  const config = { "log.retention.hours": "week", "offsets.topic.replication.factor": 3 };
  await refuses({ config }, /log\.retention\.hours=week/);
  await refuses({ seed: { topics: [{ name: "orders", partition: 3 }] } }, /seed: .*partition/);
  const tiered = { name: "old", configs: { "remote.storage.enable": true } };
  const topics = [{ name: "orders", configs: { "retention.ms": "week" } }, tiered];
  const groups = [{ name: "workers", configs: { typo: "1" } }];
  await refuses({ seed: { topics, groups } }, /topic orders: .*week/, /topic old: /, /group workers: .*typo/);
  await refuses(
    {
      seed: { topics: ["a:3:6", { name: "b", replicationFactor: 4 }, "c"] },
      config: { "default.replication.factor": 5 },
    },
    /topic a needs 6 brokers, but replicaCount is 3/,
    /topic b needs 4/,
    /topic c needs 5 .* default.replication.factor/,
  );
  const tiers = { tieredStorage: { enabled: true, bucket: "tiers" }, s3: { credentials: "web-identity" } };
  await runHook(context, render({ ...tiers, seed: { topics: [tiered] } }), {});
});

test("a missing object or key is refused, unless it is optional or the check is skipped", async (context) => {
  const values = {
    auth: { existingSecret: "mine", users: ["billing"] },
    tls: { existingSecret: "typo" },
    backup: { enabled: true, url: "s3://backups" },
    s3: { existingSecret: "mine" },
    extraEnv: [
      { name: "A", valueFrom: { configMapKeyRef: { name: "settings", key: "a" } } },
      { name: "B", valueFrom: { secretKeyRef: { name: "unneeded", key: "b", optional: true } } },
      { name: "C", value: "c" },
    ],
    extraVolumes: [
      { name: "a", secret: { secretName: "mine", items: [{ key: "jaas", path: "jaas" }] } },
      { name: "b", projected: { sources: [{ configMap: { name: "projected" } }] } },
      { name: "c", emptyDir: {} },
    ],
  };
  const stored = { "secrets/mine": secret({ "admin-password": "a", "broker-password": "b" }) };
  await assertRefused(
    context,
    values,
    stored,
    /^auth.existingSecret: the Secret mine lacks billing-password/m,
    /^tls.existingSecret: the Secret typo does not exist/m,
    /^s3.existingSecret: .* lacks AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY/m,
    /^extraEnv: the ConfigMap settings/m,
    /^extraVolumes: .* lacks jaas/m,
    /^extraVolumes: the ConfigMap projected/m,
    /^(?![\s\S]*unneeded)[\s\S]*skipChecks=\{references\}/,
  );
  await runHook(context, render({ ...values, skipChecks: ["references"] }), stored);
});

test("a password or a certificate with which no pod could serve is refused", async (context) => {
  const values = { auth: { existingSecret: "auth" }, tls: { existingSecret: "tls" } };
  const [authority, other] = ["CA", "CA"].map((name) => new CertificateAuthority(name));
  const secrets = (changes: object, password = "b", { key, certificate } = authority.issue("broker", [PODS])) => ({
    "secrets/auth": secret({ "admin-password": "a", "broker-password": password }),
    "secrets/tls": secret({ "tls.key": key, "tls.crt": certificate, "ca.crt": authority.certificate, ...changes }),
  });
  await runHook(context, render(values), secrets({ "ca.crt": other.certificate + authority.certificate }));
  const cases: [Manifests, ...RegExp[]][] = [
    [secrets({ "tls.key": other.key }, "b\n"), /needs broker-password in printable/, /no certificate for tls.key/],
    [secrets({ "tls.key": "text" }), /in PEM format/],
    [secrets({ "ca.crt": other.certificate }), /lacks the issuer/],
    [secrets({}, "b", authority.issue("broker", [PODS], -1)), /expired on/],
    [secrets({}, "b", authority.issue("broker", ["a-holdfast"])), /also covers a-holdfast-0\.a-holdfast-headless/],
  ];
  for (const [stored, ...reasons] of cases) await assertRefused(context, values, stored, ...reasons);
  const externalAccess = { enabled: true, addresses: ["a.example:1", "a.example:2", "b.example:1"], tlsSecret: "tls" };
  const external = secrets({}, "b", other.issue("public", ["a.example"]));
  await assertRefused(context, { externalAccess }, external, /^externalAccess.tlsSecret: .* covers b.example\.$/m);
});

test("a rollout is refused if it would stop a pod while another is down", async (context) => {
  const changed = { config: { "log.retention.hours": 72 } };
  for (const [down, reason] of [
    [[0], /stop a-holdfast-2 while a-holdfast-0 is not ready[\s\S]*skipChecks=\{availability\}/],
    [[0, 2], /stop a-holdfast-1 while a-holdfast-0 is not ready/],
  ] as const)
    await assertRefused(context, changed, installed(defaults, down), reason);
  const { "pods/a-holdfast-1": _, ...lacking } = installed(defaults);
  await assertRefused(context, changed, lacking, /while a-holdfast-1 is not ready/);
  await runHook(context, render({ ...changed, skipChecks: ["availability"] }), installed(defaults, [0]));
  // The rollout begins with the pod that is down, as after a wrong value.
  await runHook(context, render(changed), installed(defaults, [2]));
  // No pod is replaced.
  await runHook(context, render({ replicaCount: 4, console: { enabled: true } }), installed(defaults, [0]));
});

test("a broker is removed only if it is known to hold no replicas", async (context) => {
  const run = (brokers?: object[]) => runHook(context, defaults, installed(larger), { brokers });
  await assert.rejects(run([{ id: 3, replicas: 1 }]), /-- holdfast broker drain 3/);
  await assert.rejects(run(), /holdfast broker list/);
  await run([
    { id: 2, replicas: 1 },
    { id: 3, replicas: 0 },
  ]);
});

test("another quorum on the same volumes is refused, and so is a rollout to another protocol", async (context) => {
  const single = installed(render({ replicaCount: 1, tls: { enabled: false } }));
  const { "statefulsets/a-holdfast": _, ...uninstalled } = single;
  await assertRefused(context, {}, uninstalled, /from 1 to 3. Set controllers=1/);
  await assertRefused(context, {}, single, /from SASL_PLAINTEXT to SASL_SSL/);
});

test("another name, selector or storage class, and a smaller volume, are refused", async (context) => {
  const refuses = (values: object, ...reasons: RegExp[]) =>
    assertRefused(context, values, installed(defaults), ...reasons);
  await refuses({ nameOverride: "kafka" }, /a-kafka would replace the cluster .* fullnameOverride=a-holdfast/);
  await refuses(
    { nameOverride: "kafka", fullnameOverride: "a-holdfast", persistence: { size: "8G", storageClass: "fast" } },
    /selector .* nameOverride=holdfast/,
    /storageClass cannot change from "" to "fast"/,
    /cannot shrink from 8Gi to 8G\./,
  );
});

test("a larger size enlarges the smaller claims, and makes room for a new StatefulSet", async (context) => {
  const stored = installed(defaults);
  await runHook(context, render({ persistence: { size: "8192Mi" } }), stored);
  assert.ok("statefulsets/a-holdfast" in stored);
  const claims = [0, 1, 2].map((id) => `persistentvolumeclaims/data-a-holdfast-${id}`);
  stored[claims[1]] = { spec: { resources: { requests: { storage: "1Ti" } } } };
  await runHook(context, render({ persistence: { size: "100Gi" } }), stored);
  assert.deepEqual(
    claims.map((path) => stored[path].spec.resources.requests.storage),
    ["100Gi", "1Ti", "100Gi"],
  );
  assert.ok(!("statefulsets/a-holdfast" in stored));
});

test("a StatefulSet that Argo CD has relabelled is still guarded, but that of another release is not", async (context) => {
  const stored = installed(structuredClone(defaults));
  const { metadata, spec } = stored["statefulsets/a-holdfast"];
  metadata.labels["app.kubernetes.io/instance"] = "production";
  await assertRefused(context, { fullnameOverride: "kafka" }, stored, /would replace the cluster/);
  spec.selector.matchLabels["app.kubernetes.io/instance"] = "production";
  await runHook(context, render({ fullnameOverride: "kafka" }), stored);
});
