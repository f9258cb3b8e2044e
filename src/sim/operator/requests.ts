import type { SeededRandom } from "../../core/base/random.ts";
import type { Task } from "../../core/base/tasks.ts";
import type { Api, RequestOf, ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { SimProcess } from "../kernel/process.ts";
import { clientFor } from "../workload/client.ts";
import { TaskClient } from "../workload/task-client.ts";

export const TIMEOUT_MS = 1500;

export interface Operator {
  readonly world: CheckedCluster;
  readonly admin: TaskClient;
  readonly random: SeededRandom;
}

export function newOperator(world: CheckedCluster, name: string): { operator: Operator; process: SimProcess } {
  const { simulation } = world;
  const process = simulation.startProcess(world.clientMachines[0], name);
  const admin = new TaskClient(clientFor(world, process, name, []));
  return { operator: { world, admin, random: simulation.random.fork() }, process };
}

/** Sends a request to a running node. */
export function call<A extends Api>(
  { world, admin, random }: Operator,
  api: A,
  version: number,
  body: RequestOf<A>,
): Task<ResponseOf<A> | null> {
  const id = random.shuffle([...world.nodes]).find(({ running }) => running)?.id ?? -1;
  world.note(`OPERATOR to node ${id}: ${api.name} ${JSON.stringify(body)}`);
  return admin.call(admin.client.link(id), api, version, body, TIMEOUT_MS);
}

export function isAccepted(result: { readonly errorCode: number } | null | undefined): boolean {
  return result?.errorCode === ErrorCode.NONE;
}
