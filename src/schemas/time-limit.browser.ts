// Replaces time-limit.ts in a browser tab, which cannot interrupt code, and serves only one person.
import type * as InNode from "./time-limit.ts";

export const withTimeLimit: typeof InNode.withTimeLimit = (_size, work) => work();

export const tryWithoutTimeLimit: typeof InNode.tryWithoutTimeLimit = (work) => {
  work();
  return true;
};

export const requireTimeLimit: typeof InNode.requireTimeLimit = () => undefined;

export const shareTimeLimit: typeof InNode.shareTimeLimit = (count, step) => {
  for (let at = 0; at < count; at++) step(at);
};
