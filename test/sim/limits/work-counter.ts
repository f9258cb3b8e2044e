import { Session } from "node:inspector";

// Counts work without a clock: the blocks of the broker's code that run, and the elements that built-in
// methods go through. This changes the process for good.

const session = new Session();
session.connect();
session.post("Profiler.enable");
session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });

let elements = 0;

type Method = (this: never, ...args: never[]) => unknown;

function charge<T>(prototype: object, name: PropertyKey, cost: (self: T, result: unknown) => number): void {
  const original = Reflect.get(prototype, name) as Method;
  Reflect.set(prototype, name, function charged(this: never, ...args: never[]) {
    const result = original.apply(this, args);
    elements += cost(this, result);
    return result;
  });
}

for (const name of ["lastIndexOf", "includes", "join", "splice", "unshift", Symbol.iterator])
  charge<unknown[]>(Array.prototype, name, ({ length }) => length);
charge<unknown[]>(Array.prototype, "indexOf", ({ length }, index) => (index === -1 ? length : (index as number)));
for (const name of ["slice", "concat"]) charge(Array.prototype, name, (_, result) => (result as unknown[]).length);
for (const { prototype } of [Map, Set]) charge<Set<unknown>>(prototype, Symbol.iterator, ({ size }) => size);

function takeBlocks(): number {
  let blocks = 0;
  session.post("Profiler.takePreciseCoverage", (error, coverage) => {
    if (error !== null) throw error;
    for (const { url, functions } of coverage.result) {
      if (!url.includes("/src/core/")) continue;
      for (const { ranges } of functions) for (const { count } of ranges) blocks += count;
    }
  });
  return blocks;
}

export function countWork(run: () => void): number {
  takeBlocks();
  elements = 0;
  run();
  return elements + takeBlocks();
}
