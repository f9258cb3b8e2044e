import type { AccessControl } from "../access-control.ts";
import { WAIT_TIMEOUT_MS } from "../default-timeout.ts";
import { HoldfastError } from "../error.ts";
import { Logins } from "../logins.ts";
import { type AclSpec, type ResolvedSecureOptions, resolveAcl, resolveSecureOptions } from "../secure-options.ts";
import type { StartedCluster } from "./started-cluster.ts";

/** The users of a started cluster, with their logins and rights. */
export class Accounts {
  /** Passwords by username, at first those in the `secure`, `seedFile` and `from` options. */
  readonly users = new Map<string, string>();
  /** Factory for client settings; null if the cluster is not secured. */
  readonly logins: Logins | null;
  private readonly started: StartedCluster;

  constructor(started: StartedCluster, users: Iterable<[string, string]>, brokerList: string[]) {
    const { plan } = started.cluster;
    this.started = started;
    this.logins = plan.security ? new Logins(plan.security, plan, this.users, brokerList) : null;
    for (const user of users) this.rememberUser(...user);
  }

  async createUser(name: string, password: string): Promise<void> {
    if (!this.started.cluster.plan.ownLogin) this.requireLogins("createUser");
    if (![name, password].every((each) => typeof each === "string" && each !== ""))
      throw new HoldfastError("INVALID_ARGUMENT", "The user's name and password must be strings that are not empty.");
    if (this.logins !== null) resolveSecureOptions({ users: { [name]: password } });
    await this.started.run(() => this.createUsersAndAcls({ users: new Map([[name, password]]), acls: [] }));
    this.rememberUser(name, password);
  }

  rememberUser(name: string, password: string): void {
    this.users.set(name, password);
    this.started.cluster.plan.issuer?.addUser(name, password);
  }

  /** Creates or deletes an ACL entry, and waits until all running brokers have the change. */
  async changeAcl(change: "createAcl" | "deleteAcl", acl: AclSpec): Promise<void> {
    this.requireLogins(change);
    const resolved = resolveAcl("The ACL", acl, this.users, "INVALID_ARGUMENT");
    await this.started.run(async () => (await this.accessControl(WAIT_TIMEOUT_MS))[change](resolved));
  }

  async createUsersAndAcls({ users, acls }: Pick<ResolvedSecureOptions, "users" | "acls">): Promise<void> {
    const { readyTimeoutMs } = this.started.options;
    const access = await this.accessControl(readyTimeoutMs);
    const retry = (work: () => Promise<void>) => this.started.client.retry(work, readyTimeoutMs);
    await Promise.all([...users].map(([name, password]) => retry(() => access.createUser(name, password))));
    await Promise.all(acls.map((acl) => retry(() => access.createAcl(acl))));
  }

  requireLogins(method: string): Logins {
    if (this.logins !== null) return this.logins;
    throw new HoldfastError("UNSUPPORTED", `\`${method}()\` requires a secured cluster. Pass \`secure\` to \`start\`.`);
  }

  private async accessControl(timeoutMs: number): Promise<AccessControl> {
    const { AccessControl } = await import("../access-control.ts");
    const { cluster, admin, views } = this.started;
    return new AccessControl(cluster.plan, await admin.connect(), views, timeoutMs);
  }
}
