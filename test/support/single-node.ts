import { freePorts, type NodeSpec } from "./node-group.ts";

/** Returns a node that is a whole cluster, on free ports. */
export async function singleNode(properties: Readonly<Record<string, string>> = {}): Promise<NodeSpec> {
  const { brokers, controllers } = await freePorts(1);
  return {
    id: 1,
    port: brokers[0],
    properties: {
      "process.roles": "broker,controller",
      "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
      listeners: `PLAINTEXT://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
      "controller.listener.names": "CONTROLLER",
      ...properties,
    },
  };
}
