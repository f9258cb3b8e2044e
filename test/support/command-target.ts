import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Acl, createAcl, deleteAcls, describeAcls } from "../../src/admin/access/acls.ts";
import type { Right } from "../../src/admin/access/rights.ts";
import { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { until } from "./cluster.ts";
import type { Outcome } from "./main-process.ts";
import { runMain } from "./run-main.ts";

const PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const READY_TIMEOUT_MS = 180_000;
const ACLS_OF_TESTER: Acl = {
  ...{ resourceType: "any", resourceName: null, patternType: "any" },
  ...{ principal: "User:tester", host: null, operation: "any", permission: "any" },
};

/**
 * Returns the broker properties that a `CommandTarget` expects, with a listener named CLIENTS. With
 * an `authorizer` class, the listener has the super user `admin` and the user `tester`.
 */
export function targetProperties(authorizer: string | null): Record<string, string> {
  const common = {
    "listener.security.protocol.map": `CLIENTS:${authorizer === null ? "" : "SASL_"}PLAINTEXT,CONTROLLER:PLAINTEXT`,
    "inter.broker.listener.name": "CLIENTS",
    "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "group.initial.rebalance.delay.ms": "0",
    // Without verification, a test can write a hanging transaction.
    "transaction.partition.verification.enable": "false",
  };
  if (authorizer === null) return common;
  return {
    ...common,
    "authorizer.class.name": authorizer,
    // Only the controller's listener has anonymous clients.
    "super.users": "User:admin;User:ANONYMOUS",
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.clients.plain.sasl.jaas.config": `${PLAIN_MODULE} username="admin" password="secret" user_admin="secret" user_tester="secret";`,
  };
}

export interface TargetOptions {
  readonly bootstrapServers: string;
  /** Folder for the clients' files. */
  readonly directory: string;
  readonly hasAuthorizer: boolean;
}

/** A running cluster with `targetProperties`, on which a user with chosen rights runs commands. */
export class CommandTarget {
  readonly options: TargetOptions;
  /** Client of the super user. */
  readonly admin: Admin;
  /** Runtime with which `tester` logs in. */
  readonly runtime: ClientRuntime;
  private readonly configFile: string;

  private constructor(options: TargetOptions, admin: Admin) {
    this.options = options;
    this.admin = admin;
    const properties = clientProperties(options, "tester");
    this.runtime = securedRuntime(new Map(Object.entries(properties)), "tester");
    this.configFile = join(options.directory, "tester.properties");
    writeFileSync(this.configFile, formatProperties(properties));
  }

  /** Waits until the cluster's brokers are ready. */
  static async connect(options: TargetOptions): Promise<CommandTarget> {
    const { bootstrapServers } = options;
    const runtime = securedRuntime(new Map(Object.entries(clientProperties(options, "admin"))), "admin");
    const connect = (): Promise<Admin> => Admin.connect(bootstrapServers, "test", undefined, runtime);
    await until("the brokers are ready", READY_TIMEOUT_MS, async () => {
      const admin = await connect();
      try {
        await admin.anyWithController();
        return (await admin.metadata([])).brokers.length === bootstrapServers.split(",").length;
      } finally {
        admin.close();
      }
    });
    return new CommandTarget(options, await connect());
  }

  /** Replaces the ACLs of `tester`. */
  async grantOnly(rights: readonly Right[]): Promise<void> {
    const { admin } = this;
    const untilCount = (count: number): Promise<void> =>
      until("the ACLs apply", 30_000, async () => (await describeAcls(admin, ACLS_OF_TESTER)).length === count);
    await deleteAcls(admin, ACLS_OF_TESTER);
    await untilCount(0);
    for (const { operation, type, name } of rights) {
      const resource = { resourceType: type, resourceName: name ?? "kafka-cluster", patternType: "literal" };
      await createAcl(admin, { ...ACLS_OF_TESTER, ...resource, host: "*", operation, permission: "allow" });
    }
    await untilCount(rights.length);
  }

  /** Runs a command as `tester`. Asserts that it does not crash. */
  async run(line: string, input = ""): Promise<Outcome & { readonly text: string }> {
    const { bootstrapServers, directory } = this.options;
    const args = [...line.split(" "), "--bootstrap-server", bootstrapServers, "--command-config", this.configFile];
    const outcome = await runMain(args, { XDG_RUNTIME_DIR: directory, KAFKA_BROKERS: "" }, input);
    const text = outcome.stdout + outcome.stderr;
    assert.doesNotMatch(text, /this is a bug|no controller/i);
    return { ...outcome, text };
  }

  close(): void {
    this.admin.close();
  }
}

function clientProperties({ hasAuthorizer }: TargetOptions, user: string): Record<string, string> {
  if (!hasAuthorizer) return {};
  return {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": `${PLAIN_MODULE} username="${user}" password="secret";`,
  };
}
