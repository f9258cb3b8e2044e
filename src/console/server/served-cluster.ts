import type { SchemaRegistry } from "../../admin/registry/schema-registry.ts";
import { FAULTS } from "../../cluster/faults/faults.ts";
import type { Process } from "../shapes.ts";
import type { ConnectClient } from "./connect/connect-client.ts";
import type { ConsoleFeed } from "./feed/feed.ts";
import type { ProcessHistory } from "./feed/process-history.ts";
import type { HistoryRecorder } from "./history-recorder.ts";
import type { Target } from "./target.ts";

/** Faults that can be injected only into Holdfast, because the brokers themselves simulate them. */
const HOLDFAST_FAULTS: ReadonlySet<string> = new Set(["partition", "slow-disk"]);

// `process` may be undefined, because these routes also run in the browser.
const usesNpx = globalThis.process?.env.npm_command !== undefined;

/** The part of the feed that routes may use, although all people share it. */
export type RouteFeed = Pick<ConsoleFeed, "source" | "add" | "rebalanceOf">;

/** The cluster that a set of routes serves, with the services that belong to it. In a team, each session has its own. */
export interface ServedCluster<Feed extends RouteFeed = RouteFeed> {
  readonly target: Target;
  readonly feed: Feed;
  readonly history: ProcessHistory;
  /** Schema registry that decodes records; null if none is configured. */
  readonly registry: SchemaRegistry | null;
  /** Kafka Connect client; null if none is configured. */
  readonly connect: ConnectClient | null;
  /** History of throughput and lag. Brokers in a browser tab have none, so their page keeps it. */
  readonly recorder?: Pick<HistoryRecorder, "lags" | "lastKnown" | "throughput">;
  /** Names of the console's clusters, if it has a clusters file. */
  readonly clusters?: readonly string[];
}

/** Adds an event for a change that the user made through the console. */
export function audit(feed: RouteFeed, action: string): void {
  feed.add({ broker: -1, kind: "action", cause: action });
}

/** Returns the reason why faults cannot be injected into the cluster, or null if they can. */
export function noFaultsReason(target: Target): string | null {
  if (target.local === null)
    return "Only the program that started the brokers can inject faults. Use its console, for example the one that `holdfast up` starts.";
  return target.readOnly ? "This console is read-only." : null;
}

/** Returns the facts about the cluster and this console that every page needs. */
export function commonStatus({ target, feed, registry, connect, clusters = [] }: ServedCluster) {
  return {
    source: feed.source,
    noFaults: noFaultsReason(target),
    ephemeral: target.local?.plan.ephemeral ?? false,
    readOnly: target.readOnly,
    verbs: FAULTS.filter((verb) => target.local?.engine.name === "holdfast" || !HOLDFAST_FAULTS.has(verb)),
    fsync: syncsBeforeAck(target),
    inProcess: target.local !== null && target.local.subscribe !== null,
    engine: target.local?.engine.name ?? null,
    bootstrapServers: target.bootstrapServers,
    commandConfig: target.commandConfig,
    usesNpx,
    schemaRegistry: registry?.shownUrl ?? null,
    connect: connect?.shownUrl ?? null,
    curlLogins: { schemaRegistry: registry?.curlLogin ?? [], connect: connect?.curlLogin ?? [] },
    clusters,
  };
}

/** Returns whether records are fsynced before they are acknowledged. */
function syncsBeforeAck({ local }: Target): boolean {
  if (local === null || local.engine.name !== "holdfast") return false;
  return (local.plan.properties["holdfast.ack.after"] ?? (local.plan.ephemeral ? "write" : "fsync")) === "fsync";
}

/** Returns the broker processes that this program runs. The list is empty for a remote cluster. */
export function brokerProcesses(target: Target): Process[] {
  return (target.local?.brokers ?? []).map(({ plan, pid, state }) => ({
    broker: plan.id,
    port: plan.port,
    pid,
    state,
    dataDir: plan.dataDir,
    logFile: plan.logFile,
  }));
}
