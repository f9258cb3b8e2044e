import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { describeAcls, EVERY_ACL } from "../../src/admin/access/acls.ts";
import { ALL_BROKERS, digestOf, readDigests } from "../../src/admin/access/seeded-digests.ts";
import { deleteUser, describeUsers, replacePassword } from "../../src/admin/access/users.ts";
import { Admin } from "../../src/admin/admin.ts";
import { parseBootstrapServers } from "../../src/admin/client/addresses.ts";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { alterConfigs, configEntries } from "../../src/admin/configs.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { SEEDED_ACCESS } from "../../src/core/security/configured-access.ts";
import { type ClusterOptions, Holdfast } from "../../src/index.ts";
import { askRegistry } from "../support/registry-requests.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-revoked-"));
after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

const MECHANISM = "SCRAM-SHA-512";

interface Scene {
  readonly cluster: Holdfast;
  readonly admin: Admin;
  /** Connects as a user, until the cluster stops. */
  as(username: string, password: string): Promise<Admin>;
  /** Opens a single connection to each broker. */
  links(username: string, password: string): Promise<BrokerLink>[];
}

async function withCluster<R>(options: ClusterOptions, work: (scene: Scene) => Promise<R>): Promise<R> {
  await using stack = new AsyncDisposableStack();
  const cluster = await Holdfast.start({ brokers: 1, secure: true, ...options });
  stack.defer(() => cluster.stop());
  const runtime = securedRuntime(new Map(Object.entries({ ...cluster.clientSettings?.java })), "test");
  const runtimeOf = (username: string, password: string) =>
    runtime.sasl?.withLogin({ mechanism: MECHANISM, username, password }) as ClientRuntime;
  const closing = <T extends { close(): void }>(each: T): T => stack.adopt(each, () => each.close());
  const connect = (as: ClientRuntime) =>
    Admin.connect(cluster.bootstrapServers, undefined, undefined, as, () => true).then(closing);
  return await work({
    cluster,
    admin: await connect(runtime),
    as: (...login) => connect(runtimeOf(...login)),
    links: (...login) =>
      parseBootstrapServers(cluster.bootstrapServers).map((address) =>
        BrokerLink.open(address, 30_000, undefined, runtimeOf(...login)).then(closing),
      ),
  });
}

/** Returns the passwords with which `shop` can log in. */
async function validPasswords({ links }: Scene): Promise<string[]> {
  const candidates = ["first", "second", "manual"];
  const logins = await Promise.allSettled(candidates.map((password) => links("shop", password)[0]));
  return candidates.filter((_, at) => logins[at].status === "fulfilled");
}

function seeded(name: string, password: string): ClusterOptions {
  const seedFile = join(folder, `${name}.json`);
  writeFileSync(seedFile, JSON.stringify({ users: { shop: password } }));
  return { dataDir: join(folder, name), seedFile };
}

test("a seed sets each of its passwords once, so no restart revives one that was replaced", async () => {
  await withCluster(seeded("once", "first"), ({ admin }) => replacePassword(admin, "shop", "manual", MECHANISM));
  assert.deepEqual(await withCluster(seeded("once", "first"), validPasswords), ["manual"]);
  assert.deepEqual(await withCluster(seeded("once", "second"), validPasswords), ["second"]);
  assert.deepEqual(await withCluster(seeded("once", "first"), validPasswords), ["second"]);
});

test("a cluster whose seeds have recorded no passwords keeps its own, until the seed's changes", async () => {
  await withCluster(seeded("earlier", "first"), async ({ admin }) => {
    await alterConfigs(admin, ALL_BROKERS, [{ name: SEEDED_ACCESS, value: digestOf("shop") }]);
    await replacePassword(admin, "shop", "manual", MECHANISM);
  });
  assert.deepEqual(await withCluster(seeded("earlier", "first"), validPasswords), ["manual"]);
  assert.deepEqual(await withCluster(seeded("earlier", "second"), validPasswords), ["second"]);
});

test("the option `secure` brings back nothing that was revoked, and only administrators see its digests", async () => {
  const read = { user: "shop", operation: "read", topic: "orders" } as const;
  const watch = { user: "monitor", operation: "describe-configs", cluster: true } as const;
  const users = { shop: "first", former: "secret", monitor: "secret" };
  const options = { dataDir: join(folder, "option"), secure: { users, acls: [read, watch] } };
  await withCluster(options, async ({ cluster, admin }) => {
    await cluster.createUser("shop", "manual");
    await cluster.deleteAcl(read);
    await deleteUser(admin, "former");
  });
  await withCluster(options, async (scene) => {
    const { admin, as } = scene;
    assert.deepEqual(await validPasswords(scene), ["manual"]);
    assert.equal((await describeUsers(admin)).map(({ user }) => user).join(), "admin,monitor,shop");
    assert.equal((await describeAcls(admin, EVERY_ACL)).map(({ principal }) => principal).join(), "User:monitor");
    const monitor = await as("monitor", "secret");
    const seen = JSON.stringify(
      await Promise.all(["", "1"].map((name) => configEntries(monitor, { type: "broker", name }, [SEEDED_ACCESS]))),
    );
    assert.ok((await readDigests(admin)).has(digestOf("shop")));
    assert.ok(seen.includes(SEEDED_ACCESS) && !seen.includes(digestOf("shop")), seen);
  });
});

test("a deleted user is cut off from every broker and from the registry, even after deleting itself", async () => {
  const secure = { users: { ops: "secret" }, acls: [{ user: "ops", operation: "alter", cluster: true }] } as const;
  await withCluster({ brokers: 3, secure }, async ({ cluster, admin, as, links }) => {
    const open = await Promise.all(links("ops", "secret"));
    const headers = { Authorization: `Basic ${btoa("ops:secret")}` };
    const ca = cluster.clientSettings?.kafkajs.ssl.ca;
    const status = async () =>
      (await askRegistry(cluster.registryUrl, "GET /subjects", undefined, { headers, ca })).status;
    assert.equal(await status(), 200);
    await deleteUser(await as("ops", "secret"), "ops");
    assert.equal((await describeUsers(admin)).map(({ user }) => user).join(), "admin");
    await cluster.createUser("ops", "other");
    for (const link of open) await assert.rejects(link.call(Apis.Metadata, { topics: [] }));
    assert.equal(await status(), 401);
  });
});

for (const mode of ["in-process", "processes"] as const)
  test(`no start brings back the stored password of admin once it was changed (${mode})`, async () => {
    const options = { mode, dataDir: join(folder, `admin-${mode}`) };
    const file = join(options.dataDir, "security/security.json");
    const storePassword = (password?: string): void =>
      writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), password }));
    const chosen = 'my "own" one';
    const loginOf = async ({ cluster, links }: Scene) => ({
      printed: cluster.clientSettings?.kafkajs.sasl.password,
      isChosenValid: await links("admin", chosen)[0].then(Boolean, () => false),
    });
    await withCluster(options, ({ admin }) => replacePassword(admin, "admin", chosen, MECHANISM));
    await assert.rejects(withCluster(options, loginOf), /security\.json is no longer valid.*admin has another one/);
    storePassword(chosen);
    assert.deepEqual(await withCluster(options, loginOf), { printed: chosen, isChosenValid: true });
    storePassword(undefined);
    const renewed = await withCluster(options, loginOf);
    assert.equal(renewed.isChosenValid, false);
    assert.deepEqual(await withCluster(options, loginOf), renewed);
  });
