import type { OffsetDeleteResult, OffsetDeleteTopic } from "../../groups/group-coordinator.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";

export const offsetDelete = handler({
  api: Apis.OffsetDelete,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { groupId, topics } = request.body;
    const missing: OffsetDeleteResult["topics"] = [];
    const existing: OffsetDeleteTopic[] = [];
    for (const { name, partitions } of topics) {
      if (!authorize(request, scope, API_RULES.OffsetDelete.topic, name)) {
        const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        missing.push({ name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) });
        continue;
      }
      const topic = scope.image.topics.byName.get(name);
      const exists = ({ partitionIndex }: { partitionIndex: number }) =>
        topic?.partitions[partitionIndex] !== undefined;
      const found = partitions.filter(exists);
      if (found.length > 0) existing.push({ name, partitions: found });
      if (found.length === partitions.length) continue;
      const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      const missingPartitions = partitions.filter((partition) => !exists(partition));
      missing.push({
        name,
        partitions: missingPartitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
      });
    }
    // The group coordinator is called even if there are no offsets to delete, because the response
    // shows whether the group exists.
    scope.groups.deleteOffsets(
      groupId,
      existing,
      request.wrapCallback(({ errorCode, topics: deleted }) => {
        if (errorCode !== 0) {
          request.respond({ errorCode });
          return;
        }
        // As in Apache Kafka, missing partitions come first.
        const all = missing.map(({ name, partitions }) => ({ name, partitions: [...partitions] }));
        for (const topic of deleted) {
          const same = all.find(({ name }) => name === topic.name);
          if (same === undefined) all.push({ name: topic.name, partitions: [...topic.partitions] });
          else for (const partition of topic.partitions) same.partitions.push(partition);
        }
        request.respond({ topics: all });
      }),
    );
  },
});
