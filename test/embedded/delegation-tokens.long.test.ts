import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { Holdfast } from "../../src/index.ts";
import { callAs, type SecuredAddress, type Token, withToken } from "../support/delegation-tokens.ts";

let cluster: Holdfast;
let root: SecuredAddress;

before(async () => {
  cluster = await Holdfast.start({ secure: true, properties: { "delegation.token.secret.key": "secret" } });
  root = { bootstrapServers: cluster.bootstrapServers, java: (await cluster.login({ user: "admin" })).java };
});
after(() => cluster.stop());

const create = (): Promise<Token> => callAs(root, Apis.CreateDelegationToken, { maxLifetimeMs: -1 });
const renew = async ({ hmac }: Token): Promise<string> =>
  errorName((await callAs(root, Apis.RenewDelegationToken, { hmac, renewPeriodMs: -1 })).errorCode);

/** Returns the number of brokers that accept the token. */
async function accepting(token: Token): Promise<number> {
  const logins = cluster.brokerList.map((bootstrapServers) =>
    callAs(withToken({ ...root, bootstrapServers }, token), Apis.Metadata, { topics: [] }).then(
      () => true,
      (error: Error) => {
        assert.match(error.message, /invalid credentials/);
        return false;
      },
    ),
  );
  return (await Promise.all(logins)).filter(Boolean).length;
}

test("in skipped time, a token expires unless it is renewed, and ends after a week in any case", async () => {
  const [kept, forgotten] = [await create(), await create()];
  for (let hours = 23; hours < 7 * 24; hours += 23) {
    await cluster.advance({ hours: 23 });
    assert.equal(await renew(kept), "NONE");
  }
  assert.deepEqual([await accepting(kept), await accepting(forgotten)], [3, 0]);
  await cluster.advance({ hours: 8 });
  for (const bootstrapServers of cluster.brokerList) {
    const { tokens } = await callAs({ ...root, bootstrapServers }, Apis.DescribeDelegationToken, { owners: null });
    assert.deepEqual(tokens, []);
  }
  assert.equal(await accepting(kept), 0);
});

test("a restore brings back the snapshot's tokens, and ends later ones", async () => {
  const earlier = await create();
  const snapshot = await cluster.snapshot();
  await cluster.advance({ days: 2 });
  const later = await create();
  await cluster.restore(snapshot);
  assert.deepEqual([await accepting(earlier), await accepting(later)], [3, 0]);
  assert.equal(await renew(earlier), "NONE");
});

test("tokens work and expire after every broker, and so the controller, was killed", async () => {
  const token = await create();
  for (const id of [1, 2, 3]) {
    await cluster.broker(id).kill();
    await cluster.broker(id).restart();
  }
  assert.deepEqual([await renew(token), await accepting(token)], ["NONE", 3]);
  await cluster.advance({ days: 2 });
  assert.equal(await renew(token), "DELEGATION_TOKEN_NOT_FOUND");
});
