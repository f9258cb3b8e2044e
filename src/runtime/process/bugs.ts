import { describeWork, fatalWorkOf } from "../../core/base/containment.ts";
import type { LogFields } from "../../core/ports/index.ts";
import { RUNBOOK } from "../../core/server/health/failed-jobs.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import { mapStackTrace } from "./source-positions.ts";

/** Returns whether nodes contain the errors of their jobs. Holdfast's own tests turn that off, so that they notice each. */
export function containsBugs(): boolean {
  return process.env.HOLDFAST_TEST_STOP_ON_BUG !== "true";
}

/** Returns the fields of a crash report. `lastWork` is the event loop's label, which may be that of earlier work. */
export function crashReport(error: Error, node: HoldfastNode, lastWork: string | null): LogFields {
  const work = fatalWorkOf(error);
  const { topic, partition, offset } = work ?? {};
  return {
    processing: work === null ? "unknown" : describeWork(work),
    ...(topic === undefined ? {} : { topic, partition, offset }),
    lastWork,
    error: `${error.name}: ${error.message}`,
    ...node.describeConfigs(topic),
    runbook: RUNBOOK,
    stack: mapStackTrace(error.stack ?? ""),
  };
}
