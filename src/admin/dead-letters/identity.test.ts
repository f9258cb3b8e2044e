import assert from "node:assert/strict";
import { test } from "node:test";
import { type DeadLetterContext, deadLetterContext } from "./context.ts";
import { identify } from "./identity.ts";

/** Reads "KEY VALUE", where "-" is null. */
function record(text: string, timestamp: number): Parameters<typeof identify>[0] {
  const [key, value] = text.split(" ").map((each) => (each === "-" ? null : Buffer.from(each)));
  return { key, value, timestamp };
}

test("a record counts as the one that failed only with evidence beyond its offset", () => {
  const headers = {
    bytes: ["__streams.errors.topic"],
    objects: ["dead-letter-topic"],
    dated: ["x-original-topic", "x-original-timestamp"],
  };
  // The dead letter has the timestamp 2000, and a header that dates its record has 1000.
  for (const [kind, letter, found, timestamp, expected] of [
    ["bytes", "- -", "k v", 1000, "same"],
    ["bytes", "- -", "k v", 2001, "unsure"],
    ["bytes", "k v", "k v", 2001, "same"],
    ["bytes", "- v", "k v", 1000, "unsure"],
    ["bytes", "k v", "k w", 1000, "other"],
    ["objects", '"k" "dGVh"', "k tea", 1000, "same"],
    ["objects", '- {"a":1.0,"c":null}', '- {"a":1,"b":2}', 1000, "same"],
    ["objects", 'k {"a":1}', 'k {"a":2}', 1000, "unsure"],
    ["objects", 'k {"a":1,"c":0,"d":[]}', 'k {"a":1,"b":2}', 1000, "same"],
    ["objects", 'k {"a":1,"c":"tea"}', 'k {"a":1,"b":2}', 1000, "unsure"],
    ["objects", "k -", "k v", 1000, "same"],
    ["objects", "k v", "k w", 2001, "unsure"],
    ["objects", "k v", "k w", 99_000, "other"],
    ["objects", "k v", "j w", 1000, "other"],
    ["objects", "k v", "j v", 1000, "unsure"],
    ["objects", "- v", "- w", 1000, "unsure"],
    ["dated", 'k {"a":1}', 'k {"a":2}', 1000, "unsure"],
    ["dated", "k v", "k w", 1000, "unsure"],
    ["dated", "k \0\0\0\0\x01v", "k \0\0\0\0\x01w", 1000, "unsure"],
    ["dated", 'k {"a":1}', "k \0\0\0\0\x01w", 1000, "same"],
    ["dated", '- {"a":1}', '- {"a":2}', 1000, "unsure"],
    ["dated", "k v", "k w", 1001, "other"],
  ] as const) {
    const context = deadLetterContext(headers[kind].map((name) => ({ name, text: "1000" }))) as DeadLetterContext;
    assert.equal(
      identify(record(letter, 2000), context, record(found, timestamp)),
      expected,
      `${kind}: ${letter}, ${found}`,
    );
  }
});
