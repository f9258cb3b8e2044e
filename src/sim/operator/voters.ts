import { type Task, TaskRunner } from "../../core/base/tasks.ts";
import type { Uuid } from "../../core/base/uuid.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { CLUSTER_ID, CONTROLLER_PORT } from "../broker-program.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { mayChangeVoter } from "../promise/fault-model.ts";
import { call, isAccepted, newOperator, type Operator, TIMEOUT_MS } from "./requests.ts";

const PAUSE_MS = 250;
/** Responses after which a change has either happened or never will. */
const FINAL_RESPONSES: readonly number[] = [ErrorCode.NONE, ErrorCode.DUPLICATE_VOTER, ErrorCode.VOTER_NOT_FOUND];

/** This needs all voters. */
export function* makeQuorumDynamic(operator: Operator): Task {
  if (operator.world.checker.committed?.features.kraftVersion !== 0) return;
  const featureUpdates = [{ feature: "kraft.version", maxVersionLevel: 1, upgradeType: 1 }];
  yield* call(operator, Apis.UpdateFeatures, 2, { featureUpdates });
}

/** Adds an observer to the voters, or removes a voter. */
export function* changeVoters(operator: Operator): Task<boolean> {
  const { world, random } = operator;
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  const quorum = (yield* call(operator, Apis.DescribeQuorum, 2, { topics }))?.topics[0]?.partitions[0];
  if (quorum?.errorCode !== ErrorCode.NONE) return false;
  // A disk that has been replaced is listed for some time, but `add-controller` reads the id from the current one.
  const observers = quorum.observers.filter(
    (each) => each.replicaDirectoryId === world.checker.metadata.directoryOf(each.replicaId),
  );
  const adds = observers.length > 0 && random.chance(0.7);
  const { replicaId, replicaDirectoryId } = random.pick(adds ? observers : quorum.currentVoters);
  return yield* change(operator, adds ? "add" : "remove", replicaId, replicaDirectoryId);
}

/**
 * Starts an operator who does what the guides say where controllers do not join by themselves. It grows the quorum,
 * and replaces the entry of a voter that has a new disk.
 */
export function startVoterUpkeep(world: CheckedCluster): void {
  const { operator, process } = newOperator(world, "voter-upkeep");
  world.simulation.runAs(process, () => new TaskRunner(null).run(keepVoters(operator), () => {}));
}

function* keepVoters(operator: Operator): Task {
  const { world, admin } = operator;
  const { growth } = world.scenario;
  const missing = new Set(growth === undefined ? [] : world.nodes.slice(1).map(({ id }) => id));
  for (yield* admin.pause(growth?.atMs ?? 0); ; yield* admin.pause(PAUSE_MS)) {
    const { metadata } = world.checker;
    for (const { id, running } of world.nodes) {
      const [listed, own] = [metadata.listedDirectoryOf(id), metadata.directoryOf(id)];
      if (!running || own === null) continue;
      if (listed === own) missing.delete(id);
      else if (listed !== null) {
        missing.add(id);
        yield* change(operator, "remove", id, listed);
      } else if (missing.has(id)) yield* change(operator, "add", id, own);
    }
  }
}

function* change(operator: Operator, kind: "add" | "remove", voterId: number, voterDirectoryId: Uuid): Task<boolean> {
  const { world } = operator;
  if (!mayChangeVoter(world, voterId)) return false;
  world.requested.voterChanges.set(voterId, kind);
  const voter = { clusterId: CLUSTER_ID, voterId, voterDirectoryId };
  const listeners = [{ name: "CONTROLLER", host: world.nodes[voterId - 1].machine.address, port: CONTROLLER_PORT }];
  const response =
    kind === "add"
      ? yield* call(operator, Apis.AddRaftVoter, 0, { ...voter, listeners, timeoutMs: TIMEOUT_MS })
      : yield* call(operator, Apis.RemoveRaftVoter, 0, voter);
  if (response !== null && FINAL_RESPONSES.includes(response.errorCode)) world.requested.voterChanges.delete(voterId);
  return isAccepted(response);
}
