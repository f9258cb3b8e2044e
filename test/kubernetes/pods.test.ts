// The life of one release on real pods, under continuous load. Each step continues from the one before.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { after, before, describe, test } from "node:test";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { read } from "../house/source.ts";
import { buildImage, IMAGE } from "../image/podman.ts";
import { LAST_RELEASE } from "../support/commit-build.ts";
import { repositoryRoot } from "../support/repository.ts";
import { toolSkipReason } from "../support/tools.ts";
import { assertStored, type Counts, Load } from "./load.ts";
import { KubernetesNode } from "./node.ts";
import { CHART, eventually, Release, TIMEOUT } from "./release.ts";

const node = new KubernetesNode();
const release = new Release(node, "holdfast");
const [repository, tag] = IMAGE.split(":");
const image = { repository, tag };
/** The size that one step gives the volumes. It cannot shrink again. */
const persistence = { size: "100Gi" };
const [GUIDE_VALUES, GUIDE_POD] = read("docs/guide/kubernetes.md").match(/(?<=```yaml\n)[^`]+/g) ?? assert.fail();
/** The hook cannot know that the variable is missing, but no node starts without it. */
const WRONG = { image, config: { "log.roll.ms": `\${env:MISSING}` }, seed: { topics: ["early"] } };
/** Like an authority that cert-manager has renewed, it has the name of the generated one, but another key. */
const nextAuthority = new CertificateAuthority("Holdfast CA");
const CONTAINER_ID = ".status.containerStatuses[0].containerID";

const kubectl = (...args: string[]) => node.run("kubectl", ...args);
const ctr = (...args: string[]) => node.run("ctr", "--namespace=k8s.io", ...args);

function create(object: object | string, ...args: string[]): Promise<string> {
  return kubectl("create", "--filename", node.save("object", object), ...args);
}

function evict(name: string): Promise<string> {
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
  return create(eviction, `--raw=/api/v1/namespaces/default/pods/${name}/eviction`);
}

function claimSizes(): Promise<string> {
  return kubectl("get", "pvc", release.brokers, "--output=jsonpath={.items[*].spec.resources.requests.storage}");
}

function untilReady(pods: number): Promise<void> {
  return eventually(`${pods} pods are ready`, async () => (await release.readyPods()) === pods);
}

function untilBalanced(): Promise<void> {
  return eventually("the preferred replicas lead", async () => {
    const partitions = [...(await release.kcat("-L")).matchAll(/leader (\S+), replicas: (\d+)/g)];
    return partitions.length > 0 && partitions.every(([, leader, preferred]) => leader === preferred);
  });
}

async function killSecondPod(): Promise<void> {
  const [, victim] = await release.pods(CONTAINER_ID);
  await ctr("tasks", "kill", "--signal=KILL", victim.replace("containerd://", ""));
  await eventually("the container is replaced", async () => !(await release.pods(CONTAINER_ID)).includes(victim));
}

async function assertSurvivesWrongValue(values: object = {}): Promise<void> {
  await release.helm("upgrade", CHART, "--values", node.save("values.yaml", { ...WRONG, ...values }));
  const failure = ".status.containerStatuses[0].lastState.terminated.message";
  await eventually("the last pod fails", async () => /MISSING/.test((await release.pods(failure)).join()));
  await killSecondPod();
  await untilReady(2);
  await release.holdfast("topic", "create", "repaired", "--if-not-exists", "--replication-factor=2");
  await release.holdfast("produce", "repaired", "record");
  assert.doesNotMatch(await release.holdfast("topic", "list"), /early/);
}

/** Puts a certificate for the same names into the Secret, and returns it once the clients' listeners present it. */
async function useCertificate(authority: CertificateAuthority, trusted: string, days: number): Promise<string> {
  const names = new X509Certificate((await release.saveSecret("tls"))["tls.crt"]).subjectAltName ?? "";
  const { key, certificate } = authority.issue("broker", names.replaceAll("DNS:", "").split(", "), days);
  const stringData = { "tls.crt": certificate, "tls.key": key, "ca.crt": trusted, "ca.key": authority.key };
  await kubectl("patch", "secret/holdfast-tls", "--patch", JSON.stringify({ stringData }));
  await untilPresented(certificate, 9092);
  return certificate;
}

