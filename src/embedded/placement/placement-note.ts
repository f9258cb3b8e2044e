import type { Admin } from "../../admin/admin.ts";
import { configEntries } from "../../admin/configs.ts";
import { describePlacement, PLACEMENT_CONFIG, placementOf } from "../../cluster/placement.ts";
import { Failure } from "../../runtime/failure.ts";
import { clearTimeout, setTimeout } from "../../runtime/time/real-time.ts";
import { HoldfastError, type HoldfastErrorCode } from "../error.ts";

/** Codes of the errors that may depend on the placement. The others report a wrong call. */
const CODES: ReadonlySet<HoldfastErrorCode> = new Set(["TIMEOUT", "NOT_READY", "BROKER_DOWN", "FAILED"]);
/** Time for which a failure may wait for another program's brokers to report their placement, in ms. */
const LOOKUP_TIMEOUT_MS = 250;

const noted = new WeakSet<HoldfastError>();

export function lacksPlacement(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && CODES.has(error.code) && !noted.has(error);
}

/** Adds a line with the placement to an error that may depend on it, and returns the error. */
export function notePlacement(error: unknown, placement: number | null): unknown {
  if (placement === null || !lacksPlacement(error)) return error;
  const { message, stack } = error;
  noted.add(error);
  error.message = `${message}\n${describePlacement(placement)}`;
  // Node prints the stack, which has a copy of the message.
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  return error;
}

/** Queries a cluster for its placement. Returns null if it has none, is slow, or does not allow the query. */
export async function fetchPlacement(admin: Admin): Promise<number | null> {
  const query = async (): Promise<number | null> => {
    try {
      const [broker] = (await admin.metadata([])).brokers;
      if (broker === undefined) return null;
      const [entry] = await configEntries(admin, { type: "broker", name: String(broker.nodeId) }, [PLACEMENT_CONFIG]);
      return placementOf({ properties: { [PLACEMENT_CONFIG]: entry?.value ?? "-1" } });
    } catch (error) {
      if (error instanceof Failure) return null;
      throw error;
    }
  };
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(null), LOOKUP_TIMEOUT_MS);
    query()
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });
}
