/** Metadata record 4: a resource's config was set or, if the value is null, removed. */
import { int8, message, string, type Value } from "../schema.ts";

export const ConfigRecord = message("ConfigRecord", "0", "0+", {
  resourceType: int8("0+"),
  resourceName: string("0+"),
  name: string("0+"),
  value: string("0+", { nullable: "0+" }),
});
export type ConfigRecord = Value<typeof ConfigRecord>;
