/**
 * Envelope (key 58): forwards a client's request from a broker to the controller.
 *
 * The fields with tags from 10,000 are Holdfast extensions. Apache Kafka ignores unknown tags.
 */
import { bytes, int16, int32, int64, message, struct, uuid, type Value } from "../schema.ts";

export const EnvelopeRequest = message("EnvelopeRequest", "0", "0+", () => ({
  requestData: bytes("0+"),
  requestPrincipal: bytes("0+", { nullable: "0+" }),
  clientHostAddress: bytes("0+"),
  identity: struct("0+", { nullable: "0+", default: null, tag: 10_000 }).of({
    forwarderId: uuid("0+"),
    controllerEpoch: int32("0+"),
    sequence: int64("0+"),
    oldestSequence: int64("0+"),
  }),
  /** Replaces `requestData` if the controller may have received the request before. */
  repeatedData: bytes("0+", { nullable: "0+", default: null, tag: 10_001 }),
}));
export type EnvelopeRequest = Value<typeof EnvelopeRequest>;

export const EnvelopeResponse = message("EnvelopeResponse", "0", "0+", () => ({
  responseData: bytes("0+", { nullable: "0+", default: null }),
  errorCode: int16("0+"),
}));
export type EnvelopeResponse = Value<typeof EnvelopeResponse>;
