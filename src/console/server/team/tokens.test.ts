import assert from "node:assert/strict";
import { test } from "node:test";
import { type Failure, NoResponseFailure } from "../../../runtime/failure.ts";
import { signedOut } from "./logins.ts";
import { Tokens } from "./tokens.ts";

const FIRST = { access_token: "0", token_type: "bearer", expires_in: 100 } as const;

test("tokens are refreshed once, outlast an outage of the issuer, and end when it refuses", async () => {
  let [seconds, count] = [80, 0];
  let failure: Failure | null = null;
  const tokens = new Tokens(
    { ...FIRST, refresh_token: "r" },
    () => seconds * 1000,
    async () => {
      if (failure !== null) throw failure;
      return { ...FIRST, access_token: String(++count) };
    },
  );
  const after = (passed: number): Promise<string> => {
    seconds += passed;
    return tokens.current();
  };
  assert.deepEqual(await Promise.all([after(0), after(80), after(0)]), ["0", "1", "1"]);
  failure = new NoResponseFailure("The issuer is down.");
  assert.equal(await after(80), "1");
  await assert.rejects(after(80), { code: "ISSUER_UNAVAILABLE" });
  failure = null;
  assert.equal(await after(10), "2");
  failure = signedOut();
  await assert.rejects(after(80), { code: "SIGNED_OUT" });
});

test("without a refresh token, a login ends with its access token", async () => {
  let nowMs = 0;
  const tokens = new Tokens(FIRST, () => nowMs, assert.fail);
  nowMs = 100_000;
  await assert.rejects(tokens.current(), { code: "SIGNED_OUT" });
});
