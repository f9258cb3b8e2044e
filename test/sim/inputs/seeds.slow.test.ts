import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../../src/core/protocol/apis.ts";
import type { ApiCount } from "./client.ts";
import { runSeed, SEEDS_FOR_ALL_CONFIGS } from "./run.ts";

// HOLDFAST_INPUT_SEED      the first seed; by itself, the only one
// HOLDFAST_INPUT_REQUESTS  the number of requests after which no further seed starts

function setting(name: string, otherwise: number): number {
  const text = process.env[name] ?? String(otherwise);
  assert.match(text, /^\d+$/, `${name}=${text} must be a whole number`);
  return Number(text);
}

const SAMPLE_REQUESTS = 30_000;
const first = setting("HOLDFAST_INPUT_SEED", 1);
const requests = setting(
  "HOLDFAST_INPUT_REQUESTS",
  process.env.HOLDFAST_INPUT_SEED === undefined ? SAMPLE_REQUESTS : 1,
);
/** Number of seeds within which each API must have succeeded. Some need a seed with three nodes. */
const COVERAGE_SEEDS = 40;

test("no edge value in a request, batch or config stops a node or one of its jobs", (context) => {
  const counts = new Map<Api, ApiCount>();
  const total = (key: keyof ApiCount): number => [...counts.values()].reduce((sum, count) => sum + count[key], 0);
  // This API needs a Java plugin, so it is always rejected.
  const succeeds = (api: Api) => api === Apis.StreamsGroupTopologyDescriptionUpdate || counts.get(api)?.successful;
  const expected: Api[] = requests < SAMPLE_REQUESTS ? [] : Object.values(Apis);
  const missing = (): string[] =>
    expected.filter((api) => !counts.get(api)?.mutated || !succeeds(api)).map(({ name }) => name);
  const minSeeds = requests >= 1_000_000 ? SEEDS_FOR_ALL_CONFIGS : 1;
  let seeds = 0;
  while (seeds < minSeeds || total("sent") < requests || (seeds < COVERAGE_SEEDS && missing().length > 0)) {
    runSeed(first + seeds++, counts);
    assert.ok(seeds < COVERAGE_SEEDS || total("sent") > 1000 * seeds, "most seeds reach their end");
  }
  context.diagnostic(
    `${seeds} seeds from ${first}: ${total("sent")} requests of ${counts.size} APIs, ${total("mutated")} with edge values, ${total("successful")} successful`,
  );
  assert.deepEqual(missing(), [], "each API gets edge values and successful responses");
});
