/** UnregisterControllerRecord (type 29): removes a controller's registration. */
import { int32, message, type Value } from "../schema.ts";

export const UnregisterControllerRecord = message("UnregisterControllerRecord", "0", "0+", {
  controllerId: int32("0+"),
});
export type UnregisterControllerRecord = Value<typeof UnregisterControllerRecord>;
