import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { deleteUser } from "../../src/admin/access/users.ts";
import { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { awakeRuntime } from "../../src/cluster/awake-runtime.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { until } from "../support/cluster.ts";
import { PASSWORD, postSignIn, signIn } from "../support/team-cluster.ts";
import { openTeamConsole } from "../support/team-console.ts";

// Tests the sessions of a console whose only bootstrap server fails.

/** The brokers share this process, so its stalls must not count towards the timeouts of the console and its sessions. */
function awake(runtime: ClientRuntime): ClientRuntime {
  const { sasl = assert.fail("The cluster has no SASL.") } = runtime;
  return { ...awakeRuntime(runtime), sasl: { ...sasl, withLogin: (login) => awakeRuntime(sasl.withLogin(login)) } };
}

async function start(context: TestContext) {
  const cluster = await Holdfast.start({
    brokers: 3,
    topics: ["orders"],
    secure: {
      users: { ann: PASSWORD, leaver: PASSWORD },
      acls: [{ user: "ann", operation: "read", topic: "orders" }],
    },
  });
  context.after(() => cluster.stop());
  const base = awake(securedRuntime(new Map(Object.entries(cluster.clientSettings?.java ?? {})), "The test"));
  const [first, ...others] = cluster.brokerList;
  const team = await openTeamConsole(context, base, (runtime) => [{ name: "", bootstrapServers: first, runtime }]);
  const admin = await Admin.connect(others.join(), undefined, undefined, base);
  context.after(() => admin.close());
  const [ann, leaver] = [await signIn(team.url, "ann"), await signIn(team.url, "leaver")];
  assert.deepEqual(await team.statuses(ann, leaver), [200, 200]);
  return { cluster, admin, team, ann, leaver };
}

const FAULTS: Readonly<Record<string, (cluster: Holdfast) => Promise<unknown>>> = {
  down: (cluster) => cluster.broker(1).kill(),
  isolated: (cluster) => cluster.fault({ type: "partition", a: [1], b: [2, 3] }),
};

for (const [name, inject] of Object.entries(FAULTS))
  test(`while the bootstrap server is ${name}, a deleted user's session ends and other people carry on`, async (context) => {
    const { cluster, admin, team, ann, leaver } = await start(context);
    await inject(cluster);
    await until("broker 1 is fenced", 60_000, async () => (await admin.metadata([])).brokers.length === 2);
    await deleteUser(admin, "leaver");
    await until("the other brokers know", 30_000, async () => {
      const responses = await admin.queryBrokers(Apis.DescribeUserScramCredentials, { users: [{ name: "leaver" }] });
      return responses.filter(({ response }) => response.results[0].errorCode !== 0).length === 2;
    });
    await team.skip(0);
    assert.deepEqual(await team.statuses(ann, leaver), [200, 401]);
    assert.equal((await postSignIn(team.url, "leaver")).status, 403);
    // A session that was idle, and a new one, need new connections.
    await team.skip(120_000);
    for (const session of [ann, await signIn(team.url, "ann")])
      assert.match(await team.text(session, "/api/topics"), /^\[{"name":"orders"/);
  });
