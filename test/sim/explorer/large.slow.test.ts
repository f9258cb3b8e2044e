import { test } from "node:test";
import { assertNoViolation, LARGE_SEARCHES } from "./searches.ts";

for (const search of LARGE_SEARCHES)
  test(`no history with ${search.name} violates an invariant`, (t) => assertNoViolation(t, search));
