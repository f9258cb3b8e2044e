import { ListenerValues } from "../config/listener-values.ts";
import type { ListenerConfig, NodeConfig } from "../config/node-config.ts";
import { listenerMechanisms, peerLogin, usesSasl } from "../config/security/login-settings.ts";
import type { SaslHost } from "../config/security/mechanisms/mechanism.ts";
import { PrincipalMapping } from "../config/security/principal-mapping.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Connection, Ports } from "../ports/index.ts";
import type { TokenLogins } from "../protocol/sasl/scram-server.ts";
import type { Authentication } from "./authentication.ts";
import { certificateSubject } from "./certificate-subject.ts";
import { FixedAuthentication } from "./fixed-authentication.ts";
import { ANONYMOUS, userPrincipal } from "./principal.ts";
import { type OfferedMechanism, SaslAuthentication } from "./sasl-authentication.ts";
import { decoyChallenge, deriveSaltKey } from "./scram-decoys.ts";
import type { StartupLogin } from "./startup-login.ts";

/** Authenticates the clients of one listener. */
export interface Authenticator {
  /**
   * Returns the authentication state for a new connection. Returns null if the connection must be
   * closed, because no mapping rule matches the client's certificate.
   */
  accept(connection: Connection): Authentication | null;
}

/** The part of `ServerScope` in which SCRAM looks for credentials. */
interface UserSources {
  readonly image: MetadataImage;
  readonly tokenSecrets: TokenLogins | null;
  readonly startupLogin?: StartupLogin;
}

const ANONYMOUS_AUTHENTICATION = new FixedAuthentication(ANONYMOUS);

/** Creates a listener's authenticator from its configs, which must be valid. */
export function createAuthenticator(
  { name, securityProtocol }: Pick<ListenerConfig, "name" | "securityProtocol">,
  ports: Ports,
  config: NodeConfig,
  users: UserSources,
): Authenticator {
  if (securityProtocol === 0) return { accept: () => ANONYMOUS_AUTHENTICATION };
  if (usesSasl(securityProtocol)) {
    const offered = offeredMechanisms(name, ports, config, users);
    return { accept: () => new SaslAuthentication(offered, ports.clock.monotonicMs()) };
  }
  const mapping = PrincipalMapping.parse(new ListenerValues(config, name).text("ssl.principal.mapping.rules"));
  return {
    accept: ({ peerCertificate = null }) => {
      if (peerCertificate === null) return ANONYMOUS_AUTHENTICATION;
      const user = mapping instanceof PrincipalMapping ? mapping.nameOf(certificateSubject(peerCertificate)) : null;
      return user === null ? null : new FixedAuthentication(userPrincipal(user));
    },
  };
}

function offeredMechanisms(listener: string, ports: Ports, config: NodeConfig, users: UserSources): OfferedMechanism[] {
  const host: SaslHost = {
    ports,
    findCredential: (mechanism, user) =>
      users.startupLogin?.find(listener, mechanism, user) ?? users.image.scram.get(`${mechanism.id}:${user}`) ?? null,
    findDecoy: (mechanism, user) => decoyChallenge(users.image, ports, mechanism, user),
    tokens: users.tokenSecrets,
    saltKey: () => deriveSaltKey(users.image, ports),
  };
  const isBetweenNodes = [config.interBrokerListenerName, ...config.controllerListenerNames].includes(listener);
  return listenerMechanisms(config, listener).map((settings) => ({
    name: settings.mechanism.name,
    sessionMs: settings.values.number("connections.max.reauth.ms"),
    nodeUser: isBetweenNodes ? peerLogin(config, listener, settings.mechanism)?.options.get("username") : undefined,
    start: settings.mechanism.serverFactory(settings, host),
  }));
}
