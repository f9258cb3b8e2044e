// kafka-metadata-quorum describe

import { parseBootstrapServers } from "../../admin/client/addresses.ts";
import { fetchQuorum, type Quorum } from "../../admin/quorum-description.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import { ZERO_UUID } from "../../core/base/uuid.ts";
import { print } from "../output/output.ts";
import { type Arguments, type Tool, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, plainAddresses, runtimeFor, untilAnswered } from "./connection.ts";
import { clientProperties } from "./properties.ts";

type Replica = Quorum["observers"][number];

export const metadataQuorum: Tool = {
  options: [...CONNECTION_OPTIONS, "bootstrap-controller=", "status", "replication"],
  positional: 1,
  help: ["Command: describe"],
  run: describe,
};

async function describe(args: Arguments): Promise<void> {
  if (args.positional[0] !== "describe") throw usage("This image supports only the command describe.");
  const printQuorum = args.oneOf(["status", "replication"]) === "status" ? printStatus : printReplication;
  const option = args.oneOf(["bootstrap-server", "bootstrap-controller"]);
  const servers = plainAddresses(args.required(option));
  const addresses = parseBootstrapServers(servers, `--${option}`);
  const client = clientProperties(args.text("command-config"));
  const runtime = await runtimeFor(servers, client);
  let attempts = 0;
  const attempt = () =>
    fetchQuorum(
      addresses[attempts++ % addresses.length],
      option === "bootstrap-controller",
      runtime,
      client.get("client.id"),
    );
  printQuorum(await untilAnswered(attempt, client.count("default.api.timeout.ms")));
}

function leaderOf({ currentVoters, observers, leaderId }: Quorum): Replica {
  return [...currentVoters, ...observers].find(({ replicaId }) => replicaId === leaderId) as Replica;
}

function printStatus(quorum: Quorum): void {
  const leader = leaderOf(quorum);
  const last = quorum.currentVoters.reduce((a, b) => (b.logEndOffset < a.logEndOffset ? b : a), leader);
  const lagMs = last.lastCaughtUpTimestamp < 0 ? -1 : leader.lastCaughtUpTimestamp - last.lastCaughtUpTimestamp;
  const list = (replicas: readonly Replica[]): string =>
    `[${replicas.map((each) => formatReplica(each, quorum)).join(", ")}]`;
  const fields = {
    ClusterId: quorum.clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - last.logEndOffset,
    MaxFollowerLagTimeMs: last === leader ? 0 : lagMs,
    CurrentVoters: list(quorum.currentVoters),
    CurrentObservers: list(quorum.observers),
  };
  for (const [name, value] of Object.entries(fields)) print(`${`${name}:`.padEnd(24)}${value}`);
}

function formatReplica({ replicaId, replicaDirectoryId }: Replica, { nodes }: Quorum): string {
  const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
  const endpoints = listeners.map(({ name, host, port }) => `"${name}://${hostPortText(host, port)}"`);
  const directory = (replicaDirectoryId || ZERO_UUID) === ZERO_UUID ? "" : `, "directoryId": "${replicaDirectoryId}"`;
  return `{"id": ${replicaId}${directory}${endpoints.length === 0 ? "" : `, "endpoints": [${endpoints.join(", ")}]`}}`;
}

function printReplication(quorum: Quorum): void {
  const leader = leaderOf(quorum);
  const toRow = (each: Replica, status: string): string[] =>
    [
      each.replicaId,
      each.replicaDirectoryId || ZERO_UUID,
      each.logEndOffset,
      leader.logEndOffset - each.logEndOffset,
      each.lastFetchTimestamp,
      each.lastCaughtUpTimestamp,
      status,
    ].map(String);
  const rows = [
    ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"],
    toRow(leader, "Leader"),
    ...quorum.currentVoters.filter((each) => each !== leader).map((each) => toRow(each, "Follower")),
    ...quorum.observers.filter((each) => each !== leader).map((each) => toRow(each, "Observer")),
  ];
  const widths = rows[0].map((_, at) => Math.max(...rows.map((row) => row[at].length)));
  for (const row of rows) print(row.map((cell, at) => `${cell.padEnd(widths[at])}\t`).join(""));
}
