import assert from "node:assert/strict";
import { test } from "node:test";
import { TaskRunner } from "../../core/base/tasks.ts";
import { TaskClient } from "./task-client.ts";

test("a reader ignores a broker that still describes the topic that an undo has replaced", () => {
  const answers: unknown[] = [];
  for (const topicId of ["replaced", "restored"]) {
    const response = { topics: [{ topicId, partitions: [{ partitionIndex: 0, leaderId: 2 }] }] };
    const link = { send: (...args: ((body: unknown) => void)[]) => args[4](response) };
    const client = new TaskClient({ anyLink: () => link } as never);
    client.topicIds.set("orders", "restored");
    new TaskRunner(null).run(client.describe("orders", 0), (found) => answers.push(found));
  }
  assert.deepEqual(answers, [null, { partitionIndex: 0, leaderId: 2 }]);
});
