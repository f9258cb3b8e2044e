import type { MiddlewareHandler } from "hono";
import { ATTEMPT_HEADER, Attempts } from "../../attempts.ts";
import type { Target } from "../target.ts";

/** Returns middleware that answers a repeated change with the first response, instead of making it again. */
export function recognizeRepeats({ runtime }: Target): MiddlewareHandler {
  const attempts = new Attempts(() => runtime.wallMs());
  return async (context, next) => {
    const header = context.req.header(ATTEMPT_HEADER);
    if (header === undefined) return next();
    const [, id, ageMs] = /^([\w-]{1,64});(\d{1,15})$/.exec(header) ?? [];
    if (id === undefined) {
      const error = `${ATTEMPT_HEADER} must be ID;AGE_MS, not ${JSON.stringify(header)}.`;
      return context.json({ error, code: "INVALID_REQUEST", advice: "" }, 400);
    }
    const response = await attempts.once({ id, ageMs: Number(ageMs) }, () => next().then(() => context.res));
    context.res = response;
    return undefined;
  };
}
