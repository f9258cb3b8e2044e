// Reads Kafka's configs and JAAS options for OAUTHBEARER.

import type { IssuerEndpoint, IssuerSource, TokenRules, TokenSource } from "../../../ports/index.ts";
import { isExtension } from "../../../protocol/sasl/oauth-bearer.ts";
import type { SettingProblem } from "../../problems.ts";
import type { SaslSettings } from "./mechanism.ts";

export const GROUPS_CLAIM = "holdfast.oauth.groups.claim.name";

const PACKAGE = "org.apache.kafka.common.security.oauthbearer.";
export const UNSIGNED_VALIDATOR: string = `${PACKAGE}internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`;
const KEYS_URL = "sasl.oauthbearer.jwks.endpoint.url";
const TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";
const JAAS = "sasl.jaas.config";
const URL_FORM = /^(https?:\/\/[^\s/@]+(\/\S*)?|file:.+)$/i;
const DEFAULT_TIMEOUT_MS = 5000;
const UNSIGNED_CLAIM = /^unsecuredLogin(String|Number|List)Claim_(.+)$/;
const EXTENSION_OPTION = /^(?:extension|unsecuredLoginExtension)_(.*)$/;
/** Configs that name Java classes, for the server's side and the client's. Only Kafka's own are built in. */
const SERVER_CLASSES = ["sasl.oauthbearer.jwt.validator.class"] as const;
const LOGIN_CLASSES = ["sasl.login.callback.handler.class", "sasl.oauthbearer.jwt.retriever.class"] as const;

