import { RELEASE } from "../../runtime/release.ts";
import { print } from "../output/output.ts";
import { acls } from "./acls-tool.ts";
import { Arguments, type Tool, usage } from "./arguments.ts";
import { apiVersions, cluster, cub } from "./cluster-tools.ts";
import { configs } from "./configs-tool.ts";
import { consoleConsumer } from "./consumer-tool.ts";
import { consumerGroups } from "./groups-tool.ts";
import { getOffsets } from "./offsets-tool.ts";
import { consoleProducer } from "./producer-tool.ts";
import { CLIENT_HELP } from "./properties.ts";
import { metadataQuorum } from "./quorum-tool.ts";
import { topics } from "./topics-tool.ts";

const TOOLS: ReadonlyMap<string, Tool> = new Map([
  ["cub", cub],
  ["kafka-acls", acls],
  ["kafka-broker-api-versions", apiVersions],
  ["kafka-cluster", cluster],
  ["kafka-configs", configs],
  ["kafka-console-consumer", consoleConsumer],
  ["kafka-console-producer", consoleProducer],
  ["kafka-consumer-groups", consumerGroups],
  ["kafka-get-offsets", getOffsets],
  ["kafka-metadata-quorum", metadataQuorum],
  ["kafka-topics", topics],
]);

/** Runs one of Kafka's scripts. Throws a usage `Failure` for a script or an option that is not implemented. */
export async function runTool(name: string, words: readonly string[]): Promise<void> {
  const tool = TOOLS.get(name);
  if (tool === undefined) throw usage("This image does not have this tool.", "See `holdfast --help`.");
  if (words.includes("--version")) print(`Holdfast ${RELEASE}`);
  else if (words.includes("--help")) print(helpText(name, tool));
  else await tool.run(new Arguments(words, tool));
}

function helpText(name: string, { options, help = [] }: Tool): string {
  const list = options.map((each) => `--${each.replace("=", "=VALUE").replace("?", "[=VALUE]")}`).join(" ");
  return [`Holdfast's stand-in for ${name}.`, `Options: ${list}`, ...help, ...CLIENT_HELP]
    .map((paragraph) => paragraph.replace(/(.{1,100})(?: |$)/g, "$1\n").trimEnd())
    .join("\n\n");
}
