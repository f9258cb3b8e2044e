import type { ClusterPlan } from "../plan.ts";
import { type ClusterSecurity, type SecurityOptions, saveSecurity } from "./cluster-security.ts";
import { checkPassword } from "./password-checks.ts";
import { newPrivateKey, TokenIssuer } from "./token-issuer.ts";

/**
 * Starts the token issuer of a secured cluster, with the key and the port that it had before, if
 * any. Returns the plan with the issuer, which the caller must close.
 */
export async function withIssuer(plan: ClusterPlan, options: SecurityOptions): Promise<ClusterPlan> {
  const before = plan.security as ClusterSecurity;
  const privateKey = before.oauth?.privateKey ?? newPrivateKey();
  // A copy of a running cluster must not take the port, even if the original has stopped.
  const savedUrl = before.directory === null || plan.ephemeral ? undefined : before.oauth?.issuer;
  const issuer = await TokenIssuer.start(privateKey, savedUrl === undefined ? 0 : Number(new URL(savedUrl).port));
  try {
    if (savedUrl !== undefined && savedUrl !== issuer.url)
      options.onWarning?.(
        `The port of ${savedUrl} is taken, so the token issuer is at ${issuer.url}. Tell its clients.`,
      );
    const isCopy = plan.ephemeral && before.directory !== null && !before.directory.startsWith(plan.directory);
    // The files of a copy's original name the original's issuer, so the copy must not use or change them.
    const security = { ...before, ...(isCopy ? { directory: null } : {}), oauth: { issuer: issuer.url, privateKey } };
    if (security.directory !== null) await saveSecurity(security, options.isDurable);
    issuer.addUser(security.username, security.password);
    issuer.checkPassword = (username, password, wasValid) =>
      checkPassword(plan, { ...security, username, password }, wasValid);
    return { ...plan, security, issuer };
  } catch (error) {
    await issuer.close();
    throw error;
  }
}
