import type { Assignor } from "../assignors/assignor.ts";
import { assignRanges } from "../assignors/range.ts";
import { assignUniformly } from "../assignors/uniform.ts";
import type { ConsumerMember } from "./member.ts";

/** Returns the assignor for a value of `group.remote.assignor`. */
export function assignorNamed(name: string): Assignor {
  return name === "range" ? assignRanges : assignUniformly;
}

/** Returns the assignor that most members prefer, or the default if no member has a preference. */
export function preferredAssignor(members: Iterable<ConsumerMember>, defaultAssignor: string): string {
  const votes = new Map<string, number>();
  let chosen = defaultAssignor;
  let most = 0;
  for (const { assignor } of members) {
    if (assignor === null) continue;
    const count = (votes.get(assignor) ?? 0) + 1;
    votes.set(assignor, count);
    if (count <= most) continue;
    chosen = assignor;
    most = count;
  }
  return chosen;
}
