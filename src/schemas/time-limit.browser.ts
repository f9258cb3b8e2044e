import type * as InNode from "./time-limit.ts";

/** Replaces time-limit.ts in a browser tab, which cannot interrupt code, and serves only one person. */
export const withTimeLimit: typeof InNode.withTimeLimit = (_size, work) => work();
