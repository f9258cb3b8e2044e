// Jest runs `afterAll` hooks in the order of their definition, and has no public way to add one that runs last. So
// this file reorders the hooks in Jest's state. If that state has another shape, the order stays as it is.

import { jestState } from "../waiting/test-time.ts";

/** Position of each of Holdfast's hooks. The user's hooks have the position 0. */
const POSITIONS = new WeakMap<object, number>();
let fixtureCount = 0;

/**
 * Makes two hooks that were just added enclose all hooks of their block, even those that are defined later. Several
 * fixtures are set up in the order of their definition, and torn down in reverse.
 */
export function encloseOtherHooks(setUp: object, tearDown: object): void {
  const hooks = jestState().currentDescribeBlock?.hooks;
  if (!hooks?.some(({ fn }) => fn === tearDown)) return;
  POSITIONS.set(setUp, -1).set(tearDown, 1 / ++fixtureCount);
  const positionOf = ({ fn }: (typeof hooks)[number]): number => POSITIONS.get(fn as object) ?? 0;
  const push = (...added: typeof hooks): number => {
    Array.prototype.push.apply(hooks, added);
    return hooks.sort((a, b) => positionOf(a) - positionOf(b)).length;
  };
  push();
  Object.defineProperty(hooks, "push", { value: push, configurable: true });
}
