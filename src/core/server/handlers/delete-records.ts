import { ConfigResource } from "../../metadata/image.ts";
import { isProtected } from "../../metadata/protection.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { DeleteRecordsResponse } from "../../protocol/messages/21-delete-records.ts";
import type { Input } from "../../protocol/schema.ts";
import { DeleteRecordsOperation } from "../../replication/operations/delete-records.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { AuditLog } from "../audit/audit-log.ts";
import { authorize, callerText } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";

type TopicResponse = NonNullable<Input<typeof DeleteRecordsResponse>["topics"]>[number];

/** DeleteRecords (key 21): advances the log start offset on all live replicas. */
export const deleteRecords = handler({
  api: Apis.DeleteRecords,
  onBroker(request, scope) {
    scope.replicas.operations.deleteRecords(new RecordDeletion(request, scope));
  },
});

class RecordDeletion extends DeleteRecordsOperation {
  private readonly request: Request<typeof Apis.DeleteRecords>;
  private readonly denied: ReadonlySet<string>;
  private readonly protectedTopics: ReadonlySet<string>;
  private readonly audit: AuditLog | null;

  constructor(request: Request<typeof Apis.DeleteRecords>, scope: BrokerScope) {
    super(request.body.timeoutMs);
    this.request = request;
    this.by = callerText(request);
    this.audit = scope.services.audit;
    const names = request.body.topics.map(({ name }) => name);
    this.denied = new Set(names.filter((name) => !authorize(request, scope, API_RULES.DeleteRecords.topic, name)));
    const { configs } = scope.image;
    this.protectedTopics = new Set(names.filter((name) => isProtected(configs.of(ConfigResource.topic, name))));
    for (const { name, partitions } of request.body.topics) {
      if (this.denied.has(name) || this.protectedTopics.has(name)) continue;
      for (const { partitionIndex, offset } of partitions) this.add(name, partitionIndex, offset);
    }
  }

  override onDeleted(): void {
    this.request.run(() => this.respond());
  }

  private respond(): void {
    const topics: TopicResponse[] = [];
    let at = 0;
    for (const { name, partitions } of this.request.body.topics) {
      topics.push({
        name,
        partitions: partitions.map(({ partitionIndex }) => {
          if (this.denied.has(name)) {
            return { partitionIndex, lowWatermark: -1, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
          }
          if (this.protectedTopics.has(name)) {
            return { partitionIndex, lowWatermark: -1, errorCode: ErrorCode.POLICY_VIOLATION };
          }
          const { lowWatermark, error } = this.parts[at++];
          return { partitionIndex, lowWatermark, errorCode: error };
        }),
      });
    }
    this.audit?.changes(this.request, this.request.body, {
      topics: topics.filter(({ name = "" }) => !this.denied.has(name)),
    });
    this.request.respond({ topics });
  }
}
