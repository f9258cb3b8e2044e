import { SCRAM_MECHANISMS } from "../../../protocol/sasl/scram-mechanisms.ts";
import type { SaslMechanism } from "./mechanism.ts";
import { OAUTHBEARER } from "./oauth-bearer.ts";
import { PLAIN, scram } from "./passwords.ts";

/** The SASL mechanisms that listeners, connections between nodes and the admin client support. */
export const MECHANISMS: readonly SaslMechanism[] = [PLAIN, ...SCRAM_MECHANISMS.map(scram), OAUTHBEARER];
export const MECHANISM_NAMES: string = MECHANISMS.map(({ name }) => name).join(", ");

export function findMechanism(name: string): SaslMechanism | null {
  return MECHANISMS.find((mechanism) => mechanism.name === name) ?? null;
}
