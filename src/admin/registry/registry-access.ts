import type { SecureContextOptions } from "node:tls";
import { PropertyValues } from "../../core/config/file-config.ts";
import type { NamedValues } from "../../core/config/listener-values.ts";
import type { Failure } from "../../runtime/failure.ts";
import { TlsSettingError } from "../../runtime/network/tls-setting-error.ts";
import { secureContextOptions } from "../../runtime/network/tls-settings.ts";
import { invalidSetting } from "../client/client-file.ts";
import { basicAuthorization } from "../client/service-address.ts";

/** The addresses of a schema registry, and the credentials for it. */
export interface RegistryAccess {
  /** Addresses of the registry's servers. Each may include a user name and password. */
  readonly urls: readonly URL[];
  /** Headers sent with every request. They take precedence over credentials in an address. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly oauth?: OAuthClient | undefined;
  /** Source of bearer tokens, if they do not come from `oauth`. */
  readonly currentToken?: (() => Promise<string>) | undefined;
  readonly tls?: SecureContextOptions | undefined;
  /** Time limit for a read, in ms. By default it is short, because a page of records waits for its schemas. */
  readonly readTimeoutMs?: number;
  /** Time for which a schema is remembered, in ms. Default: no limit. */
  readonly cacheMs?: number;
  /** Whether the registry knows the cluster's users, so that it may get their passwords and tokens. */
  readonly takesClusterLogin?: boolean;
  /** Runs before each request, and throws a `Failure` if the caller may not use these credentials. */
  readonly permit?: () => Promise<void>;
}

/** A client that gets its bearer tokens from an OAuth server (grant type `client_credentials`). */
export interface OAuthClient {
  readonly endpoint: URL;
  readonly id: string;
  readonly secret: string;
  readonly scope: string | undefined;
}

const PREFIX = "schema.registry.";
/** Headers that Confluent Cloud requires with a bearer token, keyed by property name. */
const CLOUD_HEADERS = {
  "bearer.auth.logical.cluster": "target-sr-cluster",
  "bearer.auth.identity.pool.id": "Confluent-Identity-Pool-Id",
};

/** The TLS configs of the registry's client, without their prefix. */
class TlsValues extends PropertyValues implements NamedValues {
  nameOf(name: string): string {
    return PREFIX + name;
  }
}

/**
 * Reads the registry's login and TLS settings from client properties, which are named as in
 * Confluent's client. Throws a usage `Failure` that names `source` and the invalid setting.
 */
export function registryAccess(
  urls: readonly URL[],
  properties: ReadonlyMap<string, string>,
  source: string,
): RegistryAccess {
  const invalid = (text: string): Failure => invalidSetting(properties, source, text);
  const setting = (name: string) => (properties.get(PREFIX + name) ?? properties.get(name))?.trim() || undefined;
  const headers: Record<string, string> = {};
  const [userInfo, token] = [setting("basic.auth.user.info"), setting("bearer.auth.token")];
  if (userInfo !== undefined) headers.Authorization = basicAuthorization(userInfo);
  if (token !== undefined) headers.Authorization = `Bearer ${token}`;
  for (const [name, header] of Object.entries(CLOUD_HEADERS)) {
    const value = setting(name);
    if (value !== undefined) headers[header] = value;
  }
  // Validate the headers here, because the error from `fetch` would reveal the token on a page.
  if (Object.values(headers).some((value) => /[^ -~]/.test(value)))
    throw invalid("the bearer.auth settings may contain only printable ASCII characters.");
  try {
    return { urls, headers, oauth: oauthClient(setting, invalid), tls: tlsOptions(properties) };
  } catch (error) {
    if (error instanceof TlsSettingError) throw invalid(error.message);
    throw error;
  }
}

function oauthClient(
  setting: (name: string) => string | undefined,
  invalid: (text: string) => Failure,
): OAuthClient | undefined {
  const name = "bearer.auth.issuer.endpoint.url";
  const [endpoint, id, secret] = [name, "bearer.auth.client.id", "bearer.auth.client.secret"].map(setting);
  if (endpoint === undefined) return undefined;
  if (!/^https?:/.test(endpoint) || !URL.canParse(endpoint))
    throw invalid(`${name} must be an http or https address, not "${endpoint}".`);
  if (id === undefined || secret === undefined)
    throw invalid(`${name} needs bearer.auth.client.id and bearer.auth.client.secret.`);
  return { endpoint: new URL(endpoint), id, secret, scope: setting("bearer.auth.scope") };
}

function tlsOptions(properties: ReadonlyMap<string, string>): SecureContextOptions | undefined {
  const own = [...properties].filter(([name]) => name.startsWith(`${PREFIX}ssl.`));
  if (own.length === 0) return undefined;
  return secureContextOptions(new TlsValues(new Map(own.map(([name, value]) => [name.slice(PREFIX.length), value]))));
}
