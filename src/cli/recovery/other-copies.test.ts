import assert from "node:assert/strict";
import { test } from "node:test";
import { otherCopiesOf } from "./other-copies.ts";

test("before records are given up, the folders that were set aside with their offsets are named", () => {
  const plan = { topic: "t", partition: 0, unreadable: [{ from: 10, to: 20 }], lostEnd: null };
  const folder = (path: string, partition: number, fromOffset: number, toOffset: number) => {
    return { broker: 2, path, topic: "t", partition, fromOffset, toOffset, bytes: 1, timeMs: 0, reason: "" };
  };
  const setAside = [
    folder("/spare", 0, 0, 50),
    folder("/later", 0, 20, 30),
    folder("/other", 1, 0, 50),
    folder("/whole", 0, -1, -1),
  ];
  assert.deepEqual(
    otherCopiesOf(plan, setAside),
    ["/spare", "/whole"].map(
      (path) => `Broker 2 may still have them. First run there: holdfast recover export ${path}`,
    ),
  );
  assert.deepEqual(otherCopiesOf({ ...plan, unreadable: [] }, setAside), []);
});