async function untilPresented(certificate: string, port: number): Promise<void> {
  for (const address of await release.pods(".status.podIP"))
    await eventually(`${address}:${port} presents the certificate`, async () =>
      (await node.run("sh", "-c", `openssl s_client -connect ${address}:${port} < /dev/null`)).includes(certificate),
    );
}

let hasFailed = false;

/** Declares a test that prints the pods' state if it fails. The later ones then fail at once. */
function step(title: string, body: () => Promise<void>): void {
  test(title, async () => {
    assert.ok(!hasFailed, "An earlier step has failed.");
    try {
      await body();
    } catch (error) {
      hasFailed = true;
      const logs = "kubectl logs --selector=app.kubernetes.io/instance --prefix --tail=60";
      const state = node.spawn(["sh", "-c", `kubectl get pods -o wide; kubectl events --types=Warning; ${logs}`]);
      await state.ended;
      process.stderr.write(state.log);
      throw error;
    }
  });
}

describe("the chart on real pods", { skip: toolSkipReason("micromamba", "--version") }, () => {
  let load: Load;
  let beforeBackup: Counts;

  before(async () => {
    await node.start();
    await ctr("images", "import", buildImage(node.folder));
  });
  after(() => node.stop());

  step(
    "after a wrong value in the upgrade from the released chart, a second pod that is killed comes back",
    async () => {
      const archive = ["archive", `--output=${node.folder}/old.tgz`, `${LAST_RELEASE}:deploy/helm`, "holdfast"];
      execFileSync("git", archive, { cwd: repositoryRoot() });
      await release.helm("install", "old.tgz", "--values", node.save("values.yaml", { image }), "--wait");
      await assertSurvivesWrongValue();
      await release.helm("rollback", "1", "--wait");
    },
  );

  step("an upgrade from the released chart and its values fails no send, and `helm test` passes", async () => {
    load = await Load.start(release, nextAuthority.certificate);
    await load.assertContinues();
    await release.helm("upgrade", CHART, "--reuse-values", "--wait");
    assert.match(await release.helm("test", "--logs"), /written at/);
    await load.assertContinues();
  });

  step("an upgrade fails no send, and the leaders are balanced afterwards", async () => {
    await ctr("images", "tag", IMAGE, `${repository}:next`);
    await release.apply("upgrade", GUIDE_VALUES, "--set=image.tag=next");
    assert.deepEqual(await release.pods(".spec.containers[0].image"), Array(3).fill(`${repository}:next`));
    await load.assertContinues();
    await untilBalanced();
  });

  step("the guide's application writes a record as the user that the upgrade has added", async () => {
    await create(GUIDE_POD);
    await kubectl("wait", "pod/shop", "--for=jsonpath={.status.phase}=Succeeded", TIMEOUT);
    assert.equal(await release.holdfast("consume", "orders", "--from-beginning"), "hello");
  });

  step("a rollback fails no send, and revokes the password of the user that it removes", async () => {
    const password = async () => (await release.saveSecret("auth"))["shop-password"];
    const revoked = await password();
    await release.helm("rollback", "--wait");
    assert.notEqual(await password(), revoked);
    const settings = { ...(await release.clientSettings()), "sasl.username": "shop", "sasl.password": revoked };
    const options = Object.entries({ ...settings, "sasl.mechanism": "SCRAM-SHA-512" });
    const login = node.run("kcat", ...options.flatMap((entry) => ["-X", entry.join("=")]), "-m", "20", "-L");
    await assert.rejects(login, /invalid credentials/i);
    assert.deepEqual(await release.pods(".spec.containers[0].image"), Array(3).fill(IMAGE));
    await load.assertContinues();
  });

  step("a killed pod fails no send", async () => {
    await untilBalanced();
    await killSecondPod();
    await untilReady(3);
    await load.assertContinues();
  });

  step("a missing Secret or key, a wrong seed and an immutable field are refused, and change nothing", async () => {
    const version = () => kubectl("get", "statefulset/holdfast", "--output=jsonpath={.metadata.generation}");
    const before = await version();
    const refusal = await release.refusal({
      image,
      auth: { existingSecret: "holdfast-auth", users: ["billing"] },
      tls: { existingSecret: "typo" },
      seed: { topics: ["wide:3:6"] },
      persistence: { ...persistence, storageClass: "fast" },
    });
    for (const reason of [/lacks billing-password/, /typo does not exist/, /wide needs 6/, /to "fast"/, /cannot grow/])
      assert.match(refusal, reason);
    assert.match(await release.refusal({ image, fullnameOverride: "holdfast", nameOverride: "b" }), /selector/);
    assert.equal(await version(), before);
  });

  step(
    "an eviction fails no send, the other pods stay ready, and a second eviction or a rollout is refused",
    async () => {
      await kubectl("wait", "poddisruptionbudget/holdfast", "--for=jsonpath={.status.disruptionsAllowed}=1", TIMEOUT);
      // As in a drain, the evicted pod cannot return.
      await kubectl("cordon", "node");
      await evict("holdfast-1");
      await eventually("the pod waits for a node", async () =>
        (await release.pods(".status.phase")).includes("Pending"),
      );
      await assert.rejects(evict("holdfast-2"), /disruption budget/);
      // The toleration changes the brokers' pods, and lets the hook's pod onto the node.
      const tolerations = [{ key: "node.kubernetes.io/unschedulable", operator: "Exists" }];
      assert.match(await release.refusal({ image, tolerations }), /stop holdfast-2 while holdfast-1 is not ready/);
      await load.assertContinues();
      assert.equal(await release.readyPods(), 2);
      await kubectl("uncordon", "node");
      await untilReady(3);
      await load.assertContinues();
    },
  );

  step("an upgrade enlarges the volumes, and restarts no pod", async () => {
    const containers = await release.pods(CONTAINER_ID);
    await kubectl("patch", "storageclass/standard", "--patch", JSON.stringify({ allowVolumeExpansion: true }));
    await release.apply("upgrade", { image, persistence });
    assert.equal(await claimSizes(), "100Gi 100Gi 100Gi");
    assert.deepEqual(await release.pods(CONTAINER_ID), containers);
  });

  step("a replaced volume fails no send, keeps the new size, and is refilled", async () => {
    const volume = () => kubectl("get", "pvc/data-holdfast-1", "--output=jsonpath={.spec.volumeName}");
    const old = await volume();
    await kubectl("delete", "pvc/data-holdfast-1", "pod/holdfast-1", TIMEOUT);
    await untilReady(3);
    assert.notEqual(await volume(), old);
    assert.equal(await claimSizes(), "100Gi 100Gi 100Gi");
    await load.assertContinues();
    // A third of the records is then read from the new volume.
    await untilBalanced();
    await assertStored(release, load.acknowledged);
  });

  step("an upgrade renews a certificate that is about to expire, without a restart", async () => {
    const containers = await release.pods(CONTAINER_ID);
    const old = await release.saveSecret("tls");
    await useCertificate(new CertificateAuthority("Holdfast CA", old["ca.key"]), old["ca.crt"], 10);
    await eventually("`status` warns", async () => /expires in/.test(await release.holdfast("status")));
    await release.apply("upgrade", { image, persistence });
    const renewed = await release.saveSecret("tls");
    assert.equal(
      await kubectl("get", "configmap/holdfast-ca", "--output=jsonpath={.data.ca\\.crt}"),
      old["ca.crt"].trim(),
    );
    for (const port of [9092, 9093]) await untilPresented(renewed["tls.crt"], port);
    assert.doesNotMatch(await release.holdfast("status"), /expires in/);
    assert.deepEqual(await release.pods(CONTAINER_ID), containers);
    await load.assertContinues();
  });

  step(
    "a new authority fails no send, even if a pod is replaced before the others present its certificate",
    async () => {
      const [first, second] = await release.pods(CONTAINER_ID);
      const certificate = await useCertificate(nextAuthority, nextAuthority.certificate, 3650);
      assert.match(await release.holdfast("status"), /does not use its new certificate .* trust its authority/);
      await kubectl("delete", "pod/holdfast-2", TIMEOUT);
      await load.assertContinues();
      await untilReady(3);
      for (const port of [9093, 9094]) await untilPresented(certificate, port);
      assert.deepEqual((await release.pods(CONTAINER_ID)).slice(0, 2), [first, second]);
      await load.assertContinues();
    },
  );

  step("a fourth broker takes replicas, and can be removed only after the drain that the refusal names", async () => {
    await release.apply("upgrade", { image, persistence, replicaCount: 4 });
    await release.holdfast("broker", "balance");
    await load.assertContinues();
    const refusal = await release.refusal({ image, persistence });
    assert.equal(await release.readyPods(), 4);
    await node.run("sh", "-c", /kubectl exec .* broker drain 3/.exec(refusal)?.[0] ?? assert.fail(refusal));
    await release.apply("upgrade", { image, persistence });
    await kubectl("wait", "pod/holdfast-3", "--for=delete", TIMEOUT);
    await release.holdfast("broker", "unregister", "3");
    await load.assertContinues();
  });

  step("the CronJob makes a backup under load", async () => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await create({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "backups" }, spec });
    beforeBackup = load.acknowledged;
    await release.apply("upgrade", {
      image,
      persistence,
      backup: { enabled: true, existingClaim: "backups", schedule: "* * * * *" },
    });
    await kubectl("wait", "cronjob/holdfast-backup", "--for=jsonpath={.status.lastSuccessfulTime}", TIMEOUT);
    await kubectl("patch", "cronjob/holdfast-backup", "--patch", JSON.stringify({ spec: { suspend: true } }));
    await load.assertContinues();
  });

  // From here on, sends may time out.
  step("after a wrong value, a second pod that is killed comes back, and a rollback repairs the first", async () => {
    await assertSurvivesWrongValue({ persistence });
    await release.helm("rollback", "--wait");
    await untilReady(3);
    await kubectl("delete", "cronjob/holdfast-backup");
  });

  step("deleting all pods at once loses nothing", async () => {
    await kubectl("delete", "pods", release.brokers, "--grace-period=1", TIMEOUT);
    await untilReady(3);
    await release.helm("test");
    await assertStored(release, load.acknowledged);
  });

  step("a reinstall keeps the records, the password and the authority", async () => {
    const settings = await release.clientSettings();
    await release.helm("uninstall", "--wait", "--cascade=foreground");
    await release.apply("install", { image });
    assert.deepEqual(await release.clientSettings(), settings);
    await assertStored(release, load.acknowledged);
  });

  step("the backup restores into a new release, with whole transactions", async () => {
    await release.helm("uninstall");
    const restored = new Release(node, "new-holdfast");
    await restored.apply("install", { image, restore: { id: 1, existingClaim: "backups" } });
    const log = await kubectl("logs", "new-holdfast-0");
    const clusterId = /cluster's id is ([\w-]+)/.exec(log)?.[1] ?? assert.fail(log);
    await restored.helm("uninstall", "--wait");
    await restored.apply("install", { image, clusterId });
    await restored.helm("test");
    const counts = await assertStored(restored, beforeBackup);
    assert.equal(new Set([0, 1, 2].map((index) => counts[`transactional ${index}`])).size, 1, JSON.stringify(counts));
    await restored.helm("uninstall");
  });

  step("brokers with a user id as on OpenShift have their zone as rack, and a public certificate", async () => {
    const options = new Release(node, "options-holdfast");
    const hosts = [0, 1, 2].map((id) => `${options.name}-${id}-external`);
    const publicAuthority = new CertificateAuthority("Public CA");
    const { key, certificate } = publicAuthority.issue("kafka", hosts);
    const stringData = { "tls.crt": certificate, "tls.key": key };
    await create({ apiVersion: "v1", kind: "Secret", metadata: { name: "public" }, stringData });
    await kubectl("label", "node/node", "topology.kubernetes.io/zone=zone-a");
    const addresses = hosts.map((host) => `${host}:9096`);
    await options.apply("install", {
      image,
      podSecurityContext: { runAsUser: 54321, runAsGroup: 0, fsGroup: 54321 },
      rack: { enabled: true },
      networkPolicy: { enabled: true },
      externalAccess: { enabled: true, type: "ClusterIP", addresses, tlsSecret: "public" },
    });
    assert.equal((await options.holdfast("broker", "list", "--json")).match(/"rack": ?"zone-a"/g)?.length, 3);
    const outside = ["-b", addresses[0], "-X", `ssl.ca.pem=${publicAuthority.certificate}`];
    assert.match(await options.kcat(...outside, "-L"), /broker 2 at options-holdfast-2-external:9096/);
    const probe = 'fetch("http://[::1]:9095/healthz").then(({ status }) => console.log(status))';
    assert.equal(await kubectl("exec", `${options.name}-0`, "--", "node", "--eval", probe), "200");
  });
});
