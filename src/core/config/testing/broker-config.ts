import type { NodeConfig } from "../node-config.ts";
import { nodeConfigOf } from "../node-config-from.ts";

/**
 * Returns the configuration of a broker-only node with id 1. `properties` are added to the required
 * properties.
 */
export function brokerConfigOf(properties: Readonly<Record<string, string>> = {}): NodeConfig {
  return nodeConfigOf({
    "process.roles": "broker",
    "node.id": "1",
    "controller.quorum.voters": "9@localhost:9093",
    "controller.listener.names": "CONTROLLER",
    listeners: "PLAINTEXT://localhost:9092",
    "log.dirs": "/data",
    ...properties,
  });
}
