import { fetchVersions } from "../../admin/client/broker-versions.ts";
import { unfencedBrokers } from "../../admin/client/metadata-views.ts";
import { Failure } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { type Arguments, type Tool, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, waitForBrokers, whenReachable, withCluster } from "./connection.ts";
import { clientProperties } from "./properties.ts";

export const apiVersions: Tool = { options: CONNECTION_OPTIONS, run: printVersions };
export const cluster: Tool = {
  options: CONNECTION_OPTIONS,
  positional: 1,
  help: ["Command: cluster-id"],
  run: printId,
};
export const cub: Tool = {
  options: ["b=", "c=", "config="],
  positional: 3,
  help: ["Command: kafka-ready BROKERS SECONDS"],
  run: waitUntilReady,
};

/** Like Kafka's tool, this succeeds if the bootstrap server responds, even if an advertised address does not. */
function printVersions(args: Arguments): Promise<void> {
  return withCluster(args, async (admin) => {
    for (const { nodeId, host, port, rack } of unfencedBrokers(await admin.metadata([]))) {
      const title = `${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) ->`;
      try {
        const { apis } = await fetchVersions(await admin.broker(nodeId));
        const lines = apis.map(({ name, key, min, max }) => {
          return `\t${name ?? "UNKNOWN"}(${key}): ${min === max ? min : `${min} to ${max}`} [usable: ${max}]`;
        });
        print(`${title} (\n${lines.join(",\n")}\n)`);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        print(`${title} ERROR: ${error.message}`);
      }
    }
  });
}

function printId(args: Arguments): Promise<void> {
  if (args.positional[0] !== "cluster-id") throw usage("This image supports only the command cluster-id.");
  return withCluster(args, async (admin) => print(`Cluster ID: ${(await admin.metadata([])).clusterId}`));
}

/** The tool of Confluent's images: `cub kafka-ready -b SERVERS BROKERS SECONDS`. */
function waitUntilReady(args: Arguments): Promise<void> {
  const form = "This image supports only: cub kafka-ready -b SERVERS [-c FILE] BROKERS SECONDS";
  const [command, brokers, seconds] = args.positional;
  if (command !== "kafka-ready" || seconds === undefined || !args.has("b")) throw usage(form);
  const count = wholeNumber("BROKERS", 1, 10_000)(brokers);
  const timeoutMs = 1000 * wholeNumber("SECONDS", 0, 1_000_000)(seconds);
  const deadlineMs = performance.now() + timeoutMs;
  return whenReachable(
    args.required("b"),
    clientProperties(args.text("c", "config")),
    async (admin) => {
      const found = await waitForBrokers(admin, count, deadlineMs - performance.now());
      if (found < count) throw new Failure(`Expected ${count} brokers, but found only ${found}.`);
    },
    timeoutMs,
  );
}
