import { isLoopback } from "../../core/base/network-address.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ClientRuntime } from "../client/client-runtime.ts";
import { basicAuthorization } from "../client/service-address.ts";
import type { RegistryAccess } from "./registry-access.ts";

/** Environment variable with the address of the built-in registry of the cluster in `KAFKA_BROKERS`. */
export const REGISTRY_VARIABLE = "HOLDFAST_REGISTRY_URL";

/** A broker retries for 15 s while the registry's topic changes its leader. */
export const READ_TIMEOUT_MS = 20_000;
const CONSOLE_CACHE_MS = 2000;

/** Returns the access to a cluster's built-in registry, with the cluster's login; undefined without an address. */
export function ownRegistry(
  addresses: readonly string[],
  runtime: ClientRuntime | undefined,
): RegistryAccess | undefined {
  const urls = addresses.filter(Boolean).map((address) => {
    if (/^https?:/.test(address) && URL.canParse(address)) return new URL(address);
    throw new Failure(
      `Invalid address of the schema registry: ${address}.`,
      "It must begin with http:// or https://.",
      ExitCode.usage,
    );
  });
  if (urls.length === 0) return undefined;
  const { userInfo, tls, httpsTrust } = runtime?.httpLogin ?? {};
  // A password is not sent without TLS if it would leave this machine, or if the brokers get it through TLS.
  const isSafe = urls.every(
    ({ protocol, hostname }) =>
      protocol === "https:" || (tls === undefined && isLoopback(hostname.replace(/^\[|]$/g, ""))),
  );
  // A connection that is kept could lead to a broker that a test has killed or paused since.
  const headers = { Connection: "close" };
  if (userInfo !== undefined && isSafe) {
    const get = (): string => basicAuthorization(runtime?.httpLogin?.userInfo ?? userInfo);
    Object.defineProperty(headers, "Authorization", { get, enumerable: true });
  }
  return {
    urls,
    tls: tls ?? (urls.some(({ protocol }) => protocol === "https:") ? httpsTrust?.() : undefined),
    takesClusterLogin: true,
    ...(isSafe && runtime?.currentToken ? { currentToken: runtime.currentToken } : {}),
    headers,
    readTimeoutMs: READ_TIMEOUT_MS,
  };
}

/** Like `ownRegistry`, for a console. Its pages must not wait long, and must show new and imported ids soon. */
export const consoleRegistry: typeof ownRegistry = (addresses, runtime) => {
  const access = ownRegistry(addresses, runtime);
  return access && { ...access, readTimeoutMs: undefined, cacheMs: CONSOLE_CACHE_MS };
};

/** Returns the registry's address from the environment, or "" if it is not set or belongs to other brokers. */
export function registryUrlFromEnvironment(bootstrapServers: string): string {
  return (process.env.KAFKA_BROKERS === bootstrapServers && process.env[REGISTRY_VARIABLE]) || "";
}
