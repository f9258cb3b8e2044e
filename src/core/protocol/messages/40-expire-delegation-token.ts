/**
 * ExpireDelegationToken (key 40): changes the expiry time of a delegation token.
 *
 * - 1: oldest version in Kafka 4
 * - 2: flexible
 */
import { bytes, int16, int32, int64, message, type Value } from "../schema.ts";

export const ExpireDelegationTokenRequest = message("ExpireDelegationTokenRequest", "1-2", "2+", () => ({
  hmac: bytes("0+"),
  expiryTimePeriodMs: int64("0+"),
}));
export type ExpireDelegationTokenRequest = Value<typeof ExpireDelegationTokenRequest>;

export const ExpireDelegationTokenResponse = message("ExpireDelegationTokenResponse", "1-2", "2+", () => ({
  errorCode: int16("0+"),
  expiryTimestampMs: int64("0+"),
  throttleTimeMs: int32("0+"),
}));
export type ExpireDelegationTokenResponse = Value<typeof ExpireDelegationTokenResponse>;
