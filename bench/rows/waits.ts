import { COMMANDS, compareCommands } from "../waits/commands.ts";
import { compareCopies } from "../waits/copies.ts";
import { compareResends, POLICIES } from "../waits/dead-letters.ts";
import { compareHandshakes } from "../waits/handshakes.ts";
import { compareNewTopics, NEW_TOPIC } from "../waits/new-topics.ts";
import { compareS3, S3_TASKS } from "../waits/s3.ts";
import { compareSchemas, FORMATS } from "../waits/schemas.ts";
import { compareBindings, LANGUAGES } from "../waits/wait-for.ts";
import type { Comparisons } from "../waits/workbench.ts";
import type { Row, Rows } from "./row.ts";

/**
 * Returns a row that reports each task's processor time at each size, and its ratio to the peer's. `limit` bounds that
 * ratio at the largest size, because a small input is mostly Node's start, which peers such as `cp` do not have.
 */
function comparedRow(
  tasks: readonly string[],
  sizes: readonly number[],
  limit: number,
  compare: (size: number) => Promise<Comparisons>,
): Row {
  const nameOf = (task: string, size: number): string => (size === 1 ? task : `${task} (${size.toLocaleString("en")})`);
  const figures = sizes.flatMap((size) =>
    tasks.flatMap((task): [string, Row["figures"][string]][] => [
      [nameOf(task, size), { unit: "s", better: "lower", bound: "" }],
      [
        `${nameOf(task, size)}, against its peer`,
        { unit: "×", better: "lower", bound: size === sizes.at(-1) ? `≤ ${limit}` : "" },
      ],
    ]),
  );
  return {
    isOnDemand: true,
    figures: Object.fromEntries(figures),
    measure: async (engine): Promise<Record<string, number>> => {
      const values: Record<string, number> = {};
      if (engine === "kafka") return values;
      for (const size of sizes) {
        for (const [task, { ours, peer }] of Object.entries(await compare(size))) {
          values[nameOf(task, size)] = ours;
          values[`${nameOf(task, size)}, against its peer`] = ours / peer;
        }
      }
      return values;
    },
  };
}

const SCHEMA_TASKS = ["produce", "validation", "consume"].flatMap((task) => FORMATS.map((each) => `${task}, ${each}`));
const BINDING_TASKS = ["waitFor", "produce", "records"].flatMap((task) => LANGUAGES.map((each) => `${task}, ${each}`));
const RESENDS = POLICIES.map((policy) => `dlq resend, ${policy}`);

/**
 * The processor time of what a user waits for, beside the least that could do the job. They need bash and kcat. `s3`
 * compares elapsed time, and needs curl and micromamba too.
 */
export const WAITS: Rows = {
  commands: comparedRow(COMMANDS, [1], 3, compareCommands),
  schemas: comparedRow([...SCHEMA_TASKS, "produce, Avro from CSV"], [10_000, 100_000], 1.5, compareSchemas),
  resends: comparedRow(RESENDS, [2000, 20_000], 8, compareResends),
  copies: comparedRow(["backup create", "backup restore", "undo restore"], [40_000, 400_000], 4, compareCopies),
  s3: comparedRow(S3_TASKS, [400_000], 4, compareS3),
  "wait-for": comparedRow(BINDING_TASKS, [10_000, 100_000], 2, compareBindings),
  "new-topics": comparedRow([NEW_TOPIC], [6000], 2, compareNewTopics),
  handshakes: comparedRow(["a TLS handshake"], [200, 2000], 1.5, compareHandshakes),
};
