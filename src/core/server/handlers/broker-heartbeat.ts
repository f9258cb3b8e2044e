import { brokerHeartbeat as decide } from "../../metadata/controller/brokers.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { BrokerHeartbeatResponse } from "../../protocol/messages/63-broker-heartbeat.ts";
import { controllerApi, handleLocally } from "../controller/controller-decision.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";

const HEARTBEAT_API = controllerApi({ api: Apis.BrokerHeartbeat, decide });

export const brokerHeartbeat = handler({
  api: Apis.BrokerHeartbeat,
  onController(request, scope) {
    const { connection, body } = request;
    handleLocally(HEARTBEAT_API, request as unknown as Request, body, scope, (result) => {
      const response = result as Partial<BrokerHeartbeatResponse>;
      if (response.errorCode === ErrorCode.NONE) {
        scope.failureDetector.onHeartbeat(body.brokerId, connection, response.shouldShutDown === true);
        scope.rooms.onHeartbeat(body);
        scope.witnesses.onHeartbeat(body, response.isFenced === true);
      }
      // An isolated controller does not know whether it is still active, so it must confirm its
      // leadership first.
      scope.raft.gate.runWhenOpen(
        request.wrapCallback((isLeading) => {
          if (!isLeading) request.respond({ errorCode: ErrorCode.NOT_CONTROLLER });
          else if (response.errorCode !== ErrorCode.NONE) request.respond(response);
          else {
            const witnesses = scope.witnesses.listFor(body.brokerId, scope.image);
            const { highWatermark, reports } = scope.raft;
            request.respond({
              ...response,
              witnesses,
              committedOffset: highWatermark - 1,
              quorumTimeMs: reports.timeMs,
            });
          }
        }),
      );
    });
  },
});
