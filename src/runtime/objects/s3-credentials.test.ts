import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { CredentialCache } from "./s3-credentials.ts";

const MINUTE_MS = 60_000;

/** A source whose keys are numbered, with a clock that the test sets. */
function source(lifetimeMinutes: number | null) {
  const state = { nowMs: 0, issued: 0, isDown: false };
  const cache = new CredentialCache(
    async () => {
      if (state.isDown) throw new Error("the source is down");
      const expiration = lifetimeMinutes === null ? undefined : new Date(state.nowMs + lifetimeMinutes * MINUTE_MS);
      return { accessKeyId: String(++state.issued), secretAccessKey: "secret", expiration };
    },
    () => state.nowMs,
  );
  const keysAt = async (...minutes: number[]): Promise<string> => {
    let ids = "";
    for (const minute of minutes) {
      state.nowMs = minute * MINUTE_MS;
      ids += (await cache.current()).accessKeyId;
      await setImmediate();
    }
    return ids;
  };
  return { state, cache, keysAt };
}

test("credentials are replaced before they expire, and are never used afterwards", async () => {
  assert.equal(await source(60).keysAt(0, 54, 54, 56, 56, 200), "111123");
});

test("credentials without an expiry are read again from time to time", async () => {
  assert.equal(await source(null).keysAt(0, 4, 6, 6), "1112");
});

test("an outage of the source matters only once the credentials have expired", async () => {
  const { state, keysAt } = source(60);
  await keysAt(0);
  state.isDown = true;
  assert.equal(await keysAt(56, 59), "11");
  await assert.rejects(keysAt(60), /the source is down/);
  state.isDown = false;
  assert.equal(await keysAt(60), "2");
});

test("concurrent requests share one query of the source, also after a rejection", async () => {
  const { state, cache } = source(60);
  const [first] = await Promise.all([cache.current(), cache.current()]);
  assert.deepEqual(await Promise.all([cache.replace(first), cache.replace(first)]), [true, true]);
  assert.equal(state.issued, 2);
});
