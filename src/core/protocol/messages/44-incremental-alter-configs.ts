/**
 * IncrementalAlterConfigs (key 44): sets and deletes individual configs, and edits list
 * items.
 *
 * - 0: first version
 * - 1: flexible
 */
import { array, bool, int8, int16, int32, message, string, type Value } from "../schema.ts";

export const IncrementalAlterConfigsRequest = message("IncrementalAlterConfigsRequest", "0-1", "1+", () => ({
  resources: array("0+").of({
    resourceType: int8("0+"),
    resourceName: string("0+"),
    configs: array("0+").of({
      name: string("0+"),
      configOperation: int8("0+"),
      value: string("0+", { nullable: "0+" }),
    }),
  }),
  validateOnly: bool("0+"),
}));
export type IncrementalAlterConfigsRequest = Value<typeof IncrementalAlterConfigsRequest>;

export const IncrementalAlterConfigsResponse = message("IncrementalAlterConfigsResponse", "0-1", "1+", () => ({
  throttleTimeMs: int32("0+"),
  responses: array("0+").of({
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+" }),
    resourceType: int8("0+"),
    resourceName: string("0+"),
  }),
}));
export type IncrementalAlterConfigsResponse = Value<typeof IncrementalAlterConfigsResponse>;
