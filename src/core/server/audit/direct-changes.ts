// The changes that a coordinator, a broker or the quorum makes without the controller.

import type { MetadataImage } from "../../metadata/image.ts";
import { type Change, change, type Describers } from "./changes.ts";

interface Result {
  readonly errorCode: number;
}

interface Leave {
  readonly groupId: string;
  readonly memberId: string;
}

const removal = ({ groupId, memberId }: Leave, { errorCode }: Result): Change[] => [
  change("group", groupId, `remove member ${memberId}`, errorCode),
];

export const DIRECT_CHANGES: Describers<[MetadataImage]> = {
  OffsetCommit: ({ groupId, topics }, response, image) => {
    const keyOf = (topic: { name: string; topicId: string }): string =>
      topic.name || (image.topics.byId.get(topic.topicId)?.name ?? topic.topicId);
    const errors = errorsByPartition(response.topics, keyOf);
    return topics.flatMap((topic) =>
      offsetChanges(
        groupId,
        keyOf(topic),
        errors,
        topic.partitions.map((each) => [each.partitionIndex, each.committedOffset]),
      ),
    );
  },
  AlterShareGroupOffsets: ({ groupId, topics }, { errorCode, responses }) => {
    if (errorCode) return [change("group", groupId, "set offsets", errorCode)];
    const errors = errorsByPartition(responses, ({ topicName }) => topicName);
    return topics.flatMap(({ topicName, partitions }) =>
      offsetChanges(
        groupId,
        topicName,
        errors,
        partitions.map((each) => [each.partitionIndex, each.startOffset]),
      ),
    );
  },
  OffsetDelete: ({ groupId }, { errorCode, topics }) =>
    errorCode
      ? [change("group", groupId, "delete offsets", errorCode)]
      : Array.from(
          errorsByPartition(topics, ({ name }) => name),
          ([name, code]) => change("group", groupId, `delete the offset of ${name}`, code),
        ),
  DeleteShareGroupOffsets: ({ groupId }, { errorCode, responses = [] }) =>
    errorCode
      ? [change("group", groupId, "delete offsets", errorCode)]
      : responses.map((each) => change("group", groupId, `delete the offsets of ${each.topicName}`, each.errorCode)),
  DeleteGroups: (_, { results = [] }) => results.map((each) => change("group", each.groupId, "delete", each.errorCode)),
  LeaveGroup: (body, { errorCode, members = [] }) =>
    members.length === 0
      ? removal(body, { errorCode })
      : members.flatMap((each) => removal({ ...body, memberId: each.groupInstanceId || each.memberId }, each)),
  ConsumerGroupHeartbeat: removal,
  ShareGroupHeartbeat: removal,
  StreamsGroupHeartbeat: removal,
  WriteTxnMarkers: (body, { markers = [] }) => {
    const commits = new Set(body.markers.filter((each) => each.transactionResult).map((each) => each.producerId));
    return markers.flatMap(({ producerId, topics }) => {
      const detail = `${commits.has(producerId) ? "commit" : "abort"} the transaction of producer ${producerId}`;
      return Array.from(
        errorsByPartition(topics, ({ name }) => name),
        ([name, code]) => change("partition", name, detail, code),
      );
    });
  },
  AlterReplicaLogDirs: ({ acceptLoss }, { results }) => {
    const detail = acceptLoss.length > 0 ? "give up damaged records" : "move to another log directory";
    return Array.from(
      errorsByPartition(results, ({ topicName }) => topicName),
      ([name, code]) => change("partition", name, detail, code),
    );
  },
  AddRaftVoter: ({ voterId }, { errorCode }) => [change("controller", String(voterId), "add voter", errorCode)],
  RemoveRaftVoter: ({ voterId }, { errorCode }) => [change("controller", String(voterId), "remove voter", errorCode)],
};

function errorsByPartition<
  T extends { readonly partitions: readonly (Result & { readonly partitionIndex: number })[] },
>(topics: readonly T[] | undefined, nameOf: (topic: T) => string): Map<string, number> {
  return new Map(
    topics?.flatMap((topic) =>
      topic.partitions.map((each) => [`${nameOf(topic)}-${each.partitionIndex}`, each.errorCode] as const),
    ),
  );
}

/** Returns one change for each result, and not for each partition, because consumers without a membership commit often. */
function offsetChanges(
  group: string,
  topic: string,
  errors: ReadonlyMap<string, number>,
  offsets: readonly (readonly [partition: number, offset: number])[],
): Change[] {
  const byResult = new Map<number, string>();
  for (const [partition, offset] of offsets) {
    const code = errors.get(`${topic}-${partition}`) ?? 0;
    byResult.set(code, `${byResult.get(code) ?? `set offsets of ${topic}:`} ${partition}@${offset}`);
  }
  return Array.from(byResult, ([code, detail]) => change("group", group, detail, code));
}
