import { THIS_PROCESS } from "../../admin/client/this-process.ts";
import { isComplete } from "../../backup/completeness.ts";
import type { NewCluster } from "../../backup/new-cluster.ts";
import { Repository } from "../../backup/repository.ts";
import { asDiskFailure, filePorts, layoutOf, restrict, withEmptyDirectories } from "../../backup/restore.ts";
import { manifestOf } from "../../backup/rounds/moment.ts";
import { MomentAge } from "../../backup/rounds/moment-age.ts";
import { momentText } from "../../backup/rounds/round.ts";
import { RoundStore } from "../../backup/rounds/round-store.ts";
import { Service } from "../../backup/service.ts";
import { directoriesOf } from "../../backup/staging/staged-node.ts";
import { followBackup } from "../../backup/standby/follow.ts";
import { promoteStandby } from "../../backup/standby/promote.ts";
import type { Site } from "../../backup/standby/standby.ts";
import { formatDuration } from "../../console/units.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { limitGarbage } from "../../runtime/process/garbage-limit.ts";
import { resolveInitialVoters } from "../../runtime/process/initial-voters.ts";
import { loadConfig } from "../../runtime/process/properties-file.ts";
import { parseScramArguments } from "../../runtime/process/scram-arguments.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { note, print, printJson } from "../output/output.ts";
import { HOLD_SET } from "../retention/notices.ts";
import { NOMINAL_MEMORY_BYTES, untilSignal } from "./long-running.ts";
import { otherNodesAdvice, otherNodesOptions } from "./next-steps.ts";
import { openStore } from "./open-store.ts";
import { progress } from "./progress.ts";
import { clusterSummary, roundSummary, warnOfIncomplete } from "./report.ts";
import { type StandbyState, serveMetrics } from "./standby-metrics.ts";
import { asUsage, namesNode, newNodeOf, type TargetOptions } from "./target.ts";

export interface FollowOptions extends TargetOptions {
  readonly http?: string;
  readonly json?: boolean;
}

export interface PromoteOptions extends TargetOptions {
  readonly at?: number;
  readonly allowIncomplete?: boolean;
  readonly force?: boolean;
  readonly json?: boolean;
}

export async function follow(place: string, options: FollowOptions): Promise<void> {
  limitGarbage(NOMINAL_MEMORY_BYTES);
  let reachedMs = 0;
  const state: StandbyState = { age: new MomentAge(THIS_PROCESS), cluster: null };
  let isFirst = true;
  const node = nodeOf(options);
  const site = await siteOf(place, node, options, {
    onProgress: progress("Copied", () => isFirst),
    onCluster: (cluster) => void (state.cluster = cluster),
  });
  const server = options.http === undefined ? null : await serveMetrics(options.http, node, state);
  const ending = await withEmptyDirectories(directoriesOf(site.layout), () =>
    followBackup(site, untilSignal(), (round) => {
      if (options.json) printJson({ ...roundSummary(round), ...clusterSummary(state.cluster) });
      else if (isFirst) print(`Node ${site.layout.nodeId} is at ${momentText(round.takenAt)}, and follows ${place}.`);
      [reachedMs, isFirst] = [round.takenAt, false];
      if (round.flaw === null) state.age.onSeen(round.takenAt);
    }),
  ).finally(() => server?.close().closeAllConnections());
  const reasons = {
    stopped: "",
    "handed-over": " `holdfast backup promote` has taken over.",
    promoted: " The backup has been promoted. Run `holdfast backup promote` on this node too.",
  };
  note(`Stopped${isFirst ? "" : ` at ${momentText(reachedMs)}`}.${reasons[ending]}`);
}

export async function promote(place: string, options: PromoteOptions): Promise<void> {
  const node = nodeOf(options);
  const initialVoters = asUsage(() => resolveInitialVoters(node, options));
  const users = asUsage(() => parseScramArguments(options.addScram ?? []));
  let cluster = null as NewCluster | null;
  const site = await siteOf(place, node, options, {
    onProgress: progress("Copied"),
    onCluster: (judged) => void (cluster = judged),
  });
  const directories = directoriesOf(site.layout);
  const mark = await promoteStandby(site, new Service(THIS_PROCESS, note), { ...options, initialVoters, users }).catch(
    (error: unknown) => Promise.reject(asDiskFailure(error, directories[0])),
  );
  const round = await site.rounds.promoted(mark);
  const { restoredClusterId, takenAt } = mark;
  const isPlanned = round.nextMs === null && mark.number === round.number + 1;
  // A promotion that is only repeated must not fail because this manifest has since been lost.
  const base = await site.rounds.repository.manifest(round.chain.base);
  const manifest = base && manifestOf({ round, base });
  const isWhole = (addsUsers: boolean): boolean => manifest !== null && isComplete(manifest, { addsUsers });
  const choice = mark.isUnstored
    ? ["--at", momentText(takenAt), ...(isWhole(users.length > 0) ? [] : ["--allow-incomplete"])]
    : [];
  if (options.json)
    printJson({
      ...roundSummary(round),
      isPlanned,
      hasEnded: mark.isUnstored !== true,
      restoredClusterId,
      nodes: [node.nodeId],
      directories,
      ...clusterSummary(cluster),
    });
  else {
    print(
      `Promoted node ${node.nodeId} to the restore point ${momentText(takenAt)} (${formatDuration(wallMs() - takenAt)} ago).`,
    );
    print(
      isPlanned && isWhole(true)
        ? "The backup was stopped at that restore point. Nothing is lost if the clients had stopped before it."
        : "Everything that the old cluster accepted after that restore point is lost, and the transactions that were open are aborted.",
    );
    print(
      `The new cluster's id is ${restoredClusterId}. Promote its other nodes${otherNodesOptions(options, choice)}, start them all, and restart the clients.${otherNodesAdvice(options, cluster)}`,
    );
  }
  if (mark.isUnstored)
    note(
      `${place} was too full to record the promotion, so the backup has not ended. Stop \`holdfast backup run\` yourself, and give all nodes ${choice.join(" ")}. A node that has never followed must run \`holdfast backup follow\` first.`,
    );
  if (manifest !== null) warnOfIncomplete(manifest, round.number);
  note(HOLD_SET);
}

function nodeOf(options: TargetOptions): NodeConfig {
  if (namesNode(options)) return asUsage(() => loadConfig(options).config);
  throw new Failure("--config is required.", "Name the server.properties of the standby node.", ExitCode.usage);
}

async function siteOf(
  place: string,
  node: NodeConfig,
  options: TargetOptions,
  observers: Pick<Site, "onProgress" | "onCluster">,
): Promise<Site> {
  const rounds = new RoundStore(await Repository.open(await openStore(place)));
  return { ...newNodeOf(node, options), ...observers, ports: filePorts(), layout: layoutOf(node), rounds, restrict };
}
