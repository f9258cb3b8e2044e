/** Metadata record 20: an empty record, written so that the high watermark keeps advancing. */
import { message, type Value } from "../schema.ts";

export const NoOpRecord = message("NoOpRecord", "0", "0+", {});
export type NoOpRecord = Value<typeof NoOpRecord>;
