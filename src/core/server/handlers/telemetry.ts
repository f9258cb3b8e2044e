import { Apis } from "../../protocol/apis.ts";
import { handler } from "../front/handler.ts";

export const getTelemetrySubscriptions = handler({
  api: Apis.GetTelemetrySubscriptions,
  onBroker: (request, { services, image }) => request.respond(services.telemetry.subscribe(request, image)),
});

export const pushTelemetry = handler({
  api: Apis.PushTelemetry,
  onBroker: (request, { services, image }) => request.respond({ errorCode: services.telemetry.push(request, image) }),
});
