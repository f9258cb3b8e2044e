import { ErrorCode } from "../../protocol/errors.ts";
import type { DescribeLogDirsResponse } from "../../protocol/messages/35-describe-log-dirs.ts";
import { type Finding, LEVELS } from "./findings.ts";
import { offlineFinding } from "./storage-findings.ts";

/** Returns the findings in broker `id`'s response. Those of Apache Kafka are derived from its log directories. */
export function reportedFindings(id: number, { results, health }: DescribeLogDirsResponse): Finding[] {
  if (health?.findings)
    return health.findings.map(({ cause, level, nodeId, message }) => ({
      cause,
      level: LEVELS.find((each) => each === level) ?? "warning",
      node: nodeId < 0 ? null : nodeId,
      message,
    }));
  return results.flatMap(({ errorCode, logDir }) => (errorCode === ErrorCode.NONE ? [] : offlineFinding(id, logDir)));
}
