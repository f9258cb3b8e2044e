import { readdirSync } from "node:fs";
import { join } from "node:path";
import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { PropertyValues } from "../../core/config/file-config.ts";
import type { NamedValues } from "../../core/config/listener-values.ts";
import { parseJaas } from "../../core/config/security/jaas.ts";
import type { SaslMechanism, SaslSettings } from "../../core/config/security/mechanisms/mechanism.ts";
import { OAUTHBEARER } from "../../core/config/security/mechanisms/oauth-bearer.ts";
import { extensionsOf, tokenSource } from "../../core/config/security/mechanisms/oauth-settings.ts";
import { findMechanism, MECHANISM_NAMES } from "../../core/config/security/mechanisms/registry.ts";
import { parseValue } from "../../core/config/values.ts";
import type { RetrievedToken, TokenRetriever, TokenSource } from "../../core/ports/index.ts";
import { TOOL_CLIENT_ID } from "../../core/protocol/messages/18-api-versions.ts";
import { OAuthBearerClient } from "../../core/protocol/sasl/oauth-bearer.ts";
import { LoginNetwork, type PeerSecurity } from "../../core/security/login/login-network.ts";
import { type Failure, messageOf } from "../../runtime/failure.ts";
import { NodeNetwork } from "../../runtime/network/network.ts";
import { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import { TlsSettingError } from "../../runtime/network/tls-setting-error.ts";
import { NodeOAuth } from "../../runtime/oauth/node-oauth.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import { NodeRandom } from "../../runtime/process/random.ts";
import { NodeSecrets } from "../../runtime/process/secrets.ts";
import { NodeClock } from "../../runtime/time/clock.ts";
import { NodeLoop } from "../../runtime/time/loop.ts";
import { NodeTimers } from "../../runtime/time/timers.ts";
import { type ClientProperties, invalidSetting, readClientProperties } from "./client-file.ts";
import { httpsTrustStore, inJavaForm } from "./client-properties.ts";
import type { ClientRuntime, ClientTimeouts, PersonalLogin } from "./client-runtime.ts";
import { NotAcceptedFailure } from "./connection-advice.ts";
import { withRenewedLogin } from "./renewed-login.ts";
import { THIS_PROCESS } from "./this-process.ts";
import { MAX_TIMER_MS } from "./throttle.ts";

const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
const CONNECT_TIMEOUT_MS = 10_000;
const BACKLOG = 1;

/** Configs of a Kafka client. The TLS configs have the same names as those of a broker. */
class ClientValues extends PropertyValues implements NamedValues {
  nameOf(name: string): string {
    return name;
  }
}

/**
 * Returns a client runtime that uses the security settings in a Kafka client properties file, as
 * `withRenewedLogin` describes. Throws a usage `Failure` that names the file and the invalid setting.
 */
export function runtimeFromFile(path: string, onRefused?: (failure: Failure) => void): ClientRuntime {
  return runtimeFromProperties(readClientProperties(path), onRefused);
}

/** Like `runtimeFromFile`, for the properties that a user has written. */
export function runtimeFromProperties(
  properties: ClientProperties,
  onRefused?: (failure: Failure) => void,
): ClientRuntime {
  const build = (current: ClientProperties): ClientRuntime => {
    current.checkSecurity();
    return securedRuntime(current, current.locate());
  };
  return withRenewedLogin(properties, build, onRefused);
}

/** Like `runtimeFromFile`, with properties that come from `source`. Logins carry the `clientId`. */
export function securedRuntime(
  given: ReadonlyMap<string, string>,
  source: string,
  clientId = TOOL_CLIENT_ID,
): ClientRuntime {
  const invalid = (text: string): Failure => invalidSetting(given, source, text);
  const files = { ...PROCESS_FILES, list: listFolder };
  const properties = inJavaForm(given, files, invalid);
  const protocol = properties.get("security.protocol")?.trim().toUpperCase() ?? PROTOCOLS[0];
  const id = PROTOCOLS.indexOf(protocol);
  if (id < 0) throw invalid(`security.protocol=${firstWord(protocol)}: it must be one of ${PROTOCOLS.join(", ")}.`);
  const milliseconds = (name: string): number | undefined => {
    const value = properties.get(name)?.trim();
    if (value === undefined) return undefined;
    if (/^\d+$/.test(value) && Number(value) > 0 && Number(value) <= MAX_TIMER_MS) return Number(value);
    throw invalid(`${name}=${firstWord(value)}: it must be a whole number of milliseconds from 1 to ${MAX_TIMER_MS}.`);
  };
  const timeouts: ClientTimeouts = {
    requestMs: milliseconds("request.timeout.ms"),
    totalMs: milliseconds("default.api.timeout.ms"),
  };
  const connectTimeoutMs = milliseconds("socket.connection.setup.timeout.ms");
  if (id === 0 && connectTimeoutMs === undefined) return { ...THIS_PROCESS, timeouts };
  const usesTls = protocol.endsWith("SSL");
  const contextsOf = (settings: ReadonlyMap<string, string>): TlsContexts => {
    try {
      return TlsContexts.ofClient(new ClientValues(settings));
    } catch (error) {
      if (error instanceof TlsSettingError) throw invalid(error.message);
      throw error;
    }
  };
  const tls = usesTls ? contextsOf(properties) : undefined;
  const login = protocol.startsWith("SASL") ? parseLogin(properties, invalid) : null;
  const clock = new NodeClock();
  const settings = { connectTimeoutMs: connectTimeoutMs ?? CONNECT_TIMEOUT_MS, backlog: BACKLOG, tls };
  const inner = new NodeNetwork(new NodeLoop(clock), new NodeTimers(clock), settings);
  if (id === 0) return { ...THIS_PROCESS, network: inner, timeouts };
  const oauth = new NodeOAuth({ load: () => import("../../runtime/oauth/tokens.ts") });
  const ports = { clock, secrets: new NodeSecrets(), random: new NodeRandom(), oauth };
  const security = { tls: usesTls ? "client" : null, login, clientId };
  const network = new LoginNetwork(inner, ports, security);
  const userInfo = login?.mechanism.loginOptions.map((name) => login.options.get(name)).join(":") || undefined;
  const tokens = login?.mechanism === OAUTHBEARER ? oauth.retriever(tokenSource(login) as TokenSource) : null;
  const httpsTrust = (): object => contextsOf(httpsTrustStore(properties, files)).client("client");
  const httpLogin = { userInfo, tls: tls?.client("client"), httpsTrust };
  const withLogin = (own: SaslSettings, person: PersonalLogin): ClientRuntime => ({
    ...THIS_PROCESS,
    network: new LoginNetwork(inner, ports, { ...security, ...personalSecurity(own, person) }),
    httpLogin: { ...httpLogin, userInfo: "password" in person ? `${person.username}:${person.password}` : undefined },
    ...("currentToken" in person && { currentToken: person.currentToken }),
    hasCredentials: true,
  });
  // Copying the methods is safe, because the methods of `THIS_PROCESS` do not use `this`.
  return {
    ...THIS_PROCESS,
    network,
    timeouts,
    httpLogin,
    ...(login && {
      sasl: {
        mechanism: login.mechanism.name,
        user: login.options.get("username"),
        withLogin: (person) => withLogin(login, person),
      },
    }),
    ...(tokens === null ? {} : { currentToken: () => currentToken(tokens, source) }),
    hasCredentials: login !== null || tls?.client("client").key !== undefined,
  };
}

function listFolder(path: string): string[] | null {
  try {
    return readdirSync(path).map((name) => join(path, name));
  } catch {
    // Reading it as a file reports the problem.
    return null;
  }
}

/** Shortens a value for a message, because a lost line break may have joined a password to it. */
function firstWord(value: string): string {
  return value.replace(/[\s,;].*/s, " …");
}

/** A password is never parsed as a property, where it could refer to a config provider. */
function personalSecurity(own: SaslSettings, person: PersonalLogin): Pick<PeerSecurity, "login" | "newClient"> {
  const login = { ...own, mechanism: findMechanism(person.mechanism) as SaslMechanism, options: new Map() };
  if ("password" in person) {
    login.options.set("username", person.username).set("password", person.password);
    return { login };
  }
  const retriever: TokenRetriever = {
    retrieve: (done) =>
      void person.currentToken().then(
        (token) => done({ token }),
        (error: unknown) => done({ problem: messageOf(error) }),
      ),
    onRejected: () => undefined,
  };
  return { login, newClient: () => new OAuthBearerClient(retriever, extensionsOf(own)) };
}

async function currentToken(tokens: TokenRetriever, source: string): Promise<string> {
  const result = await new Promise<RetrievedToken>((resolve) => tokens.retrieve(resolve));
  if ("token" in result) return result.token;
  const advice = `Check the issuer, and the OAuth settings in ${source}.`;
  throw new NotAcceptedFailure(`This client has no token: ${result.problem}.`, advice);
}

function parseLogin(properties: ReadonlyMap<string, string>, invalid: (text: string) => Failure): SaslSettings {
  const wanted = properties.get("sasl.mechanism")?.trim() ?? "GSSAPI";
  const mechanism = findMechanism(wanted);
  if (mechanism === null) throw invalid(`sasl.mechanism=${firstWord(wanted)}: it must be one of ${MECHANISM_NAMES}.`);
  const name = "sasl.jaas.config";
  const entry = parseJaas(properties.get(name) ?? "");
  if (typeof entry === "string") throw invalid(`${name}: ${entry}.`);
  if (!mechanism.loginOptions.every((option) => entry.options.has(option)))
    throw invalid(`${name}: it needs ${mechanism.loginOptions.join(" and ")}.`);
  for (const [setting, value] of mechanism === OAUTHBEARER ? properties : []) {
    const definition = setting.startsWith("sasl.") ? brokerDefinitions.get(setting) : undefined;
    const reason = definition === undefined ? null : parseValue(definition, value).reason;
    if (reason !== null) throw invalid(`${setting}: ${reason}.`);
  }
  const encodesHeader = properties.get("sasl.oauthbearer.header.urlencode")?.trim().toLowerCase() === "true";
  const settings = { mechanism, options: entry.options, values: new ClientValues(properties), encodesHeader };
  const problem = mechanism.checkLogin?.(settings);
  if (problem) throw invalid(`${problem.name}: ${problem.reason}.`);
  return settings;
}
