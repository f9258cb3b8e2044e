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
import { deriveScramKeys, findScramMechanism, type ScramMechanism } from "../core/protocol/sasl/scram-mechanisms.ts";
import type { AuthorizedClient } from "../core/security/authorizer.ts";
import { certificateSubject } from "../core/security/certificate-subject.ts";
import { ANONYMOUS, type KafkaPrincipal, principalText, userPrincipal } from "../core/security/principal.ts";
import { decoyChallenge } from "../core/security/scram-decoys.ts";
import type { ServerScope } from "../core/server/front/scope.ts";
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

export interface Credentials {
  readonly host: string;
  /** Whether the request is one that serializers send, and does not come from Holdfast's own tools. */
  readonly isApplication: boolean;
  /** Value of the header Authorization. */
  readonly authorization: string | undefined;
  /** The client's verified certificate, if it has one. */
  readonly certificate: Uint8Array | undefined;
}

export interface Identity extends AuthorizedClient {
  /** Returns false once the client's password has been replaced or deleted, or its token has expired. */
  isCurrent(): boolean;
}

/** Identifies HTTP clients by the users and certificates of one of the node's listeners. */
export class Logins {
  private readonly scope: ServerScope;
  private readonly listener: ListenerConfig;
  /** Name of the service in the audit log. */
  private readonly name: string;
  private readonly plainUsers: ReadonlyMap<string, string>;
  private readonly scram: readonly ScramMechanism[];
  /** Validator of bearer tokens; null if the listener does not offer OAUTHBEARER. */
  private readonly tokens: TokenValidator | null;
  private readonly mapping: ReturnType<typeof PrincipalMapping.parse>;
  /** Hash of the password that matched each SCRAM credential, because every request repeats it. */
  private readonly verified = new WeakMap<object, Uint8Array>();
  /** Derivations take turns, because they share their threads with the broker's disks. */
  private readonly deriving = new Mutex();

  constructor(scope: ServerScope, listener: ListenerConfig, name = AUDITED_API.name) {
    const enabled = listenerMechanisms(scope.config, listener.name);
    const plain = enabled.find(({ mechanism }) => mechanism.passwordStore === "jaas");
    this.scope = scope;
    this.listener = listener;
    this.name = name;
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
  *identify(credentials: Credentials): Task<Identity> {
    const { host, authorization = "" } = credentials;
    if (!usesSasl(this.listener.securityProtocol))
      return { host, principal: this.ownerOf(credentials), isCurrent: () => true };
    const token = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token !== undefined && this.tokens !== null) return yield* this.ownerOfToken(token, credentials);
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
    const isCurrent = yield* this.verify(user, password);
    if (isCurrent !== null) return { host, principal, isCurrent };
    const failure = "The user name or password is wrong.";
    this.countRefusal(credentials, "login-failed", failure, principalText(principal));
    this.scope.services.audit?.login({
      principal,
      address: host,
      listener: this.name,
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
      this.scope.services.clientFailures.onLoginFailed(cause, { user, host, clientId: "" }, this.name, reason);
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

  private *ownerOfToken(token: string, credentials: Credentials): Task<Identity> {
    const verdict = yield* wait<TokenVerdict>((resume) => this.tokens?.validate(token, resume));
    if ("user" in verdict) {
      const { clock } = this.scope.ports;
      const endMs = clock.monotonicMs() + verdict.expiresInMs;
      const principal = userPrincipal(verdict.user, verdict.groups);
      return { host: credentials.host, principal, isCurrent: () => clock.monotonicMs() < endMs };
    }
    const failure = `the token is rejected, because ${verdict.problem}`;
    this.countRefusal(credentials, "login-failed", failure);
    this.scope.services.audit?.login({
      principal: null,
      address: credentials.host,
      listener: this.name,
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

  /** Returns the login's `isCurrent`; null if the password is wrong. */
  private *verify(user: string, password: string): Task<(() => boolean) | null> {
    const { secrets } = this.scope.ports;
    const digestOf = (text: string): Uint8Array => secrets.hash("sha256", Buffer.from(text));
    const digest = digestOf(password);
    const matches = (known: Uint8Array | undefined): boolean =>
      known !== undefined && constantTimeEquals(known, digest);
    if (matches(digestOf(this.plainUsers.get(user) ?? ""))) return () => true;
    const stored = (at: number) => this.scope.image.scram.get(`${this.scram[at].id}:${user}`);
    // An unknown user takes as long as a known one.
    const credentials = this.scram.map((mechanism, at) => {
      const decoy = decoyChallenge(this.scope.image, this.scope.ports, mechanism, user);
      return stored(at) ?? { ...decoy, storedKey: new Uint8Array(0) };
    });
    const remains = (at: number) => (): boolean => stored(at) === credentials[at];
    const verifiedAt = credentials.findIndex((each) => matches(this.verified.get(each)));
    if (verifiedAt >= 0) return remains(verifiedAt);
    for (const [at, { hash }] of this.scram.entries()) {
      const { salt, iterations, storedKey } = credentials[at];
      const derive = wait<Uint8Array>((resume) => secrets.derive({ hash, password, salt, iterations }, resume));
      if (!constantTimeEquals(deriveScramKeys(secrets, hash, yield* this.deriving.run(derive)).storedKey, storedKey))
        continue;
      this.verified.set(credentials[at], digest);
      return remains(at);
    }
    return null;
  }
}
