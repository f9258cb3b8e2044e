import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { presetGrants } from "../../src/admin/access/acl-presets.ts";
import { createAcls } from "../../src/admin/access/acls.ts";
import { setPassword } from "../../src/admin/access/users.ts";
import type { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import type { BrokerPlan, ClusterPlan } from "../../src/cluster/plan.ts";
import { CertificateAuthority, type CertifiedKey } from "../../src/cluster/security/certificates.ts";
import { CLIENT_MECHANISM, javaSettings } from "../../src/cluster/security/cluster-security.ts";
import type { Login } from "../clients/settings.ts";
import type { Settings } from "../configs/node-config.ts";
import type { MetricsLogin } from "./site.ts";

export const PORTS = { client: 9092, replication: 9093, controller: 9094 } as const;

export function hostName(id: number): string {
  return `kafka-${id}`;
}

/** The certificates, users and ACLs of a cluster that follows the guide. */
export class Deployment {
  private readonly authority = new CertificateAuthority("Holdfast CA");
  /** A certificate like the nodes' own, which makes its owner a super user on the replication port. */
  readonly nodeKey: CertifiedKey = this.authority.issue("node", ["localhost"]);
  readonly application: Login = this.newLogin("application");
  readonly metricsLogin: MetricsLogin = { authority: this.authority.certificate, token: randomUUID() };
  private readonly admin: Login = this.newLogin("admin");
  readonly adminSettings: Readonly<Record<string, string>> = javaSettings({ ...this.admin, directory: null });
  readonly asAdmin: ClientRuntime = runtimeOf(this.adminSettings);
  readonly asNode: ClientRuntime = runtimeOf({
    "security.protocol": "SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": this.authority.certificate,
    "ssl.keystore.type": "PEM",
    "ssl.keystore.key": this.nodeKey.key,
    "ssl.keystore.certificate.chain": this.nodeKey.certificate,
  });

  /** Stores a node's certificates. Returns the settings whose paths and addresses differ from the guide's. */
  install(plan: Pick<ClusterPlan, "directory" | "host">, { id, dataDir, httpPort }: BrokerPlan): Settings {
    const { key, certificate } = this.authority.issue("node", [hostName(id), plan.host]);
    const store = (name: string, text: string): string => {
      const path = join(plan.directory, "config", name);
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    };
    return {
      "log.dirs": dataDir,
      "ssl.keystore.location": store(`node-${id}.pem`, key + certificate),
      "ssl.truststore.location": store("ca.pem", this.authority.certificate),
      // A broker accepts disk faults and power cuts only on a loopback address.
      "http.listeners": `${plan.host}:${httpPort}`,
      "holdfast.audit.log": join(plan.directory, `audit-${id}.log`),
      "holdfast.metrics.token": this.metricsLogin.token,
    };
  }

  /** Creates the users. The application may use only the topics, groups and transactional ids with these prefixes. */
  async createUsers(admin: Admin, prefixes: readonly string[]): Promise<void> {
    const grants = prefixes
      .map((name) => ({ topic: name, group: name, "transactional-id": name }))
      .flatMap((names) => [...presetGrants("producer", names), ...presetGrants("consumer", names)]);
    const entry = { principal: `User:${this.application.username}`, host: "*", permission: "allow" };
    await createAcls(
      admin,
      grants.map((grant) => ({ ...grant, ...entry, patternType: "prefixed" })),
    );
    // The admin comes last, so that a broker that accepts its login has all of this.
    for (const { username, password } of [this.application, this.admin])
      await setPassword(await admin.any(), username, password, CLIENT_MECHANISM);
  }

  private newLogin(username: string): Login {
    return { username, password: randomUUID(), authority: this.authority.certificate };
  }
}

function runtimeOf(properties: Readonly<Record<string, string>>): ClientRuntime {
  return securedRuntime(new Map(Object.entries(properties)), "The proof's client settings");
}
