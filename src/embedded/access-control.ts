import { type Acl, createAcl, deleteAcls, describeAcls } from "../admin/access/acls.ts";
import { setPassword } from "../admin/access/users.ts";
import type { Admin } from "../admin/admin.ts";
import type { BrokerViews } from "../admin/broker-views.ts";
import { securedRuntime } from "../admin/client/client-security.ts";
import { pause, waitForBrokers } from "../admin/readiness.ts";
import { awakeRuntime } from "../cluster/awake-runtime.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import { CLIENT_MECHANISM, javaSettings } from "../cluster/security/cluster-security.ts";
import { Failure } from "../runtime/failure.ts";
import { servedMs } from "../runtime/time/served-time.ts";
import { formatValue, HoldfastError } from "./error.ts";

const POLL_MS = 5;

/**
 * Changes the users and ACLs of a secured cluster. Each method resolves once its change is in
 * effect on all running brokers, so that a test can rely on the change in its next request.
 */
export class AccessControl {
  private readonly plan: ClusterPlan;
  private readonly admin: Admin;
  private readonly views: BrokerViews;
  private readonly timeoutMs: number;

  constructor(plan: ClusterPlan, admin: Admin, views: BrokerViews, timeoutMs: number) {
    this.plan = plan;
    this.admin = admin;
    this.views = views;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Creates a user for both SCRAM mechanisms, or changes the user's password. All brokers must be
   * up.
   */
  async createUser(username: string, password: string): Promise<void> {
    const { host, brokers, security } = this.plan;
    const link = await this.admin.anyWithController();
    // Brokers apply changes in order, so a login with the last mechanism proves that both work.
    for (const mechanism of ["SCRAM-SHA-256", CLIENT_MECHANISM]) await setPassword(link, username, password, mechanism);
    const settings = {
      ...javaSettings({ authority: "", directory: null, ...security, username, password }),
      ...(security ? {} : { "security.protocol": "SASL_PLAINTEXT" }),
    };
    const runtime = awakeRuntime(securedRuntime(new Map(Object.entries(settings)), `The settings of ${username}`));
    const addresses = brokers.map(({ port }) => ({ host, port }));
    // Each call makes one attempt, because its own deadline would include stalls.
    for (const deadline = servedMs() + this.timeoutMs; ; await pause(POLL_MS)) {
      const reason = await waitForBrokers(addresses, { runtime, deadline: 0, check: async () => undefined });
      if (reason === null) return;
      if (servedMs() > deadline) throw this.notReadyError(`The user ${username}`, reason);
    }
  }

  async createAcl(acl: Acl): Promise<void> {
    await createAcl(this.admin, acl);
    await this.waitForAcl(acl, true);
  }

  /** Deletes an ACL entry. Throws a `HoldfastError` if the entry does not exist. */
  async deleteAcl(acl: Acl): Promise<void> {
    if ((await deleteAcls(this.admin, acl)).length === 0) {
      throw new HoldfastError("INVALID_ARGUMENT", `The ACL ${formatValue(acl)} does not exist.`);
    }
    await this.waitForAcl(acl, false);
  }

  private async waitForAcl(acl: Acl, exists: boolean): Promise<void> {
    const deadline = servedMs() + this.timeoutMs;
    for (;;) {
      const reasons = await Promise.all(
        this.views.runningBrokers().map((id) => this.aclPendingReason(id, acl, exists)),
      );
      const reason = reasons.find((each) => each !== null);
      if (reason === undefined) return;
      if (servedMs() > deadline) throw this.notReadyError("The change of the ACL", reason);
      await pause(POLL_MS);
    }
  }

  /**
   * Returns why the ACL change is still unconfirmed on `broker`, or null if that broker has applied
   * it.
   */
  private async aclPendingReason(broker: number, acl: Acl, exists: boolean): Promise<string | null> {
    try {
      const found = await describeAcls({ any: () => this.views.link(broker) }, acl);
      return found.length > 0 === exists ? null : `broker ${broker} has not received it`;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return error.message.replace(/\.$/, "");
    }
  }

  private notReadyError(subject: string, reason: string): HoldfastError {
    return new HoldfastError(
      "NOT_READY",
      `${subject} did not reach all brokers within ${this.timeoutMs} ms: ${reason}.`,
    );
  }
}
