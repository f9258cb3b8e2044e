/**
 * The header of a response. ApiVersions responses always use version 0 (KIP-511).
 *
 * - 0: first version
 * - 1: flexible
 */
import { int32, message, type Value } from "../schema.ts";

export const ResponseHeader = message("ResponseHeader", "0-1", "1+", {
  correlationId: int32("0+"),
});
export type ResponseHeader = Value<typeof ResponseHeader>;
