import { BrokerLink } from "../../admin/client/broker-link.ts";
import { securedRuntime } from "../../admin/client/client-security.ts";
import { ISSUER_CLIENT_ID } from "../../core/security/issuer-check.ts";
import { Failure } from "../../runtime/failure.ts";
import { awakeRuntime } from "../awake-runtime.ts";
import type { ClusterPlan } from "../plan.ts";
import { type ClusterSecurity, javaSettings } from "./cluster-security.ts";

const LOGIN_TIMEOUT_MS = 5_000;
/** Time after which the next broker is tried too, so that a paused broker does not hold up tokens, in ms. */
const NEXT_BROKER_MS = 250;

/**
 * Returns whether the brokers accept a login; null if none of them responds. Unless the password was
 * valid before, one rejection is not enough, because that broker may not know a new user yet.
 */
export async function checkPassword(
  { host, brokers }: ClusterPlan,
  login: ClusterSecurity,
  wasValid: boolean,
): Promise<boolean | null> {
  const settings = new Map(Object.entries(javaSettings(login)));
  const runtime = awakeRuntime(securedRuntime(settings, "The token issuer", ISSUER_CLIENT_ID));
  const links: BrokerLink[] = [];
  const pending = new Set<Promise<boolean | null>>();
  let result: boolean | null = null;
  try {
    while (links.length < brokers.length || pending.size > 0) {
      if (links.length < brokers.length) {
        const { port } = brokers[links.length];
        const link = new BrokerLink({ host, port }, LOGIN_TIMEOUT_MS, ISSUER_CLIENT_ID, runtime);
        const attempt: Promise<boolean | null> = outcomeOf(link).finally(() => pending.delete(attempt));
        links.push(link);
        pending.add(attempt);
      }
      const next = links.length < brokers.length ? [runtime.pause(NEXT_BROKER_MS).then(() => null)] : [];
      result = (await Promise.race([...pending, ...next])) ?? result;
      if (result === true || (result === false && wasValid)) break;
    }
    return result;
  } finally {
    for (const link of links) link.close();
  }
}

/** Returns whether the broker accepts the login; null if it does not respond. */
async function outcomeOf(link: BrokerLink): Promise<boolean | null> {
  try {
    await link.opened;
    return true;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return link.endCode === "EACCES" ? false : null;
  }
}
