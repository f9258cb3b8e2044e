/**
 * The header of a request. The length of the client id is an int16 even in the flexible version 2.
 *
 * - 1: oldest version in Kafka 4
 * - 2: flexible
 */
import { array, bool, int16, int32, int64, message, string, struct, uuid, type Value } from "../schema.ts";

export const RequestHeader = message("RequestHeader", "1-2", "2+", {
  requestApiKey: int16("0+"),
  requestApiVersion: int16("0+"),
  correlationId: int32("0+"),
  clientId: string("1+", { nullable: "1+", flexible: "none" }),
  /** Holdfast's own: lets a node recognize a late or repeated request of another node (decision 91). */
  stamp: struct("2+", { nullable: "2+", default: null, tag: 10_000, ignorable: true }).of({
    senderId: int64("2+"),
    sequence: int64("2+"),
    /** Time of the call, in ms after the sender received this connection's ApiVersions response. */
    sentMs: int64("2+"),
    maxAgeMs: int64("2+"),
    /** Epoch of the controller that the request is meant for; −1 if it is meant for none. */
    controllerEpoch: int32("2+"),
    leaderships: array("2+").of({ topicId: uuid("2+"), partition: int32("2+"), leaderEpoch: int32("2+") }),
    /** Whether the request gets no response, and may start while an earlier one waits (decision 109). */
    isNotice: bool("2+", { tag: 0 }),
  }),
});
export type RequestHeader = Value<typeof RequestHeader>;
export type Stamp = NonNullable<RequestHeader["stamp"]>;
export type Leadership = Stamp["leaderships"][number];
