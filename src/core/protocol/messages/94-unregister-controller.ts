/** UnregisterController (key 94): removes a controller's registration. */
import { int16, int32, message, string, type Value } from "../schema.ts";

export const UnregisterControllerRequest = message("UnregisterControllerRequest", "0", "0+", () => ({
  controllerId: int32("0+"),
}));
export type UnregisterControllerRequest = Value<typeof UnregisterControllerRequest>;

export const UnregisterControllerResponse = message("UnregisterControllerResponse", "0", "0+", () => ({
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullable: "0+" }),
}));
export type UnregisterControllerResponse = Value<typeof UnregisterControllerResponse>;
