import { ConfigResource, parseConfigKey } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";
import type { BrokerScope } from "../front/scope.ts";
import { brokerNodes } from "./cluster-view.ts";

const { topic, broker, brokerLogger, clientMetrics, group } = ConfigResource;
/** Resource types, in the order of Kafka's response. */
const TYPES: readonly number[] = [group, clientMetrics, brokerLogger, broker, topic];

export const listConfigResources = handler({
  api: Apis.ListConfigResources,
  onBroker(request, scope) {
    const { version, body, caller } = request;
    // Version 0 only lists client metrics.
    const supported = version === 0 ? [clientMetrics] : TYPES;
    const wanted = body.resourceTypes.length === 0 ? supported : body.resourceTypes;
    if (wanted.some((type) => !supported.includes(type))) {
      request.respond({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
      return;
    }
    const configResources: { resourceName: string; resourceType: number }[] = [];
    for (const resourceType of TYPES) {
      if (!wanted.includes(resourceType)) continue;
      for (const resourceName of listResourceNames(resourceType, caller.listener, scope)) {
        configResources.push({ resourceName, resourceType });
      }
    }
    request.respond({ configResources });
  },
});

function listResourceNames(type: number, listener: string, scope: BrokerScope): string[] {
  const { image } = scope;
  switch (type) {
    case topic:
      return [...image.topics.byName.keys()];
    case broker:
    case brokerLogger:
      return brokerNodes(image, listener).map(({ nodeId }) => String(nodeId));
    default: {
      // Groups and client metrics subscriptions exist only through their configs.
      const names: string[] = [];
      for (const key of image.configs.byResource.keys()) {
        const resource = parseConfigKey(key);
        if (resource.type === type) names.push(resource.name);
      }
      return names;
    }
  }
}
