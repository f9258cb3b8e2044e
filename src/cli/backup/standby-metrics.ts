import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { parseBootstrapServers } from "../../admin/client/addresses.ts";
import type { NewCluster } from "../../backup/new-cluster.ts";
import type { MomentAge } from "../../backup/rounds/moment-age.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { httpLoginListener, METRICS_TOKEN, metricsTokens } from "../../core/config/security/http-security.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import { hasBearerToken, isPrivate } from "../../runtime/http/http-access.ts";
import { acceptTls } from "../../runtime/http/optional-tls.ts";
import { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import { TlsSettingError } from "../../runtime/network/tls-setting-error.ts";
import { note } from "../output/output.ts";

export interface StandbyState {
  /** Of the last complete moment. */
  readonly age: MomentAge;
  /** Null until the standby has read the metadata. */
  cluster: NewCluster | null;
}

/** Serves a standby's state to Prometheus, which needs the metrics token if the node's config has logins. */
export async function serveMetrics(address: string, config: NodeConfig, state: StandbyState): Promise<Server> {
  const tokens = metricsTokens(config);
  const isOpen = tokens.length === 0 && httpLoginListener(config) === undefined;
  const server = createServer((request, response) => {
    if (request.url !== "/metrics") response.writeHead(404).end();
    else if (!isOpen && !(isPrivate(request) && tokens.some((token) => hasBearerToken(request, token))))
      response.writeHead(403).end(`Send the bearer token in ${METRICS_TOKEN}, over TLS.\n`);
    else response.writeHead(200, { "content-type": "text/plain; version=0.0.4" }).end(metricsOf(state));
  });
  if (!isOpen && tokens.length === 0) note(`Nobody can read the metrics, because ${METRICS_TOKEN} is not set.`);
  try {
    if (!isOpen) acceptTls(server, config, TlsContexts.of(config), { rejectUnauthorized: false });
  } catch (error) {
    if (!(error instanceof TlsSettingError)) throw error;
    // Following the backup matters more.
    note(`Only this machine can read the metrics, because TLS cannot be used: ${error.message}`);
  }
  await once(server.listen(parseBootstrapServers(address)[0]), "listening").catch((error: unknown) => {
    throw new Failure(`--http ${address} cannot be used: ${messageOf(error)}.`);
  });
  return server;
}

function metricsOf(state: StandbyState): string {
  const { cluster } = state;
  const age = gauge("age_seconds", "Age of the last complete restore point that this standby has reached.", [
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
