// Runs a broker's pod as a process, with the Secrets that the hook generates, and lets a real Prometheus scrape it as the
// Prometheus Operator would for the PodMonitor.

import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { until } from "../support/cluster.ts";
import { freePorts } from "../support/node-group.ts";
import { folderWith, type Manifests, podOf, preparePod, ROOT, render } from "./helm.ts";
import { entriesOf, runHook, secret } from "./hook-runner.ts";

const HOST = "127.0.0.1";
const isInstalled = spawnSync("prometheus", ["--version"]).status === 0;
const skip = !isInstalled && process.env.CI !== "true" && "prometheus is not on the PATH";

/** Ends a process with the test. Returns a function that returns its log. */
function own(context: TestContext, child: ChildProcess): () => string {
  let log = "";
  child.stderr?.on("data", (chunk) => (log += chunk));
  const closed = once(child, "close");
  context.after(() => {
    child.kill("SIGKILL");
    return closed;
  });
  return () => log;
}

/** Returns the files of the Secrets that the pod mounts. */
function mountedSecrets(manifests: Manifests, stored: Manifests): Record<string, string> {
  const { containers, volumes } = podOf(manifests).spec;
  const files: Record<string, string> = {};
  for (const { name, mountPath } of containers[0].volumeMounts) {
    const volume = volumes.find((each: Manifests) => each.name === name);
    for (const { secret } of volume?.projected?.sources ?? [volume ?? {}]) {
      if (secret === undefined) continue;
      const entries = entriesOf(stored[`secrets/${secret.secretName ?? secret.name}`]);
      for (const key of secret.items?.map((item: Manifests) => item.key) ?? Object.keys(entries))
        files[`${mountPath.slice(1)}/${key}`] = entries[key];
    }
  }
  return files;
}

const CASES = {
  "with the defaults": {},
  "without TLS, and with a Secret that has only the passwords": {
    tls: { enabled: false },
    auth: { existingSecret: "own" },
  },
};

for (const [title, values] of Object.entries(CASES))
  test(`${title}, Prometheus and the pod's commands log in to the HTTP port over TLS`, { skip }, async (context) => {
    const manifests = render({
      ...values,
      replicaCount: 1,
      seed: { topics: ["orders:1"] },
      schemaRegistry: { enabled: true },
      metrics: { podMonitor: { enabled: true }, prometheusRule: { enabled: true } },
      // This adds the loopback address to the certificate.
      externalAccess: { addresses: [`${HOST}:1`] },
    });
    const stored: Manifests = { "secrets/own": secret({ "admin-password": "a", "broker-password": "b" }) };
    await runHook(context, manifests, stored);
    const { brokers, controllers, http } = await freePorts(2);
    const ports: Record<string, number> = {
      9092: brokers[0],
      9093: brokers[1],
      9094: controllers[0],
      9095: http[0],
      9097: http[1],
    };
    const onLoopback = (text: string): string =>
      text.replace(/(?:a-holdfast-0\.[\w.-]+|\$host|\$POD_NAME\.\$SERVICE_DOMAIN)?:(909\d)/g, (all, port) =>
        port in ports ? `${HOST}:${ports[port]}` : all,
      );
    const files = {
      ...mountedSecrets(manifests, stored),
      "bin/holdfast": `#!/bin/sh\nexec node "${ROOT}bin/holdfast.js" "$@"`,
    };
    const { program, args, env, root } = preparePod(manifests, 0, files, onLoopback);
    Object.assign(env, {
      HOLDFAST_IMAGE_ROOT: root,
      ADMIN_PASSWORD: files["etc/holdfast/auth/admin-password" as keyof typeof files],
    });
    const nodeLog = own(context, spawn(program, args, { env, stdio: ["ignore", "ignore", "pipe"] }));

    const [{ scheme, authorization, tlsConfig }] = manifests["PodMonitor/a-holdfast"].spec.podMetricsEndpoints;
    const job = {
      job_name: "holdfast",
      scrape_interval: "1s",
      static_configs: [{ targets: [`${HOST}:${http[0]}`] }],
      scheme,
      authorization: { credentials_file: "token" },
      tls_config: { ca_file: "ca", server_name: tlsConfig.serverName },
    };
    const { credentials } = authorization;
    const cwd = folderWith({
      "prometheus.yml": JSON.stringify({ rule_files: ["rules.yml"], scrape_configs: [job] }),
      "rules.yml": JSON.stringify(manifests["PrometheusRule/a-holdfast"].spec),
      token: entriesOf(stored[`secrets/${credentials.name}`])[credentials.key],
      ca: stored[`configmaps/${tlsConfig.ca.configMap.name}`].data[tlsConfig.ca.configMap.key],
    });
    const address = `${HOST}:${controllers[1]}`;
    own(
      context,
      spawn(
        "prometheus",
        [`--web.listen-address=${address}`, "--config.file=prometheus.yml", "--storage.tsdb.path=data"],
        { cwd },
      ),
    );
    const ask = async (path: string): Promise<string> => (await fetch(`http://${address}/api/v1/${path}`)).text();
    await until(
      "Prometheus has the topic",
      120_000,
      async () =>
        (await ask("query?query=kafka_topic_partitions")).includes('"orders"') ||
        assert.fail(`${await ask("targets")}\n${nodeLog()}`),
    );

    assert.equal((await fetch(`http://${HOST}:${http[0]}/metrics`)).status, 401);
    assert.equal((await fetch(`http://${HOST}:${http[0]}/healthz`)).status, 200);
    const { status, stderr } = spawnSync(`${root}/bin/holdfast`, ["schema", "list"], { env, encoding: "utf8" });
    assert.equal(status, 0, stderr);
  });
