import { parseBootstrapServers } from "../../admin/client/addresses.ts";
import type { Address, HttpAddress } from "../../admin/client/broker-link.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { HttpEndpoint } from "../../admin/http-endpoint.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Selection } from "../cluster-selection.ts";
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
  const [{ chosenAccess, chosenCluster, ownOption }, { givenSelection }, { requireHttp }, { withLogin }] =
    await Promise.all([
      import("../which-cluster.ts"),
      import("../cluster-selection.ts"),
      import("../../admin/event-source.ts"),
      import("../../admin/http-endpoint.ts"),
    ]);
  const selection = await givenSelection(options);
  const http = options.http ?? selection?.named?.http;
  if (http !== undefined) return listenersAt(http, await loginFor(parseBootstrapServers(http), options, selection));
  const { brokers, httpToken } = await chosenCluster(options);
  requireHttp(brokers.map(({ httpPort }) => httpPort));
  const { runtime } = await chosenAccess(options);
  const token = ownOption(options, "commandConfig", selection) === undefined ? httpToken : undefined;
  const found = brokers.flatMap(({ id, host, httpPort }) =>
    httpPort === null || (options.broker ?? id) !== id
      ? []
      : [withLogin({ broker: id, host, port: httpPort }, runtime, token)],
  );
  if (found.length > 0) return found;
  const ids = brokers.map(({ id }) => id).join(", ");
  throw new Failure(`Broker ${options.broker} does not exist. The cluster has brokers ${ids}.`, "", ExitCode.usage);
}

/** Returns the listeners at the addresses `http`, with the login of `runtime`. */
export async function listenersAt(
  http: string,
  runtime: ClientRuntime | undefined,
): Promise<(HttpAddress & HttpEndpoint)[]> {
  const [{ probeClock }, { withLogin }] = await Promise.all([
    import("../../admin/clock-probe.ts"),
    import("../../admin/http-endpoint.ts"),
  ]);
  // Each broker reports its own id. If a broker does not respond, its position in the list serves
  // as its id.
  return Promise.all(
    parseBootstrapServers(http).map(async (address, index) => {
      const endpoint = withLogin(address, runtime);
      return { ...endpoint, broker: (await probeClock(endpoint, 1))?.broker ?? index + 1 };
    }),
  );
}

/** Returns the login for HTTP addresses, with which a command need not choose a cluster. */
async function loginFor(
  addresses: readonly Address[],
  options: ListenerSelection,
  selection: Selection | undefined,
): Promise<ClientRuntime | undefined> {
  const [{ chosenAccess }, { sharesBroker }, { runningClusters }, { runtimeFromFile }] = await Promise.all([
    import("../which-cluster.ts"),
    import("../cluster-selection.ts"),
    import("../../cluster/runtime-directory.ts"),
    import("../../admin/client/client-security.ts"),
  ]);
  const local = (await runningClusters()).find(({ brokers }) =>
    addresses.every(({ host, port }) => isLoopback(host) && brokers.some(({ httpPort }) => httpPort === port)),
  );
  let file = options.commandConfig;
  if (selection !== undefined) {
    // The login of the shell's cluster goes only to that cluster's hosts.
    const { bootstrapServers, named, source } = selection;
    const hosts = parseBootstrapServers(`${bootstrapServers},${named?.http ?? ""}`).map(hostOf);
    const isOwn = local
      ? sharesBroker(local, bootstrapServers)
      : addresses.every((each) => hosts.includes(hostOf(each)));
    if (isOwn || source.startsWith("--")) return (await chosenAccess(options)).runtime;
    if (options.run?.variables.commandConfig !== undefined) file = undefined;
  }
  file ??= local?.clientProperties;
  return file === undefined ? undefined : runtimeFromFile(file);
}

function hostOf({ host }: Address): string {
  return isLoopback(host) ? "localhost" : host.toLowerCase();
}
