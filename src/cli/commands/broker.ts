import { Command } from "commander";
import { onCluster } from "../../admin/access/rights.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import type * as Actions from "../reassignments/broker-actions.ts";
import { throttleOption } from "../reassignments/throttle-option.ts";
import { addCommonOptions, withAdmin } from "../with-admin.ts";

type Options = Actions.BrokerOptions;

export function define(): Command {
  const broker = new Command("broker").description("list, balance, drain and remove brokers");
  const add = (name: string, description: string): Command =>
    addCommonOptions(broker.command(name).description(description));
  const brokerId = wholeNumber("broker", 0, 2 ** 31 - 1);
  add("list", "list the brokers with their racks, replicas and sizes").action((options: Options) =>
    run("list", options),
  );
  addMoveOptions(add("balance", "even out replicas and leaders with few moves, such as after adding a broker"))
    .option("--force", "leave out the empty brokers that do not respond")
    .addHelpText("after", "\nExamples:\n  holdfast broker balance --dry-run\n  holdfast broker balance --throttle 20MB")
    .action((options: Options) => run("balance", options));
  addMoveOptions(add("drain", "move all replicas off a broker, and keep new ones away"))
    .argument("<broker>", "id of the broker, which may be down", brokerId)
    .option("--cancel", "cancel the moves off this broker, and let it have new partitions again")
    .addHelpText("after", "\nExamples:\n  holdfast broker drain 4 --dry-run\n  holdfast broker drain 4 --throttle 20MB")
    .action((id: number, options: Options) => {
      rejectWithCancel(options, "--dry-run", options.dryRun);
      return run(options.cancel ? "cancelDrain" : "drain", options, id);
    });
  add("unregister", "remove a drained and stopped broker from the cluster")
    .argument("<broker>", "id of the broker", brokerId)
    .option("--dry-run", "only check that the broker can be removed")
    .addHelpText("after", "\nExample:\n  holdfast broker unregister 4")
    .action((id: number, options: Options) => run("unregister", options, id));
  add("moves", "show, throttle, wait for or cancel the running moves")
    .addOption(throttleOption())
    .option("--wait", "wait until the moves have finished, then remove their throttles")
    .option("--cancel", "restore the previous replicas of partitions that are still being moved")
    .addHelpText("after", "\nExample:\n  holdfast broker moves --throttle 50MB --wait")
    .action((options: Options) => {
      rejectWithCancel(options, "--wait", options.wait);
      return run("moves", options);
    });
  return broker;
}

function addMoveOptions(command: Command): Command {
  return command
    .addOption(throttleOption())
    .option("--dry-run", "print the plan without changing anything")
    .option("--no-wait", "return as soon as the moves have started");
}

function rejectWithCancel({ cancel, throttle }: Options, flag: string, isGiven = false): void {
  if (cancel && (isGiven || throttle !== undefined))
    throw new Failure(`--cancel cannot be combined with ${isGiven ? flag : "--throttle"}.`, "", ExitCode.usage);
}

async function run(action: keyof typeof Actions, options: Options, id = -1): Promise<void> {
  const actions = await import("../reassignments/broker-actions.ts");
  const isReading = action === "list" || (action === "moves" && !options.cancel) || options.dryRun;
  await withAdmin(options, (admin) => actions[action](admin, options, id), isReading ? [] : [onCluster("alter")]);
}
