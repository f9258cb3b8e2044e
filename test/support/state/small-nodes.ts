import { freePorts, NodeGroup } from "../node-group.ts";
import { FILLER_CONFIGS, range } from "./fillers.ts";

export interface SmallNodes {
  readonly group: NodeGroup;
  urlOf(id: number): string;
  metricsOf(id: number): Promise<string>;
}

/** Prepares nodes that have both roles and run with these options of Node, but neither formats nor starts them. */
export async function makeNodes(
  count: number,
  nodeOptions: readonly string[],
  configs: Readonly<Record<string, string>>,
): Promise<SmallNodes> {
  const { brokers, controllers, http } = await freePorts(count);
  const internal = ["transaction.state.log", "share.coordinator.state.topic"];
  const specs = range(count).map((at) => ({
    id: at + 1,
    port: brokers[at],
    properties: {
      "process.roles": "broker,controller",
      "controller.quorum.voters": range(count)
        .map((each) => `${each + 1}@127.0.0.1:${controllers[each]}`)
        .join(),
      "controller.listener.names": "CONTROLLER",
      listeners: `PLAINTEXT://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
      "http.listeners": `http://127.0.0.1:${http[at]}`,
      ...Object.fromEntries(
        ["default", "offsets.topic", ...internal].map((name) => [`${name}.replication.factor`, String(count)]),
      ),
      ...Object.fromEntries(internal.map((name) => [`${name}.min.isr`, String(Math.min(2, count))])),
      ...FILLER_CONFIGS,
      ...configs,
    },
  }));
  const group = await NodeGroup.make(specs);
  for (const node of group.nodes) node.command = { ...node.command, args: [...nodeOptions, ...node.command.args] };
  const urlOf = (id: number): string => `http://127.0.0.1:${http[id - 1]}`;
  return { group, urlOf, metricsOf: async (id) => (await fetch(`${urlOf(id)}/metrics`)).text() };
}
