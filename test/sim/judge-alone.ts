import { ClusterChecker } from "../../src/sim/checkers/cluster-checker.ts";
import { PartitionChecker } from "../../src/sim/checkers/partition-checker.ts";
import { productionParts, type Scenario, Violation, World } from "../../src/sim/index.ts";
import { Verdict } from "../../src/sim/judge/judge.ts";
import type { SimProcess } from "../../src/sim/kernel/process.ts";
import { combineRemovals, replaceMethod } from "../../src/sim/planted/plant.ts";
import { TierChecker } from "../../src/sim/tiers/tier-checker.ts";
import { judgeAllTopics } from "../../src/sim/workload/full-read.ts";
import { Workload } from "../../src/sim/workload/workload.ts";

/** A client that notices a fault gives up silently, and a broker whose assertion fails is restarted. */
class TolerantWorld extends World {
  override onThrown(process: SimProcess, error: unknown): void {
    if (error instanceof Verdict) throw error;
    if (this.nodes.some((node) => node.process === process)) this.crash(process, String(error));
  }
}

function silence(type: { readonly prototype: object }, name: string): () => void {
  return replaceMethod(type, name, (original) => {
    return function silenced(this: unknown, ...args: never[]): void {
      try {
        original.apply(this, args);
      } catch (error) {
        if (!(error instanceof Violation)) throw error;
      }
    };
  });
}

/** Runs a scenario in which the checkers report nothing. They still track the cluster, because faults aim by that. */
export function runWithJudgeAlone(scenario: Scenario): Violation | null {
  const restore = combineRemovals([
    replaceMethod(PartitionChecker, "fail", () => () => {}),
    ...["afterEvent", "onHole", "finish"].map((name) => silence(ClusterChecker, name)),
    ...["check", "finish"].map((name) => silence(TierChecker, name)),
    replaceMethod(Workload, "finish", () => {
      return function finish(this: Workload): void {
        judgeAllTopics(this.world);
      };
    }),
  ]);
  try {
    return new TolerantWorld(scenario, productionParts(), false).run();
  } finally {
    restore();
  }
}
