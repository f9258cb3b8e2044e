import type { Agent } from "node:http";
import { domainOf, type S3Settings, type SourceName } from "../../core/config/s3-settings.ts";
import { proxyFor } from "../http/proxy.ts";
import { loadLibrary } from "../libraries/load-library.ts";
import { clearTimeout, setTimeout } from "../time/real-time.ts";
import type { IssuedKeys } from "./s3-credentials.ts";
import { quoted, S3Error } from "./s3-errors.ts";

/** Time limit of one request to a source, and of all work to get credentials, in ms. */
const REQUEST_MS = 5000;
const TOTAL_MS = 30_000;
/** The library reports some outages only in its messages. */
const OUTAGE =
  /\bE(CONN\w+|TIMEDOUT|PIPE|NOTFOUND|AI_AGAIN|\w+UNREACH)\b|time(d )?out|hang up|status: (5|429)|Throttl|IDPCommunication/i;
/** The library would otherwise write to the broker's or the command's output. */
const logger = { debug() {}, info() {}, warn() {}, error() {} };

const ADVICE: Readonly<Record<SourceName, string>> = {
  environment: "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  profile:
    "Check the profile in ~/.aws/credentials and ~/.aws/config, or in AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE",
  "web-identity": "Check AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, and that the role trusts the token's issuer",
  container:
    "Check that the task or pod has a role, for which the platform sets AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI",
  instance: "Check that the instance has a role. In a container, its metadata service needs a hop limit of 2",
};

/**
 * Gets credentials from the source that the settings name, and from no other. Throws an `S3Error`.
 *
 * Amazon's default chain ends at the instance metadata service, so a missing variable would silently select another
 * identity, and send requests to an address that nobody configured.
 */
export async function fetchCredentials({ credentials, region, names }: S3Settings): Promise<IssuedKeys> {
  if (credentials.kind === "keys") return credentials;
  const { kind, profile } = credentials;
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`timed out after ${TOTAL_MS} ms`)), TOTAL_MS);
  });
  try {
    return await Promise.race([fetchFrom(kind, profile, region), timeout]);
  } catch (error) {
    const { name, message, code, statusCode, $metadata } = error as LibraryError;
    const status = statusCode ?? $metadata?.httpStatusCode ?? 0;
    const facts = [
      $metadata === undefined || name === "Error" ? "" : name,
      code,
      status === 0 ? "" : `status ${status}`,
    ].filter(Boolean);
    const reason = quoted(message) + (facts.length === 0 ? "" : ` (${facts.join(", ")})`);
    const isTransient = status >= 500 || status === 429 || OUTAGE.test(reason);
    throw new S3Error(`${names.source}=${kind} gave no credentials: ${reason}`, ADVICE[kind], { isTransient });
  } finally {
    clearTimeout(timer);
  }
}

interface LibraryError extends NodeJS.ErrnoException {
  readonly statusCode?: number;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Each call creates a provider, because a provider would return the credentials that it has cached. */
async function fetchFrom(source: SourceName, profile: string, region: string): Promise<IssuedKeys> {
  if (source === "environment") {
    const [accessKeyId, secretAccessKey] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map(required);
    return { accessKeyId, secretAccessKey, sessionToken: process.env.AWS_SESSION_TOKEN?.trim() || undefined };
  }
  const library = loadLibrary("aws-credentials");
  if (source === "container") return library.fromHttp({ logger, timeout: REQUEST_MS, maxRetries: 0 })();
  if (source === "instance") {
    if (/^true$/i.test(process.env.AWS_EC2_METADATA_DISABLED ?? ""))
      throw new Error("AWS_EC2_METADATA_DISABLED is true");
    return library.fromInstanceMetadata({ logger, timeout: REQUEST_MS })();
  }
  const requestHandler = {
    connectionTimeout: REQUEST_MS,
    socketTimeout: REQUEST_MS,
    httpAgent: agentForTokenService("http", region),
    httpsAgent: agentForTokenService("https", region),
  };
  // The mode "auto" would query the instance's metadata for its region.
  const clientConfig = { requestHandler, defaultsMode: "standard", maxAttempts: 1 };
  const options = { logger, clientConfig, parentClientConfig: { region, requestHandler } };
  if (source === "profile") return library.fromIni({ ...options, profile: profile || undefined, ignoreCache: true })();
  const [webIdentityTokenFile, roleArn] = ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN"].map(required);
  return library.fromTokenFile({ ...options, webIdentityTokenFile, roleArn })();
}

/** Returns the agent of the proxy for Amazon's STS, or undefined for a direct connection. */
function agentForTokenService(scheme: string, region: string): Agent | undefined {
  const { AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL } = process.env;
  const address = AWS_ENDPOINT_URL_STS || AWS_ENDPOINT_URL || `https://sts.${region}.${domainOf(region)}`;
  if (!address.toLowerCase().startsWith(`${scheme}:`)) return undefined;
  return proxyFor(address, process.env)?.createAgent({ timeout: REQUEST_MS });
}

function required(name: string): string {
  const value = process.env[name]?.trim() ?? "";
  if (value === "") throw new Error(`${name} is not set`);
  return value;
}
