import { describeDiskError } from "../../base/system-error.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { DiskError, Ports } from "../../ports/index.ts";
import type { LogDirectoryInfo, LogManager, LogManagerListener } from "../../storage/log-manager.ts";
import type { BrokerService } from "../broker/broker-service.ts";

export interface DirectoryFailuresHost {
  /** Null until the node is assembled. */
  parts(): { readonly logs: LogManager; readonly broker: BrokerService | null } | null;
  isRunning(): boolean;
  fail(reason: string): void;
}

/** Decides whether a node can go on without a directory that has failed. */
export class DirectoryFailures implements LogManagerListener {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly node: DirectoryFailuresHost;

  constructor(ports: Ports, config: NodeConfig, node: DirectoryFailuresHost) {
    this.ports = ports;
    this.config = config;
    this.node = node;
  }

  onDirectoryFailed(directory: LogDirectoryInfo, error: DiskError): void {
    const { node } = this;
    const why = describeDiskError(error);
    const parts = node.parts();
    if (directory.syncFailed) node.fail(`Data written to ${directory.path} may be lost because fsync failed. ${why}`);
    else if (directory.path === this.config.metadataLogDir) node.fail(why);
    else if (parts?.logs.directories().every(({ online }) => !online))
      node.fail(`All data directories have failed. ${why}`);
    else {
      parts?.broker?.lifecycle.sendImmediately();
      this.failUnlessReported(directory);
    }
  }

  /** Stops a broker that cannot report a failed directory, whose partitions would otherwise get no new leaders. */
  private failUnlessReported({ id, path }: LogDirectoryInfo): void {
    const { node, config } = this;
    const name = "log.dir.failure.timeout.ms";
    if (!config.properties.has(name) || id === "") return;
    this.ports.timers.schedule(config.number(name), {
      onTimer: () => {
        if (node.isRunning() && node.parts()?.broker?.lifecycle.reportedOffline.includes(id) === false)
          node.fail(`The failure of ${path} could not be reported to the controller within ${name}.`);
      },
    });
  }
}
