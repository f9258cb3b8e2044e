import { serveControl } from "../../cluster/control.ts";
import type { Guardian } from "../../cluster/guardian.ts";
import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { bootstrapServersOf } from "../../cluster/plan.ts";
import { identifyProcess } from "../../cluster/process-identity.ts";
import {
  type ClusterRecord,
  controlSocketPath,
  forgetCluster,
  recordCluster,
  runningClusters,
  runtimeFileName,
} from "../../cluster/runtime-directory.ts";
import { clientPropertiesPath } from "../../cluster/security/cluster-security.ts";
import { formatProperties } from "../../core/config/properties.ts";
import { note } from "../output/output.ts";
import type { StopSignals } from "./stop-signals.ts";

/**
 * Registers a cluster that this process runs, so that other commands of the same user can find it.
 * Returns a function that removes the registration.
 */
export async function registerCluster(
  cluster: LocalCluster | InProcessCluster,
  guardian: Guardian,
  details: Pick<ClusterRecord, "console" | "registryUrls" | "isForCommand">,
  stop: StopSignals,
): Promise<() => Promise<void>> {
  const { plan } = cluster;
  const { clusterId } = plan;
  const twin = (await runningClusters()).find((each) => each.clusterId === clusterId);
  if (twin !== undefined && details.isForCommand !== true && twin.isForCommand !== true)
    note(`The cluster in ${twin.directory} has the same id, because one data directory is a copy of the other.`);
  const name = runtimeFileName(clusterId, twin);
  const clientListeners = plan.brokers.flatMap((broker) => broker.clientListeners ?? []);
  const record: ClusterRecord = {
    clusterId,
    engine: cluster.engine.name,
    supervisor: identifyProcess(process.pid),
    bootstrapServers: bootstrapServersOf(plan),
    brokers: plan.brokers.map(({ id, port, httpPort, dataDir }) => ({ id, host: plan.host, port, httpPort, dataDir })),
    ephemeral: plan.ephemeral,
    directory: plan.directory,
    ...(plan.security ? { clientProperties: clientPropertiesPath(plan.security) } : {}),
    ...(plan.ownLogin ? { clientProperties: await loginFile(plan.ownLogin) } : {}),
    ...(clientListeners.length > 0 ? { clientListeners } : {}),
    ...("httpToken" in cluster ? { httpToken: cluster.httpToken } : {}),
    controlSocket: await controlSocketPath(name),
    ...details,
  };
  guardian.removeFile(record.controlSocket);
  const control = await serveControl(cluster, record.controlSocket, () => stop.request("SIGTERM"));
  guardian.removeFile(await recordCluster(record, name));
  return async () => {
    control.close();
    await forgetCluster(name);
  };
}

async function loginFile(login: Readonly<Record<string, string>>): Promise<string> {
  const { temporaryFile } = await import("../../embedded/switching/container-files.ts");
  return temporaryFile(formatProperties(login));
}
