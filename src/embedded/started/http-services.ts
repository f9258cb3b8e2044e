import { consoleRegistry } from "../../admin/registry/own-registry.ts";
import { openRegistryPort, type RegistryPort } from "../../cluster/registry/registry-port.ts";
import { HoldfastError } from "../error.ts";
import type { LocalOrInProcessCluster } from "../lifecycle/start-cluster.ts";
import type { ResolvedOptions } from "../options.ts";

/** The web console of a started cluster, and the ports of its schema registry. */
export class HttpServices {
  /** The registry's first address; "" if there is none. */
  registryUrl = "";
  console: { readonly url: string; close(): Promise<void> } | null = null;
  private readonly cluster: LocalOrInProcessCluster;
  private readonly registryPorts = new Set<RegistryPort>();

  constructor(cluster: LocalOrInProcessCluster) {
    this.cluster = cluster;
  }

  async open({ compose, consolePort }: ResolvedOptions): Promise<void> {
    const { cluster } = this;
    const registry = await openRegistryPort(cluster, compose?.registryPort);
    if (registry !== null) this.registryPorts.add(registry);
    this.registryUrl = registry?.url ?? "";
    if (consolePort === null) return;
    const { serveConsole } = await import("../../console/server/serve.ts");
    const schemaRegistry = consoleRegistry([this.registryUrl], cluster.runtime);
    this.console = await serveConsole(cluster, cluster.plan.host, consolePort, { schemaRegistry });
  }

  async addRegistryPort(
    port: number,
    variables: Readonly<Record<string, string>>,
  ): Promise<{ url: string; warnings: string[]; close(): Promise<void> }> {
    const { applyRegistryVariables } = await import("../switching/registry-variables.ts");
    const warning = await applyRegistryVariables(this.registryUrl, variables);
    const opened = await openRegistryPort(this.cluster, port);
    if (opened === null) throw new HoldfastError("UNSUPPORTED", "This cluster has no schema registry.");
    this.registryPorts.add(opened);
    const close = async (): Promise<void> => (this.registryPorts.delete(opened) ? opened.close() : undefined);
    return { url: opened.url, warnings: warning === null ? [] : [warning], close };
  }

  async close(): Promise<void> {
    await this.console?.close();
    for (const each of this.registryPorts) if (this.registryPorts.delete(each)) await each.close();
  }
}
