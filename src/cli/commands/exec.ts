import { Command, Option } from "commander";
import { each, nonEmpty, wholeNumber } from "../options.ts";
import { addClusterShapeOptions, explicitOptionChecker, type UpOptions } from "./up.ts";

export interface ExecOptions extends UpOptions {
  readonly compose: readonly string[];
}

export function define(): Command {
  return addClusterShapeOptions(
    new Command("exec")
      .description(
        "start a cluster, run a command with KAFKA_BROKERS set, and stop the cluster; returns the command's exit code",
      )
      .argument("<command...>", "the command to run, after --"),
    "any free ports; 9092 with --data-dir",
  )
    .option(
      "--in-process",
      "run the brokers within this process, with their data in memory; the command can then use `holdfast time advance` and `snapshot restore`",
    )
    .addOption(
      new Option(
        "--compose <file>",
        "take the brokers' ports, ids, configs, logins and topics and the registry's port from this compose file; repeatable",
      )
        .argParser(each(nonEmpty("--compose")))
        .default([])
        .conflicts(["brokers", "from", "dataDir", "advertise", "listen", "docker"]),
    )
    .option("--console", "also start a console, on any free port")
    .option("--console-port <port>", "also start a console, on this port", wholeNumber("--console-port", 1, 65_535))
    .passThroughOptions()
    .addHelpText(
      "after",
      `
Examples:
  holdfast exec --topic orders:3 -- npm test
  holdfast exec --in-process -- pytest
  holdfast exec --compose compose.yaml -- go test ./...

The command can run any other holdfast command, because holdfast is on its PATH. Those commands find this cluster through KAFKA_BROKERS.`,
    )
    .action(async (words: string[], options: ExecOptions, command: Command) => {
      const { runExec } = await import("../launch/exec-run.ts");
      await runExec(words, options, explicitOptionChecker(command));
    });
}
