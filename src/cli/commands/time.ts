import { Command, Option } from "commander";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { type ClusterChoice, clusterOptions, jsonOption } from "../options.ts";

type AdvanceOptions = ClusterChoice & { json?: boolean; clients: "alive" | "silent" };

const UNITS_MS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000 };
/** Maximum time that can be skipped, in ms (100 years). */
const MAX_SKIP_MS = 36_500 * UNITS_MS.d;

export function define(): Command {
  const time = new Command("time").description("skip time in tests");
  const advance = time
    .command("advance")
    .description(
      "move the brokers' clocks forwards, and wait until everything that became due is done; needs a cluster started with --in-process",
    )
    .argument("<time>", "such as 8d, 12h, 90m, 30s or 1d12h", parseDuration)
    .addOption(
      new Option("--clients <state>", "`silent` first expires the sessions of all group members")
        .choices(["alive", "silent"])
        .default("alive"),
    )
    .addHelpText(
      "after",
      `
Expired records and committed offsets are deleted, and transactions that timed out are aborted.

Examples:
  holdfast time advance 8d
  holdfast time advance 2m --json`,
    );
  for (const option of [...clusterOptions(), jsonOption()]) advance.addOption(option);
  advance.action(async (skippedMs: number, options: AdvanceOptions) => {
    const [{ skipTime }, { chosenCluster }, { formatTime }, { print, printJson }] = await Promise.all([
      import("../../cluster/control.ts"),
      import("../which-cluster.ts"),
      import("../instant.ts"),
      import("../output/output.ts"),
    ]);
    const { controlSocket } = await chosenCluster(options);
    const now = await skipTime(controlSocket, skippedMs, options.clients === "silent");
    if (options.json) printJson({ skippedMs, now });
    else print(`The brokers' clocks show ${formatTime(now)}.`);
  });
  return time;
}

/** Converts a duration such as `1d12h` to ms. */
export function parseDuration(text: string): number {
  const parts = /^(?:\d{1,9}[dhms])+$/.test(text) ? (text.match(/\d+[dhms]/g) ?? []) : [];
  const ms = parts.reduce((total, part) => total + Number(part.slice(0, -1)) * UNITS_MS[part.slice(-1)], 0);
  if (parts.length > 0 && ms <= MAX_SKIP_MS) return ms;
  const problem = parts.length > 0 ? "more than 36500 days" : "not a duration";
  throw new Failure(`"${text}" is ${problem}.`, "Use a number followed by d, h, m or s, such as 8d.", ExitCode.usage);
}
