import assert from "node:assert/strict";
import { test } from "node:test";
import { withControls } from "./dead-letter-controls.ts";

test("advice about dead letters names the dialog's controls", () => {
  const cases = {
    "--schema SUBJECT chooses a schema, and --raw sends the bytes as they are.":
      "“Subject of the schema” chooses a schema, and “Send the text as it is” sends the bytes as they are.",
    "It was sent before. --force also sends this correction.":
      "It was sent before. “Send even if sent before” also sends this correction.",
    "Name it (--dlq-header topic=NAME), or choose a topic (--to).":
      "Name it (`topic=NAME` under “Own headers”), or choose a topic under “To topic”.",
    "Compare them, and choose --content origin or --content dead-letter.":
      "Compare them, and choose content from “the origin, without checking” or content from “the dead letter”.",
    "Change the ACLs, or add --allow-new-readers.":
      "Change the ACLs, or add `--allow-new-readers` on the command line.",
  };
  assert.deepEqual(Object.keys(cases).map(withControls), Object.values(cases));
});
