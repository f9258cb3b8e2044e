// What `up` and `exec` offer besides the brokers: the registry's port, the console and the ports file.
import { access, constants, readFile, rm, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { consoleRegistry } from "../../admin/registry/own-registry.ts";
import type { Guardian } from "../../cluster/guardian.ts";
import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { placementOf } from "../../cluster/placement.ts";
import { type ClusterPlan, clientAddressesOf, clientPortOf } from "../../cluster/plan.ts";
import { openRegistryPort } from "../../cluster/registry/registry-port.ts";
import { clientSettings } from "../../cluster/security/cluster-security.ts";
import { replaceFile } from "../../runtime/disk/held-files.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import type { UpOptions } from "../commands/up.ts";
import { note } from "../output/output.ts";

/**
 * Validates the options for the console and the ports file before anything starts, so that errors
 * appear immediately.
 */
export async function checkOutputs({ open, console: wantsConsole, portsFile }: UpOptions): Promise<void> {
  if (open && !wantsConsole) throw new Failure("--open and --no-console cannot be combined.", "", ExitCode.usage);
  if (portsFile === undefined) return;
  try {
    await access(dirname(resolve(portsFile)), constants.W_OK);
    const found = await stat(portsFile).catch(() => null);
    if (found !== null && !found.isFile())
      throw new Error(found.isDirectory() ? "it is a directory" : "it is not a regular file");
  } catch (error) {
    throw new Failure(`--ports-file ${portsFile} cannot be written: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}

/** Opens one port for the registry, by default any. Returns the addresses for the registry's clients. */
export async function serveRegistry(
  cluster: LocalCluster | InProcessCluster,
  cleanUp: (() => Promise<void> | void)[],
  registryPort: number | undefined,
): Promise<string[]> {
  const port = await openRegistryPort(cluster, registryPort);
  if (port === null && registryPort === undefined) return [];
  if (port === null)
    throw new Failure(
      "--registry-port cannot be combined with --engine kafka or holdfast.schema.registry=false.",
      "",
      ExitCode.usage,
    );
  cleanUp.push(port.close);
  return [port.url];
}

/** Starts the console. Returns its URL, or null if the cluster has no console. */
export async function startConsole(
  cluster: LocalCluster | InProcessCluster,
  cleanUp: (() => Promise<void> | void)[],
  { readOnly = false, schemaRegistry, connect }: UpOptions,
  registryUrls: readonly string[],
  port = cluster.plan.consolePort,
): Promise<string | null> {
  if (port === null) return null;
  const { serveConsole } = await import("../../console/server/serve.ts");
  const server = await serveConsole(cluster, cluster.plan.host, port, {
    readOnly,
    schemaRegistry: schemaRegistry ? { urls: schemaRegistry } : consoleRegistry(registryUrls, cluster.runtime),
    connect,
  });
  cleanUp.push(() => server.close());
  return server.url;
}

/** Returns the line that scripts wait for. Its format is documented. */
export function readyLine(
  cluster: LocalCluster | InProcessCluster,
  console: string | null,
  registryUrls: readonly string[],
  readyMs: number,
): string {
  const { plan } = cluster;
  return JSON.stringify({
    clusterId: plan.clusterId,
    bootstrapServers: clientAddressesOf(plan),
    brokers: cluster.brokers.map((broker) => ({
      id: broker.plan.id,
      pid: broker.pid,
      host: plan.host,
      port: clientPortOf(broker.plan),
      ...(broker.plan.httpPort === null ? {} : { httpPort: broker.plan.httpPort }),
      dataDir: broker.plan.dataDir,
    })),
    ...(console === null ? {} : { console }),
    ...(registryUrls.length === 0 ? {} : { registryUrl: registryUrls[0], registryUrls }),
    ...(plan.security ? { security: clientSettings(plan.security) } : {}),
    placement: placementOf(plan),
    readyMs,
  });
}

/**
 * Writes the ready line to a file. The file is replaced atomically, so that programs that poll it
 * never read an incomplete line or a line from an earlier cluster. Returns a function that deletes
 * the file.
 */
export async function reportPorts(
  { clusterId, security }: ClusterPlan,
  guardian: Guardian,
  path: string,
  line: string,
): Promise<() => Promise<void>> {
  guardian.removeFileWith(clusterId, path);
  try {
    // The line of a secured cluster has its password, which not even a group may read.
    await replaceFile(path, `${line}\n`, security ? 0o600 : undefined);
  } catch (error) {
    throw new Failure(`--ports-file ${path} cannot be written: ${messageOf(error)}.`);
  }
  return async () => {
    // Another `holdfast up` may have replaced the file in the meantime, so delete the file only if
    // it still belongs to this cluster.
    const text = await readFile(path, "utf8").catch(() => "");
    if (text.includes(clusterId)) await rm(path, { force: true });
  };
}

/** Every user of the machine can read a program's arguments, so the browser gets an address that works only once. */
export async function openInBrowser(url: string): Promise<void> {
  const { spawn } = await import("node:child_process");
  const { oneTimeUrl } = await import("../../console/server/token-secrets.ts");
  const opener = process.platform === "darwin" ? "open" : process.platform === "win32" ? "explorer" : "xdg-open";
  const link = oneTimeUrl(url);
  // On macOS, the console cannot tell whether another user was faster, so a link with a ticket must not be an argument.
  const child =
    process.platform === "darwin" && link !== url
      ? spawn("osascript", ["-"], { detached: true, stdio: ["pipe", "ignore", "ignore"] })
      : spawn(opener, [link], { detached: true, stdio: "ignore" });
  // If the program is missing, the child's own error says so.
  child.stdin?.on("error", () => undefined).end(`open location ${JSON.stringify(link)}`);
  child.on("error", (error) => note(`Could not open the browser: ${messageOf(error)}. The console is at ${url}`));
  child.unref();
}
