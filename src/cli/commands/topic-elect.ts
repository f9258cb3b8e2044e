import type { Command } from "commander";
import { Failure } from "../../runtime/failure.ts";
import { confirmLoss } from "../confirm.ts";
import { type ForceOptions, refuseUnlessForced } from "../missed-target.ts";
import { each, topicName, wholeNumber } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface ElectOptions extends CommonOptions, ForceOptions {
  readonly partition: number[];
  readonly unclean?: boolean;
  readonly yes?: boolean;
}

/** Adds the subcommand `topic elect`. */
export function addElectCommand(topic: Command): void {
  addCommonOptions(
    topic
      .command("elect")
      .description("elect preferred leaders, or with --unclean a leader that may lack records")
      .argument("<topic>", "name of the topic", topicName),
  )
    .option(
      "--partition <number>",
      "only this partition (default: all that need it); repeatable",
      each(wholeNumber("--partition", 0, 1_000_000)),
      [],
    )
    .option("--unclean", "elect a replica outside the ISR; acknowledged records that it lacks are lost")
    .option("--force", "elect the leaders that can be elected, although others cannot")
    .option("--yes", "do not ask for confirmation")
    .addHelpText(
      "after",
      `
Without --unclean, the first replica of each partition becomes leader if it is in sync, and nothing is lost. With --unclean, partitions
without a leader get one, and the command shows which records are lost before it asks for confirmation.

Examples:
  holdfast topic elect orders
  holdfast topic elect orders --partition 0 --unclean`,
    )
    .action(elect);
}

async function elect(topic: string, options: ElectOptions): Promise<void> {
  const kind = options.unclean === true ? "unclean" : "preferred";
  await withAdmin(options, async (admin) => {
    const [{ electLeaders, planElections }, { note, print, printJson }] = await Promise.all([
      import("../../admin/topics/elections.ts"),
      import("../output/output.ts"),
    ]);
    const partitions = options.partition.length === 0 ? null : options.partition;
    const plans = await planElections(admin, topic, partitions, kind);
    if (plans.length === 0) {
      const why = kind === "unclean" ? "have a leader" : "have their preferred leader";
      note(`Nothing to elect: ${partitions === null ? "all partitions" : "these partitions"} of ${topic} ${why}.`);
      if (options.json) printJson([]);
      return;
    }
    for (const { partition, says } of plans) note(`${topic}-${partition}: ${says}`);
    const possible = plans.filter(({ elects }) => elects !== null);
    if (possible.length === 0) throw new Failure(`No leader can be elected for ${topic}.`);
    const left = plans.filter(({ elects }) => elects === null).map(({ partition }) => `${topic}-${partition}`);
    refuseUnlessForced(
      left.length === 0 ? [] : [`No leader can be elected for ${left.join(", ")}.`],
      options,
      "elect the others",
    );
    if (kind === "unclean" && options.yes !== true && !(await confirmLoss()))
      throw new Failure("No leader was elected. No records were lost.");
    const elected = await electLeaders(admin, kind, possible);
    if (options.json) printJson(elected.map((each) => ({ ...each, election: kind })));
    else for (const { partition, leader } of elected) print(`Broker ${leader} leads ${topic}-${partition}.`);
  });
}
