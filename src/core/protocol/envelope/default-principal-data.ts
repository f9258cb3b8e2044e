/**
 * The principal within an Envelope request, preceded by its int16 version (Kafka:
 * DefaultKafkaPrincipalBuilder).
 */
import { array, bool, message, string, type Value } from "../schema.ts";

export const DefaultPrincipalData = message("DefaultPrincipalData", "0", "0+", {
  type: string("0+"),
  name: string("0+"),
  tokenAuthenticated: bool("0+"),
  /** Holdfast's own field. */
  groups: array("0+", { tag: 10_000 }).of("string"),
});
export type DefaultPrincipalData = Value<typeof DefaultPrincipalData>;
