import { Admin } from "../../admin/admin.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { runtimeFromProperties } from "../../admin/client/client-security.ts";
import { NotAcceptedFailure } from "../../admin/client/connection-advice.ts";
import { unfencedBrokers } from "../../admin/client/metadata-views.ts";
import { pause } from "../../admin/readiness.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import { note } from "../output/output.ts";
import { throttleReporter } from "../output/throttle-notes.ts";
import { exitRefused } from "../refused-login.ts";
import { chosenAccess } from "../which-cluster.ts";
import type { Arguments } from "./arguments.ts";
import { clientProperties, type Properties } from "./properties.ts";

/** As long as Kafka's admin client retries. Init containers rely on that instead of waiting for the broker. */
const TIMEOUT_MS = 60_000;
export const POLL_MS = 250;

export const CONNECTION_OPTIONS = ["bootstrap-server=", "command-config="];

/** Waits for the cluster that the arguments name, runs `work`, and closes the connection. */
export function withCluster(
  args: Arguments,
  work: (admin: Admin) => Promise<void>,
  client = clientProperties(args.text("command-config")),
  timeoutMs = client.count("default.api.timeout.ms"),
): Promise<void> {
  return whenReachable(args.text("broker-list") ?? args.required("bootstrap-server"), client, work, timeoutMs);
}

export async function whenReachable(
  servers: string,
  client: Properties,
  work: (admin: Admin) => Promise<void>,
  timeoutMs = TIMEOUT_MS,
): Promise<void> {
  const addresses = plainAddresses(servers);
  const given = await runtimeFor(addresses, client);
  // Kafka's tools wait without saying so.
  const runtime = { ...given, timeouts: { ...given.timeouts, totalMs: timeoutMs }, onWait: () => undefined };
  const admin = await untilAnswered(
    () => Admin.connect(addresses, client.get("client.id"), undefined, runtime),
    timeoutMs,
  );
  try {
    await work(admin);
  } finally {
    admin.close();
  }
}

/** Kafka's clients ignore a prefix such as PLAINTEXT://, and take a missing host for this machine. */
export function plainAddresses(servers: string): string {
  return servers.replace(/[\w.-]*:\/\//g, "").replace(/(^|,)\s*(?=:\d)/g, "$1localhost");
}

export async function runtimeFor(bootstrapServer: string, client: Properties): Promise<ClientRuntime> {
  const own = runtimeFromProperties(client, exitRefused);
  const local = client.has("security.protocol") ? undefined : (await chosenAccess({ bootstrapServer })).runtime;
  return {
    ...(local ?? own),
    onThrottle: throttleReporter(note),
  };
}

/** Repeats `attempt` while nothing responds, for at most `timeoutMs`. */
export async function untilAnswered<Result>(attempt: () => Promise<Result>, timeoutMs = TIMEOUT_MS): Promise<Result> {
  for (const deadlineMs = performance.now() + timeoutMs; ; await pause(POLL_MS)) {
    try {
      return await attempt();
    } catch (error) {
      const mayChange = error instanceof NoResponseFailure && !(error instanceof NotAcceptedFailure);
      if (!mayChange || performance.now() >= deadlineMs) throw error;
    }
  }
}

/** Waits until the cluster has `count` brokers, or `timeoutMs` has passed. Returns how many it has. */
export async function waitForBrokers(admin: Admin, count: number, timeoutMs: number): Promise<number> {
  for (const deadlineMs = performance.now() + timeoutMs; ; await pause(POLL_MS)) {
    const { length } = unfencedBrokers(await admin.metadata([]));
    if (length >= count || performance.now() >= deadlineMs) return length;
  }
}
