import assert from "node:assert/strict";
import { test } from "node:test";
import { agreedValue, GUARDED_CONFIGS } from "./guarded-configs.ts";

const { timestampType: _, ...GUARDS } = { ...GUARDED_CONFIGS.brokers, ...GUARDED_CONFIGS.voters };

/** A value that can lose records, and one that keeps them. */
const VALUES: Record<keyof typeof GUARDS, readonly (number | boolean)[]> = {
  delete: [true, false],
  compact: [true, false],
  retentionMs: [1, Number.POSITIVE_INFINITY],
  retentionBytes: [0, 1000],
  minCompactionLagMs: [0, 1000],
  deleteRetentionMs: [0, 1000],
  offsetsRetentionMs: [1, 1000],
  transactionalIdExpirationMs: [1, 1000],
  allowsUncleanElections: [true, false],
  defaultReplicationFactor: [1, 3],
};

for (const [field, [risky, safe]] of Object.entries(VALUES)) {
  test(`${field}=${risky} applies only if this node and a majority of one to five nodes report it`, () => {
    for (let nodes = 1; nodes <= 5; nodes++)
      for (let reporting = 1; reporting <= nodes; reporting++)
        for (let bits = 0; bits < 2 ** reporting; bits++) {
          const reports = Array.from({ length: reporting }, (_, at) => ((bits >> at) & 1 ? risky : safe));
          const applies = reports[0] === risky && 2 * reports.filter((each) => each === risky).length > nodes;
          const withoutMajority = typeof safe === "number" ? Number.POSITIVE_INFINITY : safe;
          const expected = applies ? risky : 2 * reporting > nodes ? safe : withoutMajority;
          const agreed = agreedValue(GUARDS[field as keyof typeof GUARDS], reports[0], reports, nodes);
          assert.equal(agreed, expected, `${reports} of ${nodes}`);
        }
  });
}
