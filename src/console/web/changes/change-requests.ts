import { OUTCOME_UNKNOWN } from "../../attempts";
import { ApiError, command, NO_CONSOLE } from "../ui/api";

/** Sends one request of a change, and returns its response. */
export type Send = <T>(path: string, body: unknown) => Promise<T>;

/** Pauses before the further attempts at a request without a response, in ms. */
const PAUSES_MS = [100, 500, 1500, 3000];

/** Sends the requests of a change so that the server can tell a repeated request from a new one. */
export class ChangeRequests {
  /** The first attempt at each request, by its content. They are kept until a run has had all of its responses. */
  private readonly firsts = new Map<string, { readonly id: string; readonly atMs: number }>();

  /** Runs a change. If it gets no response, the same requests of the next run count as repeated. */
  async during<Result>(run: (send: Send) => Promise<Result>): Promise<Result> {
    const sent: string[] = [];
    let isAnswered = true;
    const send: Send = async (path, body) => {
      const content = JSON.stringify([path, body]);
      // A run may send the same request twice on purpose.
      const key = `${sent.filter((each) => each === content).length} ${content}`;
      sent.push(content);
      for (const pauseMs of [0, ...PAUSES_MS]) {
        if (pauseMs > 0) await pause(pauseMs);
        try {
          return await this.attempt(key, path, body);
        } catch (error) {
          if (!(error instanceof ApiError) || error.code !== NO_CONSOLE) throw error;
        }
      }
      isAnswered = false;
      throw new ApiError({
        error: "The console's server is not responding, so it is unknown whether the change was made.",
        code: OUTCOME_UNKNOWN,
        advice: "Try again here when it is back: the change will not be made twice.",
      });
    };
    try {
      return await run(send);
    } finally {
      if (isAnswered) this.firsts.clear();
    }
  }

  private attempt<T>(key: string, path: string, body: unknown): Promise<T> {
    const earlier = this.firsts.get(key);
    // `randomUUID` is missing on pages without HTTPS.
    const first = earlier ?? { id: crypto.getRandomValues(new Uint32Array(4)).join("-"), atMs: Date.now() };
    this.firsts.set(key, first);
    const ageMs = earlier === undefined ? 0 : Math.max(1, Date.now() - first.atMs);
    return command<T>(path, body, { id: first.id, ageMs });
  }
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
