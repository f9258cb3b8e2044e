// Module hooks that load a mutant in place of the product's module.
import type { LoadHook } from "node:module";

export const load: LoadHook = async (url, context, next) => {
  const { MUTANT_URL, MUTANT_SOURCE } = process.env;
  const loaded = await next(url, context);
  return url === MUTANT_URL ? { ...loaded, source: MUTANT_SOURCE } : loaded;
};
