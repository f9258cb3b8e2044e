import type { Uuid } from "../../../base/uuid.ts";
import { SHARE_COORDINATOR } from "../../../metadata/coordinator-types.ts";
import { type Api, Apis } from "../../../protocol/apis.ts";
import { gather } from "../../../shares/gather.ts";
import type { StateOperation, StateResult } from "../../../shares/state-operations.ts";
import { type Handler, handler } from "../../front/handler.ts";

/** The shape that the share coordinator's requests have in common. */
interface StateRequest {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: Uuid; readonly partitions: readonly { partition: number }[] }[];
}

/** The share coordinator's APIs, which only brokers call. */
export const SHARE_STATE_HANDLERS: readonly Handler[] = [
  stateHandler(Apis.InitializeShareGroupState, "initialize"),
  stateHandler(Apis.ReadShareGroupState, "read"),
  stateHandler(Apis.WriteShareGroupState, "write"),
  stateHandler(Apis.DeleteShareGroupState, "delete"),
  stateHandler(Apis.ReadShareGroupStateSummary, "summary"),
];

/** Operations and results have the fields of each request's and response's partitions, under the same names. */
function stateHandler(api: Api, kind: StateOperation["kind"]): Handler {
  return handler({
    api,
    coordinator: SHARE_COORDINATOR,
    // A broker sends the writes of all its share partitions over one connection.
    pipelined: true,
    onBroker(request, { shares }) {
      const { groupId, topics } = request.body as unknown as StateRequest;
      gather(
        topics,
        ({ topicId, partitions }, onTopic: (topic: object) => void) =>
          gather(
            partitions,
            ({ partition, ...fields }, onPartition: (result: StateResult & { partition: number }) => void) =>
              shares.coordinator.run({ groupId, topicId, partition }, { ...fields, kind } as StateOperation, (result) =>
                onPartition({ ...result, partition }),
              ),
            (results) => onTopic({ topicId, partitions: results }),
          ),
        request.wrapCallback((results) => request.respond({ results } as never)),
      );
    },
  });
}
