import { Apis } from "../../protocol/apis.js";
import { handler } from "../front/handler.js";

export const heartbeat = handler({
  api: Apis.Heartbeat,
  onBroker(request, scope) {
    scope.groups.heartbeat(
      request.body,
      request.wrapCallback((errorCode) => request.respond({ errorCode })),
    );
  },
});
