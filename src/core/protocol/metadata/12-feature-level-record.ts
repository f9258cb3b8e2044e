/** Metadata record 12: a finalized feature level was set. Level 0 removes the feature. */
import { int16, message, string, type Value } from "../schema.ts";

export const FeatureLevelRecord = message("FeatureLevelRecord", "0", "0+", {
  name: string("0+"),
  featureLevel: int16("0+"),
});
export type FeatureLevelRecord = Value<typeof FeatureLevelRecord>;
