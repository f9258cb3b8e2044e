import { alterConfigs, describeConfigs } from "../../src/admin/configs.ts";
import { type RunningCluster, until, withAdmin } from "./cluster.ts";

/** Sets the configs of a client metrics subscription, and waits until a broker has them. */
export function subscribeToMetrics(
  cluster: RunningCluster,
  name: string,
  configs: Readonly<Record<string, string>>,
): Promise<void> {
  const resource = { type: "client-metrics", name } as const;
  const changes = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
  return withAdmin(cluster, async (admin) => {
    await alterConfigs(admin, resource, changes);
    await until(`the subscription ${name} exists`, 60_000, async () => {
      const described = await describeConfigs(admin, resource);
      return changes.every((change) =>
        described.some((each) => each.name === change.name && each.value === change.value),
      );
    });
  });
}

/** Waits until the broker's /metrics has a line that matches `line`, and returns the whole text. */
export async function untilExposed(httpPort: number | null, line: RegExp): Promise<string> {
  let text = "";
  await until(`/metrics has ${line}`, 120_000, async () => {
    text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
    return line.test(text);
  });
  return text;
}
