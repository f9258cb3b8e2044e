// The part of `why` that examines a share group.

import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { DeliveryState, isUndeliverable, type StateBatch } from "../../core/shares/state-batches.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { describeGroupWithoutLags } from "../groups/group-description.ts";
import { ShareStateLog } from "../groups/share-state-log.ts";
import { LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { requireTopic } from "../records/record-reader.ts";
import type { Cause } from "./why-causes.ts";
import type { Evidence, Finding, WhyQuestion } from "./why-report.ts";

/** Returns what a share group has done with a record that is in the log. */
export async function explainShareGroup(
  admin: Admin,
  ports: RecordPorts,
  question: WhyQuestion,
  evidence: Evidence,
): Promise<Finding> {
  const { group, offset } = question;
  const name = nameOf(question);
  const { state, members, committed } = await describeGroupWithoutLags(admin, group);
  evidence.add("ShareGroupDescribe", `share group ${group} is ${state} and has ${counted(members.length, "member")}`);
  const progress = committed.find((each) => nameOf(each) === name);
  const startText = progress === undefined ? "no start offset is stored" : `the start offset is ${progress.committed}`;
  evidence.add("DescribeShareGroupOffsets", startText);
  const stored = await findStoredState(admin, ports, question).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    evidence.addUnavailable(`Fetch of ${SHARE_COORDINATOR.topic}`, error.message.replace(/\.$/, ""));
    return undefined;
  });
  const times = stored?.deliveryCount === 1 ? "once" : `${stored?.deliveryCount} times`;
  if (stored !== undefined)
    evidence.add("Fetch", `${SHARE_COORDINATOR.topic} counts ${stored.deliveryCount} for the record's deliveries`);

  if (stored?.deliveryState === DeliveryState.acknowledged)
    return { reason: "already-read", message: `The record was delivered ${times}, then accepted by a member.` };
  if (stored !== undefined && isUndeliverable(stored.deliveryState)) {
    const message = `The record was delivered ${times}, then archived. The group does not get it again.`;
    return {
      reason: "archived",
      message,
      causes: stored.deliveryCount > 1 ? ["delivery-limit", "rejected"] : ["rejected"],
    };
  }
  if (progress !== undefined && progress.committed > offset) {
    const end = (await offsetsAt(admin, [question], LATEST)).get(name) as number;
    if (progress.committed > end) {
      evidence.add("ListOffsets", `the log ends at ${end}`);
      const message = `The start offset, ${progress.committed}, is beyond the end of the log, ${end}. \`holdfast group reset\` changes the offset.`;
      return { reason: "offset-beyond-log", message, causes: ["log-replaced", "wrong-commit"] };
    }
  }
  if (progress !== undefined && (progress.committed > offset || progress.unfinished === 0)) {
    const causes = ["processed", "rejected", "delivery-limit", "started-later"] as const;
    return { reason: "already-read", message: "The group has passed the record, and does not get it again.", causes };
  }
  const history = stored === undefined ? "" : ` The record was delivered at least ${times}, and released.`;
  if (members.length === 0)
    return { reason: "no-members", message: `${group} has no members.${history}`, causes: ["not-running"] };
  if (!members.some(({ partitions }) => partitions.some((each) => nameOf(each) === name))) {
    const message = `No member of ${group} is assigned ${name}.${history}`;
    return { reason: "not-assigned", message, causes: ["not-subscribed", "rebalancing"] };
  }
  const causes: Cause[] = ["locked", stored === undefined ? "behind" : "failing-handler", "lock-limit"];
  if (progress === undefined) causes.push("started-later");
  return { reason: "behind", message: `The group has not finished the record.${history}`, causes };
}

/** Returns the record's latest state in the share coordinator's log; undefined if the log has none. */
async function findStoredState(
  admin: Admin,
  ports: RecordPorts,
  { group, topic, partition, offset }: WhyQuestion,
): Promise<StateBatch | undefined> {
  const hasRecord = ({ firstOffset, lastOffset }: StateBatch): boolean => firstOffset <= offset && offset <= lastOffset;
  const place = { topicId: (await requireTopic(admin, topic)).topicId, partition };
  const log = new ShareStateLog(group, hasRecord);
  await log.read(admin, ports, [place]);
  return log.batchesOf(place).find(hasRecord);
}
