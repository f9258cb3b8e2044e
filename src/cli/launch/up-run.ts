import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import { watchClientReports } from "../../cluster/client-reports.ts";
import { Guardian } from "../../cluster/guardian.ts";
import { type ClusterObserver, LocalCluster } from "../../cluster/local-cluster.ts";
import { bootstrapServersOf } from "../../cluster/plan.ts";
import { retryOnOtherPorts } from "../../cluster/port-race.ts";
import { brokerRegistryUrls } from "../../cluster/registry/registry-port.ts";
import { asFailure } from "../../cluster/system-failure.ts";
import type { IsExplicit, UpOptions } from "../commands/up.ts";
import { note, print } from "../output/output.ts";
import { clusterOptionsFrom, type LaunchOptions } from "./cluster-options.ts";
import {
  checkOutputs,
  openInBrowser,
  readyLine,
  reportPorts,
  serveRegistry,
  startConsole,
} from "./cluster-services.ts";
import { registerCluster } from "./register-cluster.ts";
import { StopSignals } from "./stop-signals.ts";
import { BrokerEndReporter } from "./up-ends.ts";

export async function runUp(options: UpOptions, isExplicit: IsExplicit): Promise<void> {
  const startMs = performance.now();
  await checkOutputs(options);
  const shape = await clusterOptionsFrom(options, options.console ? options.consolePort : null, isExplicit);
  const stop = new StopSignals();
  if (options.exitWithParent) stop.starter.watchParent();
  try {
    await retryOnOtherPorts(shape, (ignoresSavedPorts) =>
      runCluster({ ...shape, ignoresSavedPorts }, options, stop, startMs),
    );
  } catch (error) {
    // Once a stop has been requested, errors are side effects of stopping.
    if (!stop.requested) throw asFailure(error);
  } finally {
    stop.close();
  }
}

async function runCluster(shape: LaunchOptions, options: UpOptions, stop: StopSignals, startMs: number): Promise<void> {
  if (options.portsFile !== undefined) await rm(options.portsFile, { force: true });
  let isReady = false;
  const endReporter = new BrokerEndReporter();
  const observer: ClusterObserver = {
    onPortsShifted: (taken, plan) =>
      note(`Port ${taken} is taken; using ${plan.brokers.map((each) => each.port).join(", ")} instead.`),
    onWarning: note,
    onBrokerDied: (broker, end, startsAgain) => {
      if (!stop.requested) endReporter.add(broker, end, startsAgain);
    },
  };
  const processes = options.inProcess ? null : await LocalCluster.launch(shape, observer, stop.cancel);
  const cluster = processes ?? (await (await import("./start-in-process.ts")).startInProcess(shape, "preferred", stop));
  const guardian = processes?.guardian ?? new Guardian();
  const cleanUp: (() => Promise<void> | void)[] = [watchClientReports(cluster.brokers, note)];
  stop.onSecondRequest = () => void cluster.stopNow().then(() => process.exit(1));
  try {
    const needsPort = options.registryPort !== undefined || options.inProcess;
    const registryUrls = needsPort
      ? await serveRegistry(cluster, cleanUp, options.registryPort)
      : brokerRegistryUrls(cluster);
    // Start the console while the brokers start, so that it does not delay the cluster. Only the
    // console of a secured cluster has to wait: it logs in as the cluster's user, which exists once
    // the brokers are ready.
    const isSecure = cluster.plan.security !== null;
    if (isSecure) await processes?.waitUntilReady(shape, stop.cancel);
    const consoleUrl = await startConsole(
      cluster,
      cleanUp,
      options,
      processes ? brokerRegistryUrls(cluster) : registryUrls,
    );
    if (!isSecure) await processes?.waitUntilReady(shape, stop.cancel);
    await shape.seed?.applyTo(cluster, registryUrls.join(), note);
    isReady = true;
    endReporter.cluster = processes;
    // Watch the script before anything is printed, because a program that reads the ready line may
    // terminate the parent immediately.
    stop.starter.watchScript();
    const readyMs = Math.round(performance.now() - startMs);
    cleanUp.push(await registerCluster(cluster, guardian, { console: consoleUrl, registryUrls }, stop));
    const line = readyLine(cluster, consoleUrl, registryUrls, readyMs);
    if (options.portsFile !== undefined)
      cleanUp.push(await reportPorts(cluster.plan, guardian, resolve(options.portsFile), line));
    if (options.json) print(line);
    else {
      const { banner } = await import("./banner.ts");
      print(banner(cluster, consoleUrl, readyMs, registryUrls, options.readOnly));
    }
    if (process.env.KAFKA_BROKERS || process.env.HOLDFAST_CLUSTER) {
      const { noteShellCluster } = await import("../cluster-notice.ts");
      await noteShellCluster(cluster.plan.clusterId, bootstrapServersOf(cluster.plan));
    }
    if (options.open && consoleUrl !== null) await openInBrowser(consoleUrl);
    if (!options.json && process.stdin.isTTY) {
      const { listenForKeys } = await import("./keys.ts");
      cleanUp.push(listenForKeys(cluster, consoleUrl, openInBrowser, () => stop.request("SIGINT")));
    }
    await waitUntilStopped(stop, endReporter);
    note("Stopping …");
  } finally {
    for (const each of cleanUp) await each();
    // A temporary cluster that never became ready has no data to preserve, so it need not stop
    // cleanly.
    await (isReady || !cluster.plan.ephemeral ? cluster.stop() : cluster.stopNow());
    if (processes === null) guardian.close();
  }
}

/**
 * Waits until the cluster must stop. Keeps this process alive even while no broker is running,
 * because `holdfast fault restart` needs it.
 */
async function waitUntilStopped(stop: StopSignals, endReporter: BrokerEndReporter): Promise<void> {
  const keepAlive = setInterval(() => undefined, 2 ** 30);
  try {
    await Promise.race([stop.first, endReporter.allDown]);
  } finally {
    clearInterval(keepAlive);
  }
}
