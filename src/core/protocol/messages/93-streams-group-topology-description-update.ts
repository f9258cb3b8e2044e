/**
 * StreamsGroupTopologyDescriptionUpdate (key 93): passes the description of a streams group's
 * topology to a plugin of the broker (KIP-1331).
 */
import { array, int8, int16, int32, message, string, struct, type Value } from "../schema.ts";

/** Returns the fields of a topology's description in a message that has them in these versions. */
export function topologyDescription(versions: "0+" | "1+") {
  const node = {
    name: string(versions),
    nodeType: int8(versions),
    sourceTopics: array(versions).of("string"),
    sinkTopic: string(versions, { nullable: versions, default: null }),
    stores: array(versions).of("string"),
    successors: array(versions).of("string"),
  };
  return {
    subtopologies: array(versions).of({ subtopologyId: string(versions), nodes: array(versions).of(node) }),
    globalStores: array(versions).of({ source: struct(versions).of(node), processor: struct(versions).of(node) }),
  };
}

export const StreamsGroupTopologyDescriptionUpdateRequest = message(
  "StreamsGroupTopologyDescriptionUpdateRequest",
  "0",
  "0+",
  () => ({
    groupId: string("0+"),
    memberId: string("0+"),
    topologyEpoch: int32("0+"),
    topologyDescription: struct("0+").of(topologyDescription("0+")),
  }),
);
export type StreamsGroupTopologyDescriptionUpdateRequest = Value<typeof StreamsGroupTopologyDescriptionUpdateRequest>;

export const StreamsGroupTopologyDescriptionUpdateResponse = message(
  "StreamsGroupTopologyDescriptionUpdateResponse",
  "0",
  "0+",
  () => ({
    throttleTimeMs: int32("0+"),
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+", default: null }),
  }),
);
export type StreamsGroupTopologyDescriptionUpdateResponse = Value<typeof StreamsGroupTopologyDescriptionUpdateResponse>;
