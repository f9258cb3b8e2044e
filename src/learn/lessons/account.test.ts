import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { Account } from "./account.ts";

test("a message that failed no longer counts as failed once it is sent again and acknowledged", () => {
  const account = new Account("mine", null);
  const send = (run: string, answer: { offset?: number }): void => {
    const event = { seq: 0, tNs: 0, broker: -1, topic: "mine", detail: { run, value: "hello" } };
    account.apply({ ...event, kind: "run" } as ConsoleEvent);
    account.apply({ ...event, ...answer, kind: "answer" } as ConsoleEvent);
  };
  send("first", {});
  assert.deepEqual(account.failedValues, ["hello"]);
  send("second", { offset: 0 });
  assert.deepEqual(account.failedValues, []);
});
