import { createRequire } from "node:module";
import type { Pattern, Patterns } from "../../core/ports/index.ts";

const require = createRequire(import.meta.url);

/**
 * Implements regular expressions with a JavaScript port of RE2. Kafka specifies RE2's syntax, and JavaScript's own
 * engine can backtrack for so long that one client could block a broker. The native packages download a binary when
 * they are installed. The library is loaded on first use, because few clusters have consumers that subscribe to a
 * pattern.
 */
export const RE2: Patterns = {
  compile(expression): Pattern | string {
    const { RE2JS, RE2JSException } = require("re2js") as typeof import("re2js");
    try {
      const compiled = RE2JS.compile(expression);
      return { matches: (text) => compiled.testExact(text) };
    } catch (error) {
      if (!(error instanceof RE2JSException)) throw error;
      return error.message;
    }
  },
};
