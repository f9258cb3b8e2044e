import { readFileSync } from "node:fs";
import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { PropertyValues } from "../../core/config/file-config.ts";
import { decodeProperties } from "../../core/config/file-text.ts";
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
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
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
import { inJavaForm, parseClientProperties } from "./client-properties.ts";
import type { ClientRuntime, PersonalLogin } from "./client-runtime.ts";
import { NotAcceptedFailure } from "./connection-advice.ts";
import { THIS_PROCESS } from "./this-process.ts";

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
 * Returns a client runtime that uses the security settings in a Kafka client properties file.
 * Throws a usage `Failure` that names the file and the invalid setting.
 */
export function runtimeFromFile(path: string): ClientRuntime {
  return securedRuntime(readClientProperties(path), path);
}

/** Throws a usage `Failure` if the file cannot be read. */
export function readClientProperties(path: string): Map<string, string> {
  let text: string;
  try {
    text = decodeProperties(readFileSync(path));
  } catch (error) {
    throw new Failure(`The client properties file ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
  return parseClientProperties(text);
}

/** Like `runtimeFromFile`, with properties that come from `source`. Logins carry the `clientId`. */
export function securedRuntime(
  given: ReadonlyMap<string, string>,
  source: string,
  clientId = TOOL_CLIENT_ID,
): ClientRuntime {
  const invalidSetting = (text: string): Failure => new Failure(`${source}: ${text}`, "", ExitCode.usage);
  const properties = inJavaForm(given, PROCESS_FILES, invalidSetting);
  const protocol = properties.get("security.protocol")?.trim().toUpperCase() ?? PROTOCOLS[0];
  const id = PROTOCOLS.indexOf(protocol);
  if (id < 0) throw invalidSetting(`security.protocol=${protocol}: it must be one of ${PROTOCOLS.join(", ")}.`);
  if (id === 0) return THIS_PROCESS;
  const usesTls = protocol.endsWith("SSL");
  let tls: TlsContexts | undefined;
  try {
    if (usesTls) tls = TlsContexts.ofClient(new ClientValues(properties));
  } catch (error) {
    if (error instanceof TlsSettingError) throw invalidSetting(error.message);
    throw error;
  }
  const login = protocol.startsWith("SASL") ? parseLogin(properties, invalidSetting) : null;
  const clock = new NodeClock();
  const settings = { connectTimeoutMs: CONNECT_TIMEOUT_MS, backlog: BACKLOG, tls };
  const inner = new NodeNetwork(new NodeLoop(clock), new NodeTimers(clock), settings);
  const oauth = new NodeOAuth({ load: () => import("../../runtime/oauth/tokens.ts") });
  const ports = { clock, secrets: new NodeSecrets(), random: new NodeRandom(), oauth };
  const security = { tls: usesTls ? "client" : null, login, clientId };
  const network = new LoginNetwork(inner, ports, security);
  const userInfo = login?.mechanism.loginOptions.map((name) => login.options.get(name)).join(":") || undefined;
  const tokens = login?.mechanism === OAUTHBEARER ? oauth.retriever(tokenSource(login) as TokenSource) : null;
  const httpLogin = { userInfo, tls: tls?.client("client") };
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
    httpLogin,
    ...(login && { sasl: { mechanism: login.mechanism.name, withLogin: (person) => withLogin(login, person) } }),
    ...(tokens === null ? {} : { currentToken: () => currentToken(tokens, source) }),
    hasCredentials: login !== null || tls?.client("client").key !== undefined,
  };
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

function parseLogin(properties: ReadonlyMap<string, string>, invalidSetting: (text: string) => Failure): SaslSettings {
  const wanted = properties.get("sasl.mechanism")?.trim() ?? "GSSAPI";
  const mechanism = findMechanism(wanted);
  if (mechanism === null) throw invalidSetting(`sasl.mechanism=${wanted}: it must be one of ${MECHANISM_NAMES}.`);
  const name = "sasl.jaas.config";
  const entry = parseJaas(properties.get(name) ?? "");
  if (typeof entry === "string") throw invalidSetting(`${name}: ${entry}.`);
  if (!mechanism.loginOptions.every((option) => entry.options.has(option)))
    throw invalidSetting(`${name}: it needs ${mechanism.loginOptions.join(" and ")}.`);
  for (const [setting, value] of mechanism === OAUTHBEARER ? properties : []) {
    const definition = setting.startsWith("sasl.") ? brokerDefinitions.get(setting) : undefined;
    const reason = definition === undefined ? null : parseValue(definition, value).reason;
    if (reason !== null) throw invalidSetting(`${setting}: ${reason}.`);
  }
  const encodesHeader = properties.get("sasl.oauthbearer.header.urlencode")?.trim().toLowerCase() === "true";
  const settings = { mechanism, options: entry.options, values: new ClientValues(properties), encodesHeader };
  const problem = mechanism.checkLogin?.(settings);
  if (problem) throw invalidSetting(`${problem.name}: ${problem.reason}.`);
  return settings;
}