/** Returns the conditions that a listener's tokens must meet, or the error in its configs. */
export function tokenRules(settings: SaslSettings): TokenRules | SettingProblem {
  const { values, options } = settings;
  if (values.optionalText("sasl.server.callback.handler.class") === UNSIGNED_VALIDATOR) {
    const clockSkewMs = Number(options.get("unsecuredValidatorAllowableClockSkewMs") || 0);
    if (!(clockSkewMs >= 0 && Number.isFinite(clockSkewMs)))
      return { name: values.nameOf(JAAS), reason: "unsecuredValidatorAllowableClockSkewMs must be at least 0" };
    return {
      kind: "unsigned",
      userClaim: options.get("unsecuredValidatorPrincipalClaimName") || "sub",
      groupsClaim: values.optionalText(GROUPS_CLAIM),
      scopeClaim: options.get("unsecuredValidatorScopeClaimName") || "scope",
      requiredScopes: options.get("unsecuredValidatorRequiredScope")?.split(" ").filter(Boolean) ?? [],
      clockSkewMs,
    };
  }
  if (!values.optionalText(KEYS_URL)) {
    const reason = `OAUTHBEARER needs it, to verify the tokens' signatures; to let anyone log in with an unsigned token, set sasl.server.callback.handler.class=${UNSIGNED_VALIDATOR}`;
    return { name: values.nameOf(KEYS_URL), reason };
  }
  const issuer = values.optionalText("sasl.oauthbearer.expected.issuer");
  const problem = checkUrl(settings, KEYS_URL) ?? checkClasses(settings, SERVER_CLASSES);
  if (problem !== null) return problem;
  if (!issuer) {
    const reason = "OAUTHBEARER needs it, with the value of the tokens' claim iss";
    return { name: values.nameOf("sasl.oauthbearer.expected.issuer"), reason };
  }
  return {
    kind: "signed",
    keys: {
      ...endpointOf(settings, KEYS_URL),
      backoffMs: values.number("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
      maxBackoffMs: values.number("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    },
    refreshMs: values.number("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
    issuer,
    audiences: values.list("sasl.oauthbearer.expected.audience"),
    userClaim: values.text("sasl.oauthbearer.sub.claim.name"),
    groupsClaim: values.optionalText(GROUPS_CLAIM),
    clockSkewMs: Math.max(0, values.number("sasl.oauthbearer.clock.skew.seconds")) * 1000,
  };
}

/** Returns where a client gets its tokens, or the error in its settings. */
export function tokenSource(settings: SaslSettings): TokenSource | SettingProblem {
  const { values, options } = settings;
  for (const [name, value] of extensionsOf(settings)) {
    if (isExtension(name, value)) continue;
    const reason = `the extension ${name} must have a name of letters other than auth, and a value of printable ASCII characters`;
    return { name: values.nameOf(JAAS), reason };
  }
  const problem = checkClasses(settings, LOGIN_CLASSES);
  if (problem !== null) return problem;
  if (!values.optionalText(TOKEN_URL)) return unsignedSource(settings);
  const source: IssuerSource = {
    kind: "issuer",
    endpoint: {
      ...endpointOf(settings, TOKEN_URL),
      backoffMs: values.number("sasl.login.retry.backoff.ms"),
      maxBackoffMs: values.number("sasl.login.retry.backoff.max.ms"),
    },
    grant: values.text("sasl.oauthbearer.jwt.retriever.class").endsWith(".JwtBearerJwtRetriever")
      ? "jwt-bearer"
      : "client-credentials",
    clientId: values.optionalText("sasl.oauthbearer.client.credentials.client.id") || options.get("clientId") || null,
    clientSecret:
      values.optionalText("sasl.oauthbearer.client.credentials.client.secret") || options.get("clientSecret") || null,
    encodesHeader: settings.encodesHeader === true,
    scope: values.optionalText("sasl.oauthbearer.scope") || options.get("scope") || null,
    assertion: assertionOf(settings),
    renewal: {
      fraction: values.number("sasl.login.refresh.window.factor"),
      jitter: values.number("sasl.login.refresh.window.jitter"),
      minPeriodMs: values.number("sasl.login.refresh.min.period.seconds") * 1000,
      bufferMs: values.number("sasl.login.refresh.buffer.seconds") * 1000,
    },
  };
  return checkUrl(settings, TOKEN_URL) ?? checkCredentials(settings, source) ?? source;
}

/** Returns the SASL extensions that a client sends with its token, by name. */
export function extensionsOf({ options }: SaslSettings): Map<string, string> {
  const extensions = new Map<string, string>();
  for (const [option, value] of options) {
    const name = EXTENSION_OPTION.exec(option)?.[1];
    if (name !== undefined) extensions.set(name, value);
  }
  return extensions;
}

function checkCredentials({ values }: SaslSettings, source: IssuerSource): SettingProblem | null {
  if (source.assertion !== null || /^file:/i.test(source.endpoint.url)) return null;
  if (source.grant === "jwt-bearer") {
    const reason = "JwtBearerJwtRetriever needs it, or sasl.oauthbearer.assertion.file";
    return { name: values.nameOf("sasl.oauthbearer.assertion.private.key.file"), reason };
  }
  if (source.clientId !== null && source.clientSecret !== null) return null;
  const reason =
    "it needs clientId and clientSecret, unless sasl.oauthbearer.client.credentials.client.id and .secret, or an assertion, are set";
  return { name: values.nameOf(JAAS), reason };
}

function assertionOf({ values }: SaslSettings): IssuerSource["assertion"] {
  const file = values.optionalText("sasl.oauthbearer.assertion.file");
  if (file) return { file };
  const keyFile = values.optionalText("sasl.oauthbearer.assertion.private.key.file");
  if (!keyFile) return null;
  const claims = Object.entries({
    aud: values.optionalText("sasl.oauthbearer.assertion.claim.aud"),
    iss: values.optionalText("sasl.oauthbearer.assertion.claim.iss"),
    sub: values.optionalText("sasl.oauthbearer.assertion.claim.sub"),
  }).filter((claim): claim is [string, string] => claim[1] !== null);
  return {
    keyFile,
    passphrase: values.optionalText("sasl.oauthbearer.assertion.private.key.passphrase"),
    algorithm: values.text("sasl.oauthbearer.assertion.algorithm").toUpperCase(),
    templateFile: values.optionalText("sasl.oauthbearer.assertion.template.file"),
    claims: Object.fromEntries(claims),
    hasId: values.boolean("sasl.oauthbearer.assertion.claim.jti.include"),
    secondsAfter: values.number("sasl.oauthbearer.assertion.claim.exp.seconds"),
    secondsBefore: values.number("sasl.oauthbearer.assertion.claim.nbf.seconds"),
  };
}

function unsignedSource({ values, options }: SaslSettings): TokenSource | SettingProblem {
  const claims = new Map<string, unknown>();
  for (const [option, value] of options) {
    const [, type, name] = UNSIGNED_CLAIM.exec(option) ?? [];
    // The first character of a list is its separator.
    if (type === "List") claims.set(name, value === "" ? [] : value.slice(1).split(value[0]));
    else if (type !== undefined) claims.set(name, type === "Number" ? Number(value) : value);
  }
  if (claims.size === 0) {
    const reason = "OAUTHBEARER needs it, with the address of the issuer's token endpoint or of a file with a token";
    return { name: values.nameOf(TOKEN_URL), reason };
  }
  const lifetimeSeconds = Number(options.get("unsecuredLoginLifetimeSeconds") ?? 3600);
  if (Number.isInteger(lifetimeSeconds))
    return { kind: "unsigned", claims: Object.fromEntries(claims), lifetimeSeconds };
  return { name: values.nameOf(JAAS), reason: "unsecuredLoginLifetimeSeconds must be a whole number" };
}

function endpointOf(
  { values, options }: SaslSettings,
  name: typeof KEYS_URL | typeof TOKEN_URL,
): Pick<IssuerEndpoint, "url" | "tls" | "timeoutMs"> {
  const timeouts = (["sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms"] as const).map(
    (each) => values.optionalNumber(each) || DEFAULT_TIMEOUT_MS,
  );
  return {
    url: values.text(name),
    tls: Object.fromEntries([...options].filter(([option]) => option.startsWith("ssl."))),
    timeoutMs: timeouts[0] + timeouts[1],
  };
}

function checkUrl({ values }: SaslSettings, name: typeof KEYS_URL | typeof TOKEN_URL): SettingProblem | null {
  if (URL_FORM.test(values.text(name))) return null;
  const reason = "it must be a URL that begins with https://, http:// or file:, without a user name or password";
  return { name: values.nameOf(name), reason };
}

function checkClasses(
  { values }: SaslSettings,
  names: typeof SERVER_CLASSES | typeof LOGIN_CLASSES,
): SettingProblem | null {
  const name = names.find((each) => !(values.optionalText(each) || PACKAGE).startsWith(PACKAGE));
  if (name === undefined) return null;
  return {
    name: values.nameOf(name),
    reason: `Java classes are not supported; only those in ${PACKAGE}* are built in`,
  };
}
