import { brokerProperties, type ClusterPlan } from "../cluster/plan.ts";
import { nodeConfigFrom } from "../core/config/node-config-from.ts";
import { PROCESS_FILES } from "../runtime/process/config-files.ts";

/** Returns the warnings that a broker logs about the `given` properties, because tests never show its log. */
export function propertyWarnings(plan: ClusterPlan, given: Readonly<Record<string, string>>): string[] {
  const all = Object.entries({
    ...brokerProperties(plan, plan.brokers[0]),
    ...plan.properties,
    ...plan.brokers[0].properties,
  });
  const properties = new Map(all.map(([name, value]) => [name, { value, line: 0 }]));
  const { warnings } = nodeConfigFrom({ properties, files: PROCESS_FILES, workingDirectory: "/" });
  return warnings.filter(({ name }) => Object.hasOwn(given, name)).map(({ message }) => `Broker property ${message}`);
}
