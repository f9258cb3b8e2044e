import assert from "node:assert/strict";
import { test } from "node:test";
import type { Api, ListenerKind } from "../../src/core/protocol/apis.ts";
import { sample, sampleSize } from "../support/variants.ts";
import { countWork } from "./limits/work-counter.ts";

// Sends every API that a node serves with each array long and each value at its limits.

// Only code that is loaded after the counter has started is counted.
const { listenersOf } = await import("../../src/core/server/front/handler.ts");
const { HANDLERS } = await import("../../src/core/server/handlers/registry.ts");
const { fieldsOf, LIMITS } = await import("./limits/requests.ts");
const { Target } = await import("./limits/target.ts");

const SMALL = sampleSize(100, 1000);
const LARGE = 10 * SMALL;
/** Ten times the entries may cost ten times the work, and a little more for sorting and trees. */
const MAX_GROWTH = 14;

const served = HANDLERS.map((handler): [Api, ListenerKind] => [handler.api, listenersOf(handler)[0]]);

for (const [api, listener] of served) {
  for (const version of sample([...new Set([api.maxVersion, api.minVersion])])) {
    const fields = fieldsOf(api.request.fields, version);
    for (const isAllowed of sample([true, false])) {
      const title = `${api.name} v${version} on a ${listener}, ${isAllowed ? "allowed" : "denied"}`;

      test(`${title}: the work grows with the size of the request`, () => {
        const problems: string[] = [];
        let target = new Target(isAllowed);
        for (const [path] of fields.filter(([, { type }]) => type === "array")) {
          for (const isRepeated of sample([false, true])) {
            const [small, large] = [SMALL, LARGE].map((value) => {
              if (isAllowed) target = new Target(true);
              const work = countWork(target.prepare(listener, api, version, { path, value, isRepeated }));
              target.assertHealthy();
              return work;
            });
            const entries = isRepeated ? "equal" : "different";
            if (large > MAX_GROWTH * small) problems.push(`${path}, ${entries} entries: ${small}, then ${large}`);
          }
        }
        assert.deepEqual(problems, []);
      });

      test(`${title}: no value ends the node or fails its handler`, () => {
        const problems: string[] = [];
        let target = new Target(isAllowed);
        for (const [path, { type, element }] of fields) {
          for (const value of sample(LIMITS[element ?? (type as keyof typeof LIMITS)] ?? [], 2)) {
            try {
              target.prepare(listener, api, version, { path: element === null ? path : `${path}[]`, value })();
              target.assertHealthy();
            } catch (error) {
              problems.push(
                `${path}=${String(value).slice(0, 20)}: ${(error as Error).stack?.replace(/\s+at |file:\S*dist/g, " ").slice(0, 900)}`,
              );
              target = new Target(isAllowed);
            }
          }
        }
        assert.deepEqual(problems, []);
      });
    }
  }
}
