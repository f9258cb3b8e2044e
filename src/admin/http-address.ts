import { Apis } from "../core/protocol/apis.ts";
import type { Admin } from "./admin.ts";
import type { HttpAddress } from "./client/broker-link.ts";
import { probeClock } from "./clock-probe.ts";
import { withLogin } from "./http-endpoint.ts";

const TIMEOUT_MS = 3_000;
const FIRST_VERSION = 2;

/** Returns the broker's HTTP address, if it has one that leads to it from here and accepts the client's login. */
export async function findHttpAddress(admin: Admin, broker: number, host: string): Promise<HttpAddress[]> {
  const link = await admin.broker(broker);
  if ((link.versionOf(Apis.DescribeCluster) ?? 0) < FIRST_VERSION) return [];
  const { httpPort: port } = await link.call(Apis.DescribeCluster, { includeHttpPort: true }, TIMEOUT_MS);
  const reading = port > 0 ? await probeClock(withLogin({ host, port }, admin.runtime), 1) : null;
  return reading?.broker === broker ? [{ broker, host, port }] : [];
}
