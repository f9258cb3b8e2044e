import type { Loss } from "../../admin/reports.ts";
import type { RequestFault } from "../../core/server/front/request-faults.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { DiskDelay } from "../../runtime/faults/faultable-disk.ts";
import type { RunningBroker, RunningCluster } from "../running-cluster.ts";
import type { Corruption, CorruptionSpec } from "./corruption.ts";
import type { PowerLoss } from "./power-losses.ts";

/** The faults that both the command line and the console offer. */
export const FAULTS = ["kill", "stop", "restart", "pause", "partition", "slow-disk", "wipe", "heal"] as const;
/** The faults of a broker's disk that only the command line offers. */
export const DATA_FAULTS = ["hang-disk", "corrupt", "power-loss"] as const;
export type FaultVerb = (typeof FAULTS)[number] | (typeof DATA_FAULTS)[number];

export interface ControlRequest {
  /** Command to run. `requests` injects request faults, and `end` stops the whole cluster cleanly. */
  readonly verb: FaultVerb | "requests" | "processes" | "end";
  /** Id of the affected broker; null for every broker. */
  readonly broker: number | null;
  /** The two groups of brokers to separate; only for `partition`. */
  readonly partition?: { readonly a: readonly number[]; readonly b: readonly number[]; readonly oneWay: boolean };
  /** Delay added to each write, in ms; only for `slow-disk`. */
  readonly msPerWrite?: number;
  /** For `hang-disk`, and instead of `msPerWrite`. A relative directory is within the broker's data directory. */
  readonly diskDelay?: DiskDelay;
  /** The log and its damage; only for `corrupt`. */
  readonly corruption?: CorruptionSpec;
  /** The faults to inject, one per API; only for `requests`. */
  readonly requests?: readonly Omit<RequestFault, "id">[];
}

/** State of a broker's process, as its supervisor reports it. */
export interface ProcessReport {
  readonly broker: number;
  readonly pid: number | null;
  readonly state: string;
  /** True if the command took down a broker that has no process of its own; absent otherwise. */
  readonly wasUp?: true;
  /**
   * Records that only this broker had when its disk was wiped; only in responses to `processes`.
   */
  readonly lost?: readonly Loss[];
  /** The damage that was done; only in responses to `corrupt`. */
  readonly corruption?: Omit<Corruption, "broker">;
  /** The data that was discarded; only in responses to `power-loss`. */
  readonly powerLoss?: Omit<PowerLoss, "broker">;
}

/** Runs one command on a cluster that this process supervises. */
export async function executeCommand(cluster: RunningCluster, request: ControlRequest): Promise<ProcessReport[]> {
  const targets = targetBrokers(cluster, request);
  const before = targets.map((broker) => ({ pid: broker.pid, isUp: broker.isUp }));
  if (request.verb === "slow-disk" && request.msPerWrite === undefined && request.diskDelay === undefined) {
    throw new Failure("The slow-disk fault requires a number of milliseconds.", "", ExitCode.usage);
  }
  const outcomes = new Map<number, Pick<ProcessReport, "corruption" | "powerLoss">>();
  if (request.verb === "corrupt") {
    if (request.broker === null || request.corruption === undefined)
      throw new Failure("The corrupt fault requires one broker, a log and a kind of damage.", "", ExitCode.usage);
    const { broker, ...corruption } = await cluster.corrupt(request.broker, request.corruption);
    outcomes.set(broker, { corruption });
  } else if (request.verb === "power-loss") {
    if (cluster.cutPower === undefined) throw new Failure("This cluster cannot lose power.", "", ExitCode.usage);
    for (const { broker, ...powerLoss } of await cluster.cutPower(targets.map(({ plan }) => plan.id)))
      outcomes.set(broker, { powerLoss });
  } else if (request.verb === "partition") {
    if (request.partition === undefined)
      throw new Failure("The partition fault requires two groups of brokers.", "", ExitCode.usage);
    cluster.requireFaults();
    await cluster.faults.add({ kind: "partition", ...request.partition });
  } else if (request.verb === "requests") {
    cluster.requireFaults();
    for (const fault of request.requests ?? [])
      await cluster.faults.add({ kind: "requests", broker: request.broker, fault });
  } else {
    if (request.verb === "heal") await cluster.faults.heal(request.broker);
    await Promise.all(targets.map((broker) => execute(broker.plan.id)));
  }
  return targets.map((broker, index) => ({
    broker: broker.plan.id,
    pid: broker.pid ?? before[index].pid,
    state: broker.state,
    ...(before[index].isUp && before[index].pid === null && !broker.isUp ? { wasUp: true } : {}),
    ...(request.verb === "processes" ? { lost: lossesOf(broker.plan.id) } : {}),
    ...outcomes.get(broker.plan.id),
  }));

  function lossesOf(id: number): readonly Loss[] {
    return (cluster.losses ?? []).filter((each) => each.broker === id);
  }

  async function execute(id: number): Promise<void> {
    const broker = cluster.broker(id);
    switch (request.verb) {
      case "kill":
        return broker.kill();
      case "stop":
        return broker.stop();
      case "restart":
        return cluster.restart(id);
      case "pause":
        broker.pause();
        return undefined;
      case "slow-disk":
      case "hang-disk": {
        cluster.requireFaults();
        const { diskDelay, msPerWrite = 0 } = request;
        await cluster.faults.add(
          diskDelay === undefined
            ? { kind: "slow-disk", broker: id, msPerWrite }
            : {
                kind: "disk-delay",
                broker: id,
                delay: { ...diskDelay, directory: delayedDirectory(broker, diskDelay) },
              },
        );
        return undefined;
      }
      case "wipe":
        await cluster.recordLosses?.(id);
        return cluster.wipe(id);
      case "heal":
        return broker.isUp ? broker.resume() : broker.start();
      case "corrupt":
      case "power-loss":
      case "partition":
      case "requests":
      case "processes":
      case "end":
        return;
    }
  }
}

/** Returns the absolute path of the directory that a disk fault affects; null for all directories. */
export function delayedDirectory({ plan }: RunningBroker, { directory }: DiskDelay): string | null {
  if (directory === null) return null;
  const isAbsolute = /^([A-Za-z]:)?[\\/]/.test(directory);
  return (isAbsolute ? directory : `${plan.dataDir}/${directory}`).replaceAll("\\", "/").replace(/(\/\.?)+$/, "");
}

export function targetBrokers(
  cluster: RunningCluster,
  { broker, partition }: ControlRequest,
): readonly RunningBroker[] {
  if (partition !== undefined) return [...partition.a, ...partition.b].map((id) => cluster.broker(id));
  return broker === null ? cluster.brokers : [cluster.broker(broker)];
}
