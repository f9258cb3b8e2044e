import { HoldfastError } from "../error.ts";
import type { ClusterAccess } from "../lifecycle/cluster-access.ts";
import { RecordsWait } from "../record-waits.ts";
import type { CaughtUpMatch, RecordsMatch } from "../records.ts";
import { type StateName, Wait, type WaitMatches, type WaitName, type WaitResults } from "../wait.ts";
import { CaughtUpWait } from "./caught-up.ts";
import { type Condition, type Deadline, LAST_LOOK_MS } from "./deadline.ts";
import { explainTimeout } from "./explanation.ts";
import type { Subject } from "./fault-history.ts";

/** Waits for a valid condition. At the deadline, rejects with the code TIMEOUT and with what has happened. */
export async function runWait(
  access: ClusterAccess,
  name: WaitName,
  match: WaitMatches[WaitName],
  deadline: Deadline,
): Promise<WaitResults[WaitName]> {
  const run = async <T>(condition: Condition<T>, subject: () => Subject): Promise<T> => {
    const result = await deadline.limit(condition.run(deadline), LAST_LOOK_MS);
    if (result !== null) return result;
    const summary = condition.describe(deadline.within);
    const { overrunLines } = deadline;
    const lines = await explainTimeout(access, subject(), deadline.testTimeLeft);
    throw new HoldfastError("TIMEOUT", [summary, ...lines, ...overrunLines].join("\n"));
  };
  if (name === "caught-up") {
    const wait = new CaughtUpWait(access, match as CaughtUpMatch);
    return run(wait, () => ({ ...match, topic: wait.topic }));
  }
  if (name === "record" || name === "records") {
    const wait = new RecordsWait(access, { count: 1, ...match } as RecordsMatch);
    const found = await run(wait, () => ({ ...match, isForRecords: true }));
    return name === "record" ? found[0] : found;
  }
  return run(new Wait(name, match as WaitMatches[StateName], access), () => ({ partition: 0, ...match }));
}
