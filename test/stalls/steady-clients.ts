// Clients with default settings. Each takes BOOTSTRAP TOPIC, sends five records a second to the topic's three
// partitions, and reads them in a group. It prints the lines of `ExchangeClient`, and one for each error that its
// library logs. When its standard input ends, it reads the remaining records and exits.
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ExchangeClient } from "../support/exchange-client.ts";
import { steadyJavaClient } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

export const CLIENTS: Readonly<Record<string, (args: readonly string[]) => Promise<ExchangeClient>>> = {
  java: steadyJavaClient,
  async librdkafka(args) {
    const script = join(repositoryRoot(), "test", "interop", "python", "steady_librdkafka.py");
    return ExchangeClient.start("python3", [script, ...args], pythonPath(await pythonClients()));
  },
  async kafkajs(args) {
    const script = fileURLToPath(new URL("steady-kafkajs.ts", import.meta.url));
    return ExchangeClient.start(process.execPath, [script, ...args]);
  },
};
