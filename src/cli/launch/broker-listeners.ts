import type { Address, HttpAddress } from "../../admin/client/broker-link.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { HttpEndpoint } from "../../admin/http-endpoint.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ClusterChoice } from "../options.ts";

export interface ListenerSelection extends ClusterChoice {
  /**
   * HTTP addresses (`HOST:PORT,…`) to use instead of the addresses of a cluster started by
   * `holdfast up`.
   */
  readonly http?: string;
  /** Id of the only broker to read events from; undefined for all brokers. */
  readonly broker?: number;
}

/**
 * Returns the HTTP listeners from which to read events, with the command's login. Throws a `Failure` if there are
 * none.
 */
export async function brokerListeners(options: ListenerSelection): Promise<(HttpAddress & HttpEndpoint)[]> {
  const [{ chosenAccess, chosenCluster }, { requireHttp }, { withLogin }] = await Promise.all([
    import("../which-cluster.ts"),
    import("../../admin/event-source.ts"),
    import("../../admin/http-endpoint.ts"),
  ]);
  if (options.http !== undefined) {
    const [{ parseBootstrapServers }, { probeClock }] = await Promise.all([
      import("../../admin/client/addresses.ts"),
      import("../../admin/clock-probe.ts"),
    ]);
    const addresses = parseBootstrapServers(options.http);
    const runtime = await loginFor(addresses, options);
    // Each broker reports its own id. If a broker does not respond, its position in the list serves
    // as its id.
    return Promise.all(
      addresses.map(async (address, index) => {
        const endpoint = withLogin(address, runtime);
        return { ...endpoint, broker: (await probeClock(endpoint, 1))?.broker ?? index + 1 };
      }),
    );
  }
  const { brokers, httpToken } = await chosenCluster(options);
  requireHttp(brokers.map(({ httpPort }) => httpPort));
  const { runtime } = await chosenAccess(options);
  const token = options.commandConfig === undefined ? httpToken : undefined;
  const found = brokers.flatMap(({ id, host, httpPort }) =>
    httpPort === null || (options.broker ?? id) !== id
      ? []
      : [withLogin({ broker: id, host, port: httpPort }, runtime, token)],
  );
  if (found.length > 0) return found;
  const ids = brokers.map(({ id }) => id).join(", ");
  throw new Failure(`Broker ${options.broker} does not exist. The cluster has brokers ${ids}.`, "", ExitCode.usage);
}

/** Returns the login for the addresses of --http, with which a command need not choose a cluster. */
async function loginFor(addresses: readonly Address[], options: ListenerSelection): Promise<ClientRuntime | undefined> {
  const [{ chosenAccess }, { runningClusters }, { runtimeFromFile }] = await Promise.all([
    import("../which-cluster.ts"),
    import("../../cluster/runtime-directory.ts"),
    import("../../admin/client/client-security.ts"),
  ]);
  if (options.cluster || options.bootstrapServer || process.env.KAFKA_BROKERS)
    return (await chosenAccess(options)).runtime;
  const local = (await runningClusters()).find(({ brokers }) =>
    addresses.every(({ host, port }) => isLoopback(host) && brokers.some(({ httpPort }) => httpPort === port)),
  );
  const file = options.commandConfig ?? local?.clientProperties;
  return file === undefined ? undefined : runtimeFromFile(file);
}
