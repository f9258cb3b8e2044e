import assert from "node:assert/strict";
import type { TopicRecord } from "../../../../src/index.ts";
import { LEFTOVER_TOPIC, type World } from "../world.ts";
import { listTopics } from "./logins.ts";
import { onlyIf, type StepKinds } from "./step.ts";

/** Asserts that the namespace has exactly the topics of the model. */
export async function checkTopics(world: World): Promise<void> {
  const { cluster, namespace, model } = world;
  const own = (await listTopics(cluster)).filter((name) => name.startsWith(namespace.prefix));
  const { namespaceTopics, hasLeftoverTopic } = model.stored;
  const expected = [...namespaceTopics, ...(hasLeftoverTopic ? [namespace.topic(LEFTOVER_TOPIC)] : [])];
  assert.deepEqual(own.sort(), expected.sort());
}

/** Steps that create and delete the topics of a namespace. */
export const NAMESPACE_STEPS: StepKinds = {
  namespace: {
    weight: 3,
    variants: ({ outage, stored }) =>
      onlyIf(outage === null, ["create", "reset", ...onlyIf(stored.namespaceTopics.length > 0, ["delete"])]),
    async run(world, action) {
      const { namespace, model } = world;
      const { stored } = model;
      if (action === "create") {
        // Names are reused after a reset or restore, and must then be free again.
        const topic = `topic-${stored.namespaceTopics.length}`;
        stored.namespaceTopics.push(await namespace.createTopic(topic));
        await namespace.configureGroup("workers", { "share.auto.offset.reset": "earliest" });
        await namespace.produce(topic, [{ key: "first", value: null, headers: { topic } }]);
        const where = async (record: TopicRecord) => record.keyText() === "first";
        assert.equal((await namespace.waitFor("record", { topic, where })).headerText("topic"), topic);
        assert.equal((await namespace.waitFor("records", { topic, count: 1 }))[0].offset, 0);
        assert.equal((await namespace.records(topic)).length, 1);
        assert.equal((await namespace.why({ topic, offset: 0, group: "nobody" })).reason, "no-group");
      } else if (action === "delete") {
        await namespace.deleteTopic(stored.namespaceTopics.pop() ?? "");
      } else {
        await namespace.reset();
        stored.namespaceTopics = [];
        stored.hasLeftoverTopic = false;
      }
      await checkTopics(world);
    },
  },
};
