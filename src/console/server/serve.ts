import { randomBytes } from "node:crypto";
import { mount } from "hono/mount";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import { CLUSTERS_PATH } from "../shapes.ts";
import { type ClusterOptions, ClusterPages, type ClusterTarget } from "./cluster-pages.ts";
import { type GuardOptions, isCanonicalLoopbackHost } from "./guard.ts";
import { listen } from "./listen.ts";
import { brokerAddresses, Target } from "./target.ts";
import type { SignInOptions } from "./team/team-console.ts";
import type { TlsFiles } from "./tls-server.ts";

export interface ConsoleServer {
  readonly url: string;
  close(): Promise<void>;
}

export interface ConsoleOptions extends ClusterOptions {
  readonly host: string;
  readonly port: number;
}

/** How people reach a console. */
export interface ConsoleAccess {
  readonly publicUrl?: URL | undefined;
  readonly tls?: TlsFiles | undefined;
  /** Makes each person sign in, instead of sharing the console's login through a token. */
  readonly signIn?: SignInOptions | undefined;
}

/** A cluster in a console that shows several clusters. */
export interface NamedCluster extends ClusterOptions {
  /**
   * Name of the cluster in the page header and in URLs. It may contain letters, digits, "-" and
   * "_".
   */
  readonly name: string;
  readonly bootstrapServers: string;
  /**
   * Value of --command-config for the commands that pages show, if the cluster requires a login.
   */
  readonly commandConfig?: string | undefined;
}

/**
 * Serves the console of a cluster that this program runs, either as child processes or in-process.
 * The console can inject faults into its brokers.
 */
export function serveConsole(
  cluster: RunningCluster,
  host: string,
  port: number,
  options: Omit<ConsoleOptions, "host" | "port"> = {},
): Promise<ConsoleServer> {
  const target = new Target(brokerAddresses(cluster), cluster, options.readOnly ?? false, [], cluster.runtime);
  return serveTargets([{ ...options, name: "", target, runtime: cluster.runtime }], host, port);
}

/** Serves the console of a cluster that runs elsewhere, on Holdfast or Apache Kafka. */
export function serveConsoleForCluster(bootstrapServers: string, options: ConsoleOptions): Promise<ConsoleServer> {
  return serveConsoleForClusters([{ ...options, name: "", bootstrapServers }], options.host, options.port);
}

/** Serves one console for several clusters. The first cluster is shown by default. */
export function serveConsoleForClusters(
  clusters: readonly NamedCluster[],
  host: string,
  port: number,
  access: ConsoleAccess = {},
): Promise<ConsoleServer> {
  const served = clusters.map((cluster) => {
    const { bootstrapServers, readOnly = false, http, runtime, commandConfig } = cluster;
    return { ...cluster, target: new Target(bootstrapServers, null, readOnly, http, runtime, commandConfig) };
  });
  return serveTargets(served, host, port, access);
}

/** Returns whether the console logs in to the cluster or to one of its services. */
function holdsCredentials({ runtime, schemaRegistry, connect }: ClusterOptions): boolean {
  const registry: RegistryAccess | undefined =
    schemaRegistry instanceof URL ? { urls: [schemaRegistry] } : schemaRegistry;
  const secrets = [registry?.headers?.Authorization, registry?.oauth, registry?.tls?.key];
  const hasUser = [...(registry?.urls ?? []), connect].some((url) => url?.username || url?.password);
  return runtime?.hasCredentials === true || hasUser || secrets.some((each) => each !== undefined);
}

async function serveTargets(
  served: readonly ClusterTarget[],
  host: string,
  port: number,
  { publicUrl, tls, signIn }: ConsoleAccess = {},
): Promise<ConsoleServer> {
  // Every user of this machine can reach a loopback address, and must not borrow the console's login.
  const isOpen = isCanonicalLoopbackHost(host) && publicUrl === undefined && !served.some(holdsCredentials);
  const token = isOpen || signIn !== undefined ? null : randomBytes(18).toString("base64url");
  const scheme = publicUrl?.protocol ?? (tls === undefined ? "http:" : "https:");
  const guard = { host, token, publicUrl, isSecure: scheme === "https:" };
  const pages =
    signIn === undefined
      ? sharedPages(served, guard)
      : new (await import("./team/team-console.ts")).TeamConsole(served, guard, signIn);
  try {
    const server = await listen(pages.app.fetch, host, port, tls);
    return {
      url: `${publicUrl?.origin ?? `${scheme}//${hostPortText(host, server.port)}`}/${token === null ? "" : `login?token=${token}`}`,
      close: async () => void (await Promise.all([pages.close(), server.close()])),
    };
  } catch (error) {
    await pages.close();
    throw error;
  }
}

/** Returns pages on which everybody acts with the console's own login. */
function sharedPages(served: readonly ClusterTarget[], guard: GuardOptions): Pick<ClusterPages, "app" | "close"> {
  const clusters = served.map(({ name }) => name).filter((name) => name !== "");
  const common = { clusters, guard };
  const others = served.slice(1).map((each) => new ClusterPages(each.target, { ...each, ...common }));
  // The first cluster is also available at the paths without a cluster name.
  const first = new ClusterPages(served[0].target, { ...served[0], ...common }, (app) => {
    for (const [at, name] of clusters.entries())
      app.all(
        `${CLUSTERS_PATH}/${name}/*`,
        mount((request) => (at === 0 ? app : others[at - 1].app).fetch(request)),
      );
  });
  return {
    app: first.app,
    close: async () => void (await Promise.all([first, ...others].map((each) => each.close()))),
  };
}
