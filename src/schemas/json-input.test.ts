import assert from "node:assert/strict";
import { test } from "node:test";
import { JsonInput } from "./json-input.ts";

/** Returns the error, or else the name that repeats. */
function outcomeOf(text: string, parse: "plain" | "tree"): string | null {
  const input = new JsonInput(text);
  try {
    input[parse]();
    return input.repeatedName();
  } catch (error) {
    return (error as Error).message;
  }
}

test("both ways of parsing have the same limits, and find the same repeated names", () => {
  const texts = ['{"a":1,"a":2}', '{"a\\\\" :1,"a\\\\"\n:2}', '{"a":"\\":","b":":"}', '{"\\\\\\":":1,"\\\\\\":":1}'];
  for (const count of [200, 201, 202])
    for (const inner of ["", "1"]) texts.push("[".repeat(count) + inner + "]".repeat(count));
  for (const exponent of ["e", "E-", "e+"]) for (const count of [9, 10]) texts.push(`1${exponent}${"1".repeat(count)}`);
  for (const indent of [0, 1, 499, 500, 501])
    for (const count of [1000, 1001])
      for (const start of ["", "0."]) texts.push(" ".repeat(indent) + start + "1".repeat(count));
  for (const text of texts) assert.equal(outcomeOf(text, "plain"), outcomeOf(text, "tree"), text);
});
