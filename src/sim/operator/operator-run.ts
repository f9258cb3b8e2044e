import { type Task, TaskRunner } from "../../core/base/tasks.ts";
import { ConfigResource } from "../../core/metadata/image.ts";
import { acksAfterSync, type CheckedCluster } from "../checkers/cluster-checker.ts";
import { type OperatorPlan, replicationOf } from "../scenario.ts";
import { ACTIONS, MIN_ISR, type Subject, setConfig } from "./actions.ts";
import { newOperator, type Operator } from "./requests.ts";
import { makeQuorumDynamic } from "./voters.ts";

const PAUSE_MS = 250;
/** Time after a change to `fsync` by which earlier fetches have been answered, and their records written back, in ms. */
const WRITE_BACK_MS = 2000;

/** Starts an operator who changes the cluster now and then, and often while a partition has no leader. */
export function startOperator(world: CheckedCluster, plan: OperatorPlan): void {
  const { operator, process } = newOperator(world, "operator");
  world.simulation.runAs(process, () => new TaskRunner(null).run(operate(operator, plan), () => {}));
}

function* operate(operator: Operator, { actions }: OperatorPlan): Task {
  const { world, admin, random } = operator;
  for (; world.simulation.nowUs < world.scenario.chaosToMs * 1000; yield* admin.pause(PAUSE_MS)) {
    if (actions.includes("change the voters")) yield* makeQuorumDynamic(operator);
    yield* regainDurability(operator);
    const subjects = random.shuffle(subjectsOf(world));
    const leaderless = subjects.find(({ partition }) => partition.leader < 0);
    if (subjects.length === 0 || !random.chance(leaderless === undefined ? 0.12 : 0.7)) continue;
    const action = random.pick(actions);
    if (!(yield* ACTIONS[action](operator, leaderless ?? subjects[0]))) continue;
    world.count(`operator: ${action}`);
    if (leaderless !== undefined) world.count("operator acted while a partition had no leader");
  }
  // A broker may forward an earlier request late.
  for (; ; yield* admin.pause(PAUSE_MS)) yield* resetMinimums(operator);
}

function subjectsOf({ scenario, checker }: CheckedCluster): Subject[] {
  return scenario.topics.flatMap((topic) =>
    (checker.committed?.topics.byName.get(topic.name)?.partitions ?? []).map((partition) => ({ topic, partition })),
  );
}

/** Lets all nodes lose power together again, once they all apply `fsync` and the earlier records are on disk. */
function* regainDurability({ world, admin }: Operator): Task {
  const isApplied = (): boolean => world.checker.states.every(({ image }) => image !== null && acksAfterSync(image));
  if (world.isDurable || !isApplied()) return;
  yield* admin.pause(WRITE_BACK_MS);
  if (!isApplied()) return;
  for (const { disk } of world.nodes) disk.writeBack();
  world.isDurable = true;
  world.note("DURABLE: all nodes acknowledge after fsync");
}

/** Returns to the minimums with which the surviving nodes must make progress. */
function* resetMinimums(operator: Operator): Task {
  const { scenario, checker } = operator.world;
  for (const { name, minInsync } of [{ name: "", ...replicationOf(scenario) }, ...scenario.topics]) {
    const configs = checker.committed?.configs.of(name === "" ? ConfigResource.broker : ConfigResource.topic, name);
    if (Number(configs?.get(MIN_ISR)) > minInsync) yield* setConfig(operator, name, MIN_ISR, minInsync);
  }
}
