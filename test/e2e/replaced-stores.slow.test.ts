// A node's start never returns to a key or trust store that has been replaced.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { connect } from "node:tls";
import { alterConfigs } from "../../src/admin/configs.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { until, untilServing, withAdmin } from "../support/cluster.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

const HOST = "127.0.0.1";
const KEY_STORE = "listener.name.controller.ssl.keystore.location";

test("a controller has its newest store before it has a quorum, and skips the earlier ones", async (context) => {
  const { brokers, controllers } = await freePorts(2);
  const authority = new CertificateAuthority("Test");
  const group = await NodeGroup.make(
    [0, 1].map((at) => ({
      id: at + 1,
      port: brokers[at],
      properties: {
        "process.roles": "broker,controller",
        listeners: `PLAINTEXT://${HOST}:${brokers[at]},CONTROLLER://${HOST}:${controllers[at]}`,
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": controllers.map((port, index) => `${index + 1}@${HOST}:${port}`).join(),
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": "$DIR/0.pem",
        "ssl.truststore.type": "PEM",
        "ssl.truststore.certificates": authority.certificate,
      },
    })),
  );
  context.after(() => group.end());
  const stores = [0, 1, 2].map((at) => ({
    ...authority.issue("node", [HOST]),
    path: join(group.directory, `${at}.pem`),
  }));
  for (const { path, key, certificate } of stores) await writeFile(path, key + certificate);
  /** Returns the index of the store that node 1 presents; null if it does not listen. */
  const presented = async (): Promise<number | null> => {
    const socket = connect({ host: HOST, port: controllers[0], ca: authority.certificate });
    const isOpen = await once(socket, "secureConnect").then(Boolean, () => false);
    const raw = socket.getPeerX509Certificate()?.raw;
    socket.destroy();
    return isOpen ? stores.findIndex(({ certificate }) => raw?.equals(new X509Certificate(certificate).raw)) : null;
  };
  await Promise.all([1, 2].map((id) => group.format(id)));
  await group.start();
  await untilServing(group);
  for (const { path: value } of stores.slice(1))
    await withAdmin(group, (admin) => alterConfigs(admin, { type: "broker", name: "1" }, [{ name: KEY_STORE, value }]));
  await until("node 1 has the last store", 30_000, async () => (await presented()) === 2);
  const [first, second] = group.nodes;
  const countChanges = async (): Promise<number> =>
    (await readFile(first.plan.logFile, "utf8")).split("will use the updated key and trust stores").length;
  const before = await countChanges();
  for (const node of [first, second]) await node.kill();

  await first.start();
  await until("node 1 listens", 30_000, async () => (await presented()) !== null);
  assert.equal(await presented(), 2);
  await second.start();
  await untilServing(group);
  assert.deepEqual([await presented(), await countChanges()], [2, before + 1]);
});
