import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import type { ExtraListener } from "../../cluster/plan.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

export interface ListenerOptions {
  readonly listen?: string;
  readonly advertise: readonly string[];
  readonly docker?: boolean;
  readonly allowPlaintext?: boolean;
  readonly secure?: boolean;
}

const WILDCARDS = new Set(["0.0.0.0", "::"]);
const HOST_NAME =
  /^(?=.{1,253}$)[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*$/;
const DOCKER_HOST = "host.docker.internal";

/**
 * Returns the additional listeners for clients on other machines or in containers. Throws a usage
 * `Failure` if the options are invalid.
 */
export function extraListeners(options: ListenerOptions, interfaces = networkInterfaces()): ExtraListener[] {
  const { listen, advertise } = options;
  for (const host of advertise) {
    if (!HOST_NAME.test(host) && isIP(host) === 0)
      throw usageFailure(
        `Invalid host name or IP address: --advertise ${host}.`,
        "Use the name that clients connect to, without a port.",
      );
  }
  if (listen !== undefined) checkAddress(listen, interfaces);
  const bind = listen ?? "0.0.0.0";
  const found: ExtraListener[] = advertise.map((host) => ({ bind, host }));
  if (listen !== undefined && advertise.length === 0 && listen !== "127.0.0.1" && listen !== "localhost")
    found.push({ bind: listen, host: WILDCARDS.has(listen) ? ownAddress(interfaces) : listen });
  const open = found.find((each) => !isLoopback(each.bind));
  if (open !== undefined && options.allowPlaintext !== true && options.secure !== true) {
    const what =
      listen === undefined ? `--advertise ${open.host} listens on every address of this machine` : `--listen ${listen}`;
    throw usageFailure(
      `${what}: anyone who can reach this port can read and write everything, without encryption or authentication.`,
      "Add --secure, or --allow-plaintext if you trust everyone on this network.",
    );
  }
  if (options.docker) found.push({ bind: dockerAddress(interfaces), host: DOCKER_HOST });
  return found;
}

type Interfaces = ReturnType<typeof networkInterfaces>;

function checkAddress(listen: string, interfaces: Interfaces): void {
  if (WILDCARDS.has(listen) || isLoopback(listen)) return;
  const own = Object.values(interfaces).flatMap((each) => each?.map(({ address }) => address) ?? []);
  if (own.includes(listen)) return;
  throw usageFailure(
    `--listen ${listen}: ${isIP(listen) === 0 ? "invalid IP address" : "this machine does not have this address"}.`,
    `Use ${[...new Set(own)].join(", ")}, or 0.0.0.0 for all.`,
  );
}

function ownAddress(interfaces: Interfaces): string {
  for (const each of Object.values(interfaces)) {
    const found = each?.find(({ family, internal }) => family === "IPv4" && !internal);
    if (found !== undefined) return found.address;
  }
  throw usageFailure(
    "This machine only has a loopback address.",
    "Use --advertise HOST to set the name that clients connect to.",
  );
}

/**
 * Returns the address at which containers reach this machine. On Linux that is the address of
 * Docker's bridge. On other systems, Docker forwards connections to the loopback address.
 */
function dockerAddress(interfaces: Interfaces): string {
  if (process.platform !== "linux") return "127.0.0.1";
  const bridge = interfaces.docker0?.find(({ family }) => family === "IPv4");
  if (bridge !== undefined) return bridge.address;
  throw usageFailure(
    "--docker: this machine has no network interface docker0, so the address for containers is unknown.",
    `Use --advertise ${DOCKER_HOST} --allow-plaintext, which listens on every address.`,
  );
}

function usageFailure(message: string, advice: string): Failure {
  return new Failure(message, advice, ExitCode.usage);
}
