import { Apis } from "../../protocol/apis.ts";
import { handler } from "../front/handler.ts";

export const heartbeat = handler({
  api: Apis.Heartbeat,
  onBroker(request, scope) {
    scope.groups.heartbeat(
      request.body,
      request.wrapCallback((errorCode) => request.respond({ errorCode })),
    );
  },
});
