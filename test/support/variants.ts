// `.ci/run` tests a sample of each check's variants, and `.ci/full` tests all of them.

const runsAll = process.env.HOLDFAST_TEST_VARIANTS === "all";

/** The `skip` option of a test that is a variant of another one. */
export const unlessAllVariants: string | false = runsAll ? false : "a variant, which HOLDFAST_TEST_VARIANTS=all runs";

/** Returns the first `count` variants, or all of them. */
export function sample<T>(variants: readonly T[], count = 1): readonly T[] {
  return runsAll ? variants : variants.slice(0, count);
}

/** Returns how many seeds or cases to test. */
export function sampleSize(usual: number, all: number): number {
  return runsAll ? all : usual;
}
