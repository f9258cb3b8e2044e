// The part of `why` that examines a share group.

import { counted } from "../../core/base/text.js";
import { nameOf } from "../../core/base/topic-partition.js";
import { SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.js";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.js";
import { ShareRecords } from "../../core/protocol/share-records.js";
import { DeliveryState, isFinished, mergeBatches, type StateBatch } from "../../core/shares/state-batches.js";
import { coordinatorKey } from "../../core/shares/state-operations.js";
import type { Admin } from "../admin.js";
import type { RecordPorts } from "../client/client-runtime.js";
import { Failure } from "../failure.js";
import { describeGroupWithoutLags } from "../groups/group-description.js";
import { LATEST, offsetsAt } from "../records/partition-offsets.js";
import { RecordReader, requireTopic } from "../records/record-reader.js";
import type { Cause } from "./why-causes.js";
import type { Evidence, Finding, WhyQuestion } from "./why-report.js";

const { ShareSnapshot, ShareUpdate } = ShareRecords;
/** Number of records at the end of the share coordinator's log that are searched. */
const MAX_SEARCHED_RECORDS = 50_000;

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
  if (stored !== undefined && isFinished(stored.deliveryState)) {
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

/**
 * Returns the record's latest state in the share coordinator's log; undefined if the log has none. The
 * coordinator itself forgets the records below the start offset, but its log keeps them for some minutes.
 */
async function findStoredState(
  admin: Admin,
  ports: RecordPorts,
  { group: groupId, topic, partition, offset }: WhyQuestion,
): Promise<StateBatch | undefined> {
  const wanted = coordinatorKey({ groupId, topicId: (await requireTopic(admin, topic)).topicId, partition });
  const { partitions } = await requireTopic(admin, SHARE_COORDINATOR.topic);
  const place = { topic: SHARE_COORDINATOR.topic, partition: SHARE_COORDINATOR.partitionOf(wanted, partitions.length) };
  const end = (await offsetsAt(admin, [place], LATEST)).get(nameOf(place)) as number;
  const from = new Map([[place.partition, Math.max(0, end - MAX_SEARCHED_RECORDS)]]);
  const options = { partitions: [place.partition], fromBeginning: true, follow: false, from };
  let found: StateBatch[] = [];
  let stateEpoch = -1;
  await new RecordReader(admin, place.topic, ports, options).read(({ key, value }) => {
    if (key === null || recordTypeOf(key) > ShareUpdate.type) return true;
    const isSnapshot = recordTypeOf(key) === ShareSnapshot.type;
    if (coordinatorKey(isSnapshot ? decodeRecordKey(ShareSnapshot, key) : decodeRecordKey(ShareUpdate, key)) !== wanted)
      return true;
    const snapshot = isSnapshot && value !== null ? decodeRecordValue(ShareSnapshot, value).value : null;
    // A deletion or a reset starts the history again.
    if (value === null || (snapshot !== null && snapshot.stateEpoch !== stateEpoch)) found = [];
    if (value === null) return true;
    stateEpoch = snapshot?.stateEpoch ?? stateEpoch;
    const { stateBatches } = snapshot ?? decodeRecordValue(ShareUpdate, value).value;
    const own = stateBatches.filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);
    found = mergeBatches(found, own, offset).slice(0, 1);
    return true;
  });
  return found[0];
}
