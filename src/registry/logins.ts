import { type Task, wait } from "../core/base/tasks.ts";
import { ListenerValues } from "../core/config/listener-values.ts";
import type { ListenerConfig } from "../core/config/node-config.ts";
import { listenerMechanisms, usesSasl } from "../core/config/security/login-settings.ts";
import { tokenRules } from "../core/config/security/mechanisms/oauth-settings.ts";
import { plainUsers } from "../core/config/security/mechanisms/passwords.ts";
import { PrincipalMapping } from "../core/config/security/principal-mapping.ts";
import { REGISTRY_PROTOCOL } from "../core/config/security/registry-listener.ts";
import { AclOperation, AclResource, CLUSTER_NAME } from "../core/metadata/acls.ts";
import type { TokenRules, TokenValidator, TokenVerdict } from "../core/ports/index.ts";
import { constantTimeEquals } from "../core/protocol/sasl/constant-time.ts";
import {
  deriveScramKeys,
  findScramMechanism,
  MIN_ITERATIONS,
  type ScramMechanism,
} from "../core/protocol/sasl/scram-mechanisms.ts";
import type { AuthorizedClient } from "../core/security/authorizer.ts";
import { certificateSubject } from "../core/security/certificate-subject.ts";
import { ANONYMOUS, type KafkaPrincipal, principalText, userPrincipal } from "../core/security/principal.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { ALL_RIGHTS, type Operation, type Rights } from "./api/call.ts";
import { Code, RegistryError } from "./errors.ts";
import { Mutex } from "./scheduling.ts";

/** Name of the registry in the audit log. */
export const AUDITED_API = { name: "SchemaRegistry" };

const OPERATIONS: Readonly<Record<Operation, number>> = {
  Describe: AclOperation.describe,
  Write: AclOperation.write,
  Delete: AclOperation.delete,
  AlterConfigs: AclOperation.alterConfigs,
};
const UNKNOWN_USER = { salt: new Uint8Array(16), iterations: MIN_ITERATIONS, storedKey: new Uint8Array(0) };

export interface Credentials {
  readonly host: string;
  /** Whether the request is one that serializers send, and does not come from Holdfast's own tools. */
  readonly isApplication: boolean;
  /** Value of the header Authorization. */
  readonly authorization: string | undefined;
  /** The client's verified certificate, if it has one. */
  readonly certificate: Uint8Array | undefined;
}

/** Identifies the registry's clients by the users and certificates of one of the broker's listeners. */
export class Logins {
  private readonly scope: BrokerScope;
  private readonly listener: ListenerConfig;
  private readonly plainUsers: ReadonlyMap<string, string>;
  private readonly scram: readonly ScramMechanism[];
  /** Validator of bearer tokens; null if the listener does not offer OAUTHBEARER. */
  private readonly tokens: TokenValidator | null;
  private readonly mapping: ReturnType<typeof PrincipalMapping.parse>;
  /** Hash of the password that matched each SCRAM credential, because every request repeats it. */
  private readonly verified = new WeakMap<object, Uint8Array>();
  /** Derivations take turns, because they share their threads with the broker's disks. */
  private readonly deriving = new Mutex();

  constructor(scope: BrokerScope, listener: ListenerConfig) {
    const enabled = listenerMechanisms(scope.config, listener.name);
    const plain = enabled.find(({ mechanism }) => mechanism.passwordStore === "jaas");
    this.scope = scope;
    this.listener = listener;
    this.plainUsers = plain === undefined ? new Map() : plainUsers(plain);
    this.scram = enabled.flatMap(({ mechanism }) => findScramMechanism(mechanism.name) ?? []);
    const oauth =
      usesSasl(listener.securityProtocol) && enabled.find(({ mechanism }) => mechanism.module === "oauthbearer");
    this.tokens = (oauth && scope.ports.oauth?.validator(tokenRules(oauth) as TokenRules)) || null;
    this.mapping = PrincipalMapping.parse(
      new ListenerValues(scope.config, listener.name).text("ssl.principal.mapping.rules"),
    );
  }

