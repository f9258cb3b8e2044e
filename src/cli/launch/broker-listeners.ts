import type { HttpAddress } from "../../admin/client/broker-link.ts";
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

/** Returns the HTTP listeners from which to read events. Throws a `Failure` if there are none. */
export async function brokerListeners(options: ListenerSelection): Promise<HttpAddress[]> {
  if (options.http !== undefined) {
    const [{ parseBootstrapServers }, { probeClock }] = await Promise.all([
      import("../../admin/client/addresses.ts"),
      import("../../admin/clock-probe.ts"),
    ]);
    // Each broker reports its own id. If a broker does not respond, its position in the list serves
    // as its id.
    return Promise.all(
      parseBootstrapServers(options.http).map(async ({ host, port }, index) => {
        const reading = await probeClock({ host, port }, 1);
        return { broker: reading?.broker ?? index + 1, host, port };
      }),
    );
  }
  const [{ chosenCluster }, { requireHttp }] = await Promise.all([
    import("../which-cluster.ts"),
    import("../../admin/event-source.ts"),
  ]);
  const { brokers } = await chosenCluster(options);
  requireHttp(brokers.map(({ httpPort }) => httpPort));
  const found = brokers.flatMap(({ id, host, httpPort }) =>
    httpPort === null || (options.broker ?? id) !== id ? [] : [{ broker: id, host, port: httpPort }],
  );
  if (found.length > 0) return found;
  const ids = brokers.map(({ id }) => id).join(", ");
  throw new Failure(`Broker ${options.broker} does not exist. The cluster has brokers ${ids}.`, "", ExitCode.usage);
}
