import { dropOldest } from "./server/feed/committed-changes.ts";

/** One attempt to make a change. All attempts at the same change have the same id. */
export interface Attempt {
  readonly id: string;
  /** Time since the first attempt, in ms; 0 if this is the first. */
  readonly ageMs: number;
}

/** The request header that carries an `Attempt`, as `ID;AGE_MS`. */
export const ATTEMPT_HEADER = "Holdfast-Attempt";
/** Error code for a change that may or may not have been made. */
export const OUTCOME_UNKNOWN = "OUTCOME_UNKNOWN";

const MAX_CHANGES = 200;
/** Allowance for an attempt's way to the server, which its age does not include, in ms. */
const TRANSIT_MS = 1000;

/** Makes each change once, and gives all attempts at it the same response. */
export class Attempts {
  private readonly changes = new Map<string, { readonly atMs: number; readonly outcome: Promise<Outcome> }>();
  private readonly nowMs: () => number;
  /** Time since which every change is remembered. */
  private completeSinceMs: number;

  constructor(nowMs: () => number) {
    this.nowMs = nowMs;
    this.completeSinceMs = nowMs();
  }

  /**
   * Returns the response to the change, and calls `make` unless an earlier attempt has arrived. Refuses if that cannot
   * be known, for example after a restart.
   */
  async once({ id, ageMs }: Attempt, make: () => Promise<Response>): Promise<Response> {
    let change = this.changes.get(id);
    if (change === undefined) {
      const atMs = this.nowMs();
      if (ageMs > 0 && atMs - ageMs - TRANSIT_MS < this.completeSinceMs) return forgotten();
      change = { atMs, outcome: make().then(readOutcome) };
      const [oldest] = this.changes.set(id, change).values();
      if (this.changes.size > MAX_CHANGES) this.completeSinceMs = oldest.atMs;
      dropOldest(this.changes, MAX_CHANGES);
    }
    const { body, ...rest } = await change.outcome;
    return new Response(body, rest);
  }
}

interface Outcome {
  readonly status: number;
  readonly headers: [string, string][];
  readonly body: string;
}

async function readOutcome(response: Response): Promise<Outcome> {
  return { status: response.status, headers: [...response.headers], body: await response.text() };
}

function forgotten(): Response {
  const error = "The response was lost, and the console no longer knows whether it made this change.";
  return Response.json({ error, code: OUTCOME_UNKNOWN, advice: "Check that before you try again." }, { status: 409 });
}