  /** Returns the client's identity. Throws a `RegistryError` if its credentials are wrong. */
  *identify(credentials: Credentials): Task<AuthorizedClient> {
    const { host, authorization = "" } = credentials;
    if (!usesSasl(this.listener.securityProtocol)) return { host, principal: this.ownerOf(credentials) };
    const token = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token !== undefined && this.tokens !== null)
      return { host, principal: yield* this.ownerOfToken(token, credentials) };
    const login = Buffer.from(/^Basic (.*)/i.exec(authorization)?.[1] ?? "", "base64").toString();
    const [, user, password] = /^([^:]+):(.+)$/s.exec(login) ?? [];
    if (user === undefined) {
      this.countRefusal(credentials, "login-failed", "the client sent no password or token");
      throw new RegistryError(
        Code.unauthenticated,
        `Log in as a user of the cluster, with HTTP Basic authentication${this.tokens === null ? "" : " or a bearer token"}.`,
      );
    }
    const principal = userPrincipal(user);
    if (yield* this.verify(user, password)) return { host, principal };
    const failure = "The user name or password is wrong.";
    this.countRefusal(credentials, "login-failed", failure, principalText(principal));
    this.scope.services.audit?.login({
      principal,
      address: host,
      listener: AUDITED_API.name,
      mechanism: "Basic",
      failure,
    });
    throw new RegistryError(Code.unauthenticated, failure);
  }

  /** Counts a refusal among the failures of applications. */
  countRefusal(
    { host, isApplication }: Pick<Credentials, "host" | "isApplication">,
    cause: "login-failed" | "tls-failed",
    reason: string,
    user = "",
  ): void {
    if (isApplication)
      this.scope.services.clientFailures.onLoginFailed(cause, { user, host, clientId: "" }, AUDITED_API.name, reason);
  }

  rightsOf(caller: AuthorizedClient): Rights {
    const { authorizer, services } = this.scope;
    if (authorizer === null || this.scope.config.optionalText(REGISTRY_PROTOCOL) !== null) return ALL_RIGHTS;
    const allows: Rights["allows"] = (operation, topic) =>
      authorizer.allows(
        caller,
        OPERATIONS[operation],
        topic ? AclResource.topic : AclResource.cluster,
        topic || CLUSTER_NAME,
      );
    return {
      allows,
      require(operation, topic, isSecret = false) {
        if (allows(operation, topic)) return;
        services.audit?.denial({ api: AUDITED_API, caller }, operation, topic || CLUSTER_NAME);
        const resource = isSecret ? "the schema's topic" : topic ? `the topic ${topic}` : "the cluster";
        throw new RegistryError(
          Code.denied,
          `${principalText(caller.principal)} needs the right ${operation} on ${resource}.`,
        );
      },
    };
  }

  private *ownerOfToken(token: string, credentials: Credentials): Task<KafkaPrincipal> {
    const verdict = yield* wait<TokenVerdict>((resume) => this.tokens?.validate(token, resume));
    if ("user" in verdict) return userPrincipal(verdict.user, verdict.groups);
    const failure = `the token is rejected, because ${verdict.problem}`;
    this.countRefusal(credentials, "login-failed", failure);
    this.scope.services.audit?.login({
      principal: null,
      address: credentials.host,
      listener: AUDITED_API.name,
      mechanism: "Bearer",
      failure,
    });
    throw new RegistryError(Code.unauthenticated, "The bearer token is invalid.");
  }

  private ownerOf(credentials: Credentials): KafkaPrincipal {
    const { certificate } = credentials;
    if (certificate === undefined) return ANONYMOUS;
    const user = this.mapping instanceof PrincipalMapping ? this.mapping.nameOf(certificateSubject(certificate)) : null;
    if (user !== null) return userPrincipal(user);
    const failure = "No rule of ssl.principal.mapping.rules matches the certificate.";
    this.countRefusal(credentials, "tls-failed", failure);
    throw new RegistryError(Code.unauthenticated, failure);
  }

  private *verify(user: string, password: string): Task<boolean> {
    const { secrets } = this.scope.ports;
    const digestOf = (text: string): Uint8Array => secrets.hash("sha256", Buffer.from(text));
    const digest = digestOf(password);
    // An unknown user takes as long as a known one.
    const credentials = this.scram.map(({ id }) => this.scope.image.scram.get(`${id}:${user}`) ?? UNKNOWN_USER);
    const known = [digestOf(this.plainUsers.get(user) ?? ""), ...credentials.map((each) => this.verified.get(each))];
    if (known.some((each) => each !== undefined && constantTimeEquals(each, digest))) return true;
    for (const [at, { hash }] of this.scram.entries()) {
      const { salt, iterations, storedKey } = credentials[at];
      const derive = wait<Uint8Array>((resume) => secrets.derive({ hash, password, salt, iterations }, resume));
      if (!constantTimeEquals(deriveScramKeys(secrets, hash, yield* this.deriving.run(derive)).storedKey, storedKey))
        continue;
      this.verified.set(credentials[at], digest);
      return true;
    }
    return false;
  }
}
