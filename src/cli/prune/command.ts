import type { Command } from "commander";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { parseDuration } from "../commands/time.ts";
import { nonEmpty } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface PruneOptions extends CommonOptions {
  readonly idle: number;
  readonly prefix?: string;
  readonly dryRun?: boolean;
}

const KINDS = {
  group: {
    noun: "group",
    prune: "pruneGroups",
    help: "A group is idle while it has neither members nor commits. Its offsets are deleted too, and this cannot be undone.\nShare groups store no such time, so only --idle 0s deletes them.",
  },
  transaction: {
    noun: "transactional id",
    prune: "pruneTransactionalIds",
    help: "Ids with an open transaction stay. A running producer whose id is deleted fails, as if the id had expired.",
  },
} as const;

/** Adds the subcommand `prune` to `holdfast group` or `holdfast transaction`. */
export function addPrune(parent: Command, kind: keyof typeof KINDS): void {
  const { noun, prune, help } = KINDS[kind];
  addCommonOptions(parent.command("prune").description(`delete the ${noun}s that have been idle for some time`))
    .requiredOption("--idle <duration>", "minimum time without use, such as 2d or 12h; required", parseIdle)
    .option("--prefix <prefix>", "only ids that begin like this", nonEmpty("--prefix"))
    .option("--dry-run", "print the ids without deleting anything")
    .addHelpText("after", `\n${help}\n\nExample:\n  holdfast ${kind} prune --prefix job- --idle 1d --dry-run`)
    .action(async (options: PruneOptions) => {
      const { idle: idleMs, prefix = "", dryRun = false } = options;
      const [functions, { counted, note, print, printJson, table }] = await Promise.all([
        import("../../admin/groups/prune.ts"),
        import("../output/output.ts"),
      ]);
      const ids = await withAdmin(options, (admin) => functions[prune](admin, { prefix, idleMs, dryRun }));
      if (options.json) return printJson({ ids, dryRun });
      if (!dryRun) return print(`Deleted ${counted(ids.length, noun)}.`);
      if (ids.length > 0)
        print(
          table(
            [noun],
            ids.map((id) => [id]),
          ),
        );
      note(`${counted(ids.length, noun)} would be deleted. Nothing was changed (--dry-run).`);
    });
}

function parseIdle(text: string): number {
  try {
    return parseDuration(text);
  } catch (error) {
    throw new Failure(`Invalid --idle: ${messageOf(error)}`, "Use a duration such as 2d, 12h or 0s.", ExitCode.usage);
  }
}
