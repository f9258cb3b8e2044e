import assert from "node:assert/strict";
import { test } from "node:test";
import { LoginThrottle } from "./login-throttle.ts";

test("parallel guesses are limited for one name from many addresses, and for many names from one address", () => {
  const throttle = new LoginThrottle();
  const admitted = (user: string | null, address: string | null, nowMs: number): number =>
    Array.from({ length: 50 }, (_, at) =>
      throttle.admit({ user: user ?? `${at}`, address: address ?? `${at}` }, nowMs),
    ).filter((waitMs) => waitMs === 0).length;
  assert.deepEqual(
    [0, 999, 1000, 2999, 3000, 1_000_000].map((ms) => admitted("ann", null, ms)),
    [3, 0, 1, 0, 1, 3],
  );
  assert.equal(admitted(null, "office", 1_000_000), 20);
});

test("a right password does not start another delay", () => {
  const [throttle, ann] = [new LoginThrottle(), { user: "ann", address: "office" }];
  for (const ms of [0, 0, 0, 1000]) throttle.admit(ann, ms);
  throttle.forgive(ann);
  assert.equal(throttle.admit(ann, 1001), 0);
});
