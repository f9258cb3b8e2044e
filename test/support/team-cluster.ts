import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { runtimeFromFile } from "../../src/admin/client/client-security.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { PAGE_KEY_FRAGMENT, PAGE_KEY_HEADER } from "../../src/console/page-key.ts";
import type { Outcome } from "./main-process.ts";
import { freePorts, holdfast, NodeGroup } from "./node-group.ts";

const PACKAGE = "org.apache.kafka.common.security";
const OAUTH = "listener.name.clients.oauthbearer";
const START_LIMIT_MS = 180_000;
export const PASSWORD = "correct-horse";

export interface TeamClusterOptions {
  /** Without an issuer, the broker accepts unsigned tokens. */
  readonly issuer?: { readonly url: string; readonly jwksUrl: string };
  readonly engine?: EngineName;
}

/** One node with logins, ACLs, a registry and an audit log. `admin` and `filed` are PLAIN users. */
export class TeamCluster {
  readonly nodes: NodeGroup;
  readonly httpPort: number;
  readonly registryUrl: string;
  readonly runtime: ClientRuntime;
  /** The options with which a command runs as `admin`. */
  readonly options: readonly string[];

  private constructor(nodes: NodeGroup, [httpPort, registryPort]: readonly number[]) {
    const file = join(nodes.directory, "admin.properties");
    writeFileSync(
      file,
      `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\nsasl.password=${PASSWORD}`,
    );
    this.nodes = nodes;
    this.httpPort = httpPort;
    this.registryUrl = `http://127.0.0.1:${registryPort}`;
    this.runtime = runtimeFromFile(file);
    this.options = ["--bootstrap-server", nodes.bootstrapServers, "--command-config", file];
  }

  static async start({ issuer, engine }: TeamClusterOptions = {}): Promise<TeamCluster> {
    const { brokers, controllers, http } = await freePorts(2);
    const users = ["broker", "admin", "filed"].map((name) => `user_${name}="${PASSWORD}"`).join(" ");
    const validator = issuer ? "OAuthBearerValidator" : "internals.unsecured.OAuthBearerUnsecuredValidator";
    const properties = {
      "process.roles": "broker,controller",
      "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
      listeners: `CLIENTS://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
      "controller.listener.names": "CONTROLLER",
      "inter.broker.listener.name": "CLIENTS",
      "listener.security.protocol.map": "CLIENTS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512,OAUTHBEARER",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "listener.name.clients.plain.sasl.jaas.config": `${PACKAGE}.plain.PlainLoginModule required username="broker" password="${PASSWORD}" ${users};`,
      "listener.name.clients.scram-sha-512.sasl.jaas.config": `${PACKAGE}.scram.ScramLoginModule required;`,
      [`${OAUTH}.sasl.jaas.config`]: `${PACKAGE}.oauthbearer.OAuthBearerLoginModule required;`,
      [`${OAUTH}.sasl.server.callback.handler.class`]: `${PACKAGE}.oauthbearer.${validator}CallbackHandler`,
      ...(issuer && {
        "sasl.oauthbearer.jwks.endpoint.url": issuer.jwksUrl,
        "sasl.oauthbearer.expected.issuer": issuer.url,
        "sasl.oauthbearer.expected.audience": "kafka",
        "sasl.oauthbearer.sub.claim.name": "preferred_username",
      }),
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS;User:broker;User:admin",
      "delegation.token.secret.key": "secret",
      "offsets.topic.replication.factor": "1",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.replication.factor": "1",
      "transaction.state.log.num.partitions": "1",
      "transaction.state.log.min.isr": "1",
      "group.initial.rebalance.delay.ms": "0",
      "http.listeners": `127.0.0.1:${http[0]}`,
      "holdfast.schema.registry": "true",
      "holdfast.schema.registry.listener": `127.0.0.1:${http[1]}`,
      "holdfast.oauth.groups.claim.name": "groups",
      "holdfast.audit.log": "$DIR/audit.log",
    };
    const nodes = await NodeGroup.make([{ id: 1, port: brokers[0], properties, ...(engine && { engine }) }]);
    await nodes.format(1);
    const cluster = new TeamCluster(nodes, http);
    await cluster.startNode();
    return cluster;
  }

  async startNode(): Promise<void> {
    const { nodes, runtime } = this;
    await nodes.start();
    (await Admin.connect(nodes.bootstrapServers, undefined, START_LIMIT_MS, runtime, () => nodes.node(1).isUp)).close();
  }

  /** Runs a command line, whose words contain no spaces, as `admin`. */
  attempt(line: string): Promise<Outcome> {
    return holdfast([...line.split(" "), ...this.options]);
  }

  async run(...lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      const { code, stderr } = await this.attempt(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
    }
  }

  async as<R>(runtime: ClientRuntime, work: (admin: Admin) => Promise<R>): Promise<R> {
    const admin = await Admin.connect(this.nodes.bootstrapServers, undefined, undefined, runtime);
    return work(admin).finally(() => admin.close());
  }

  /** Returns the entries of the audit log with this `event`. */
  audited(event: string): Record<string, string>[] {
    const lines = readFileSync(join(this.nodes.directory, "audit.log"), "utf8").split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line)).filter((entry) => entry.event === event);
  }
}

/** Sends the form for a password. The response has the session's cookie, if any. */
export function postSignIn(url: string, username: string, password = PASSWORD, query = ""): Promise<Response> {
  const body = new URLSearchParams({ username, password });
  return fetch(`${url}sign-in${query}`, { method: "POST", body, redirect: "manual" });
}

/** Returns the headers of a new session's requests. */
export async function signIn(url: string, username: string): Promise<Record<string, string>> {
  const response = await postSignIn(url, username);
  assert.equal(response.status, 303, /role="alert">([^<]*)/.exec(await response.text())?.[1]);
  return { ...browserHeaders(response), "Content-Type": "application/json" };
}

/** Returns the cookie and the key that a browser sends after this response. */
export function browserHeaders({ headers }: Response): Record<string, string> {
  const [, key = ""] = (headers.get("location") ?? "").split(PAGE_KEY_FRAGMENT);
  return { Cookie: headers.getSetCookie().at(-1)?.split(";")[0] ?? "", [PAGE_KEY_HEADER]: key };
}
