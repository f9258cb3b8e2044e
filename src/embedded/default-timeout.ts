/** Default timeout of `waitFor`, in ms. */
export const WAIT_TIMEOUT_MS = 15_000;
/** Share of a test's time limit that one wait may use. The rest is left for the test's setup. */
const SHARE_OF_TEST = 0.8;

/** The parts of Vitest's state that describe the running test. */
interface VitestState {
  readonly config?: { readonly testTimeout?: number };
  readonly current?: {
    readonly type?: string;
    readonly concurrent?: boolean;
    readonly timeout?: number;
    readonly result?: { readonly hooks?: Readonly<Record<string, string>> };
  };
}

/**
 * Returns the default timeout of `waitFor`, in ms. In a test of Vitest, it is below the test's time
 * limit, because Vitest's own error would not say what the test was waiting for.
 */
export function defaultTimeoutMs(globals: object = globalThis): number {
  const limitMs = vitestLimitMs(globals);
  const isLimited = typeof limitMs === "number" && limitMs > 0;
  return isLimited ? Math.min(WAIT_TIMEOUT_MS, Math.floor(limitMs * SHARE_OF_TEST)) : WAIT_TIMEOUT_MS;
}

/**
 * Returns the time limit of the running test. Vitest has no public way to read it without importing
 * Vitest. The limit is unknown if the state has another shape, or if the caller may be a hook or
 * another concurrent test.
 */
function vitestLimitMs(globals: object): number | undefined {
  const { config, current } = (globals as { __vitest_worker__?: VitestState }).__vitest_worker__ ?? {};
  if (current?.type !== "test" || current.concurrent === true) return undefined;
  if (Object.values(current.result?.hooks ?? {}).includes("run")) return undefined;
  return current.timeout ?? config?.testTimeout;
}
