import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { parseBootstrapServers } from "../../admin/client/addresses.ts";
import type { NewCluster } from "../../backup/new-cluster.ts";
import type { MomentAge } from "../../backup/rounds/moment-age.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";

export interface StandbyState {
  /** Of the last complete moment. */
  readonly age: MomentAge;
  /** Null until the standby has read the metadata. */
  cluster: NewCluster | null;
}

/** Serves a standby's state to Prometheus. */
export async function serveMetrics(address: string, state: StandbyState): Promise<Server> {
  const server = createServer(({ url }, response) => {
    if (url !== "/metrics") response.writeHead(404).end();
    else response.writeHead(200, { "content-type": "text/plain; version=0.0.4" }).end(metricsOf(state));
  });
  await once(server.listen(parseBootstrapServers(address)[0]), "listening").catch((error: unknown) => {
    throw new Failure(`--http ${address} cannot be used: ${messageOf(error)}.`);
  });
  return server;
}

function metricsOf(state: StandbyState): string {
  const { cluster } = state;
  const age = gauge("age_seconds", "Age of the last complete moment that this standby has reached.", [
    ["", Math.round(state.age.ms()) / 1000],
  ]);
  if (cluster === null) return age;
  const brokers = gauge(
    "follows_broker",
    "For each broker that the new cluster needs, whether this node is its standby.",
    cluster.brokers.map((id) => [`{broker="${id}"}`, Number(id === cluster.node.nodeId)]),
  );
  const losses = gauge("protection_losses", "Ways in which this node's config has less protection than the source.", [
    ["", cluster.unacceptedLosses.length],
  ]);
  return age + brokers + losses;
}

function gauge(suffix: string, help: string, samples: readonly (readonly [labels: string, value: number])[]): string {
  const name = `holdfast_standby_${suffix}`;
  const lines = samples.map(([labels, value]) => `${name}${labels} ${value}\n`);
  return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${lines.join("")}`;
}
