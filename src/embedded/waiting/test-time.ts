// How long the running test has left. Neither Vitest nor Jest has a public way to read that, so this file reads their
// state, and reports no limit if that has another shape. An estimate errs on the late side, because a wait that ends
// too early would fail a good test.

import { performance, setInterval, wallMs } from "../../runtime/time/real-time.ts";

/** Returns the time until the test runner ends the running test, in ms; Infinity if that is unknown. */
export type TimeLeft = () => number;

/** Interval at which Vitest's state is read, in ms. */
const SAMPLE_MS = 50;
/** Matches the code of the hook that Jest 29 adds to every file, and that takes no time. */
const JEST_HOOK = /\bconfig\.resetModules\b/;

interface VitestTest {
  readonly type?: string;
  readonly concurrent?: boolean;
  /** Absent before Vitest 3. */
  readonly timeout?: number;
  readonly result?: {
    readonly state?: string;
    /** Start of the first attempt's hooks, in ms since 1970. */
    readonly startTime?: number;
    readonly retryCount?: number;
    readonly repeatCount?: number;
    readonly hooks?: Readonly<Record<string, string>>;
  };
}

interface VitestState {
  readonly current?: VitestTest;
}

interface JestTask {
  readonly timeout?: number;
  readonly concurrent?: boolean;
}

interface JestBlock {
  readonly hooks?: (JestTask & { readonly type?: string; readonly fn?: unknown })[];
  readonly parent?: JestBlock;
}

interface JestState {
  readonly testTimeout?: number;
  /** The block whose tests and hooks are being defined. */
  readonly currentDescribeBlock?: JestBlock;
  /** `startedAt` is the start of the test's hooks, in ms since 1970. */
  readonly currentlyRunningTest?: (JestTask & JestBlock & { readonly startedAt?: number }) | null;
}

type JestHandler = (event: { name: string; test?: JestTask; hook?: JestTask }, state: JestState) => void;

/** Returns the clock of the test runner that owns `globals`. */
export function watchTestRunner(globals: object): TimeLeft {
  const { __vitest_worker__: vitest, [Symbol.for("EVENT_HANDLERS")]: handlers } = globals as Record<
    PropertyKey,
    unknown
  >;
  if (vitest !== undefined) return watchVitest(globals);
  if (jestStateOf(globals) === undefined) return () => Infinity;
  // The sandbox of a test file must not outlive that file.
  const sandbox = new WeakRef(globals);
  const estimate: TimeLeft = () => estimateJest(jestStateOf(sandbox.deref()) ?? {});
  return Array.isArray(handlers) ? watchJest(handlers, estimate) : estimate;
}

function jestStateOf(globals: object = {}): JestState | undefined {
  const key = Object.getOwnPropertySymbols(globals).find(({ description }) => description === "JEST_STATE_SYMBOL");
  return key === undefined ? undefined : (Reflect.get(globals, key) ?? {});
}

/** Vitest's limit starts after the hooks of each attempt. It does not record that moment, so a timer watches for it. */
function watchVitest(globals: object): TimeLeft {
  let seen: { readonly test: VitestTest | undefined; readonly phase: string; readonly sinceMs: number } | undefined;
  const timeLeft: TimeLeft = () => {
    const test = (globals as { __vitest_worker__?: VitestState }).__vitest_worker__?.current;
    const { state, startTime = wallMs(), retryCount = 0, repeatCount, hooks = {} } = test?.result ?? {};
    const phase = JSON.stringify([retryCount, repeatCount, hooks]);
    if (seen === undefined || seen.test !== test || seen.phase !== phase) {
      const isUndelayed = seen?.test !== test && !retryCount && !repeatCount && Object.keys(hooks).length === 0;
      seen = { test, phase, sinceMs: performance.now() - (isUndelayed ? wallMs() - startTime : 0) };
    }
    // The caller may be a hook, whose limit is unknown, or another concurrent test.
    if (test?.type !== "test" || test.concurrent || state !== "run" || repeatCount === undefined) return Infinity;
    if (Object.values(hooks).includes("run")) return Infinity;
    return seen.sinceMs + (test.timeout || Infinity) - performance.now();
  };
  setInterval(timeLeft, SAMPLE_MS).unref();
  return timeLeft;
}

/** Since version 30, Jest announces each hook and test. `estimate` serves for the one that loaded this module. */
function watchJest(handlers: JestHandler[], estimate: TimeLeft): TimeLeft {
  let timeLeft = estimate;
  handlers.push(({ name, test, hook }, { testTimeout, currentlyRunningTest }) => {
    if (name === "hook_start" || name === "test_fn_start") {
      const endMs = performance.now() + ((hook ?? test)?.timeout || testTimeout || Infinity);
      timeLeft = () => ((test ?? currentlyRunningTest)?.concurrent ? Infinity : endMs - performance.now());
    } else if (/^(hook|test_fn)_(success|failure)$/.test(name)) timeLeft = () => Infinity;
  });
  return () => timeLeft();
}

/** The test and each of its hooks have their own limits, and the state does not show which of them is running. */
function estimateJest({ testTimeout = Infinity, currentlyRunningTest: test }: JestState): number {
  if (typeof test?.startedAt !== "number" || test.concurrent) return Infinity;
  const tasks: JestTask[] = [test];
  for (let block = test.parent; block !== undefined; block = block.parent)
    tasks.push(...(block.hooks ?? []).filter(({ type, fn }) => type?.endsWith("Each") && !JEST_HOOK.test(String(fn))));
  return tasks.reduce((endMs, { timeout }) => endMs + (timeout || testTimeout), test.startedAt) - wallMs();
}

let current = watchTestRunner(globalThis);
let currentGlobals = new WeakRef<object>(globalThis);
const watched = new WeakSet<object>([globalThis]);

// Under `require`, this module runs outside Jest's sandbox, so cjs/outside.cjs passes the globals of each test file.
Reflect.set(process, Symbol.for("holdfast.watchTestRunner"), (globals: object): void => {
  if (!watched.has(globals)) current = watchTestRunner(globals);
  watched.add(globals);
  currentGlobals = new WeakRef(globals);
});

/** Returns Jest's state of the current test file; an empty object under other runners. */
export function jestState(): JestState {
  return jestStateOf(currentGlobals.deref()) ?? {};
}

/** Returns the clock of the test that is making the current call. Call this before the first `await`. */
export function testClock(): TimeLeft {
  return current;
}

/** Makes a call for a test in another process, which has `leftMs` left. */
export function withTimeLeft<T>(leftMs: number, call: () => T): T {
  const before = current;
  const endMs = performance.now() + leftMs;
  current = () => endMs - performance.now();
  try {
    return call();
  } finally {
    current = before;
  }
}
