// The settings of an S3 bucket. Tiered storage reads them from a broker's configs, and backups from variables.

export type Rule = readonly [key: string, pattern: RegExp, reason: string];

/** The sources of credentials besides given keys, each with the class that selects it in Aiven's plugin. */
const PROVIDER_CLASSES = {
  environment: "EnvironmentVariableCredentialsProvider",
  profile: "ProfileCredentialsProvider",
  "web-identity": "WebIdentityTokenFileCredentialsProvider",
  container: "ContainerCredentialsProvider",
  instance: "InstanceProfileCredentialsProvider",
} as const;
export type SourceName = keyof typeof PROVIDER_CLASSES;
export const SOURCE_NAMES = Object.keys(PROVIDER_CLASSES) as readonly SourceName[];
const CLASS_NAMES = Object.values(PROVIDER_CLASSES);
const PROVIDER_PACKAGE = "software.amazon.awssdk.auth.credentials";

/** The domains of Amazon's separate clouds, by the start of their regions' names. */
const DOMAINS = {
  "cn-": "amazonaws.com.cn",
  "eusc-": "amazonaws.eu",
  "us-iso-": "c2s.ic.gov",
  "us-isob-": "sc2s.sgov.gov",
  "us-isof-": "csp.hci.ic.gov",
  "eu-isoe-": "cloud.adc-e.uk",
};

export const S3_RULES: readonly Rule[] = [
  ["storage.backend.class", /^$|\.S3Storage$/, "only S3Storage is built in"],
  ["storage.s3.bucket.name", /^[a-z0-9][a-z0-9.-]{2,62}$/, "it must be the name of a bucket"],
  ["storage.s3.region", /^[\w-]+$/, "it must be a region, such as us-east-1"],
  [
    "storage.s3.endpoint.url",
    /^$|^https?:\/\/([\w.-]+|\[[\da-f:]+])(:\d{1,5})?\/?$/i,
    "it must be http[s]://HOST[:PORT]",
  ],
  ["storage.s3.path.style.access.enabled", /^(true|false|)$/i, "it must be true or false"],
  ["storage.aws.access.key.id", /^[!-~]*$/, "it may contain only ASCII characters, and no spaces"],
  ["storage.aws.session.token", /^[!-~]*$/, "it may contain only ASCII characters, and no spaces"],
  [
    "storage.aws.credentials.source",
    new RegExp(`^(${SOURCE_NAMES.join("|")}|)$`),
    `it must be one of ${SOURCE_NAMES.join(", ")}`,
  ],
  [
    "storage.aws.credentials.provider.class",
    new RegExp(`^$|^${PROVIDER_PACKAGE}\\.(${CLASS_NAMES.join("|")})$`),
    `it must name a single source in ${PROVIDER_PACKAGE}: ${CLASS_NAMES.join(", ")}`,
  ],
  [
    "key.prefix",
    // Clients and servers resolve dots and empty parts in a URL, so these would name other keys.
    /^(?!(.*\/)?\.\.?(\/|$))([^/\p{Cc}\p{Cs}\p{Zl}\p{Zp}]+(\/|$))*$/u,
    'it must have no control characters, and no part between slashes may be empty, "." or ".."',
  ],
  ["compression.enabled", /^(false|)$/i, "compressed remote segments are not supported"],
  ["encryption.enabled", /^(false|)$/i, "encrypted remote segments are not supported"],
];

export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Token of temporary keys. */
  readonly sessionToken?: string | undefined;
}

/** The only place from which credentials are taken. */
export type CredentialSource =
  | ({ readonly kind: "keys" } & S3Keys)
  | {
      readonly kind: SourceName;
      /** Name of the profile; empty for that of `AWS_PROFILE`, or the default. */
      readonly profile: string;
    };

export interface S3Settings {
  readonly bucket: string;
  /** Address of the bucket, without a slash at the end. */
  readonly bucketUrl: string;
  readonly region: string;
  readonly keyPrefix: string;
  readonly credentials: CredentialSource;
  /** How the user sets each setting, for error messages. */
  readonly names: Readonly<Record<"bucket" | "region" | "endpoint" | "source" | keyof S3Keys, string>>;
}

/** Returns the source that a name or a class selects, or null if there is none. */
export function sourceNamed(text: string): SourceName | null {
  return SOURCE_NAMES.find((name) => text === name || text === `${PROVIDER_PACKAGE}.${PROVIDER_CLASSES[name]}`) ?? null;
}

/** Returns the domain of Amazon's services in a region. */
export function domainOf(region: string): string {
  return Object.entries(DOMAINS).find(([start]) => region.startsWith(start))?.[1] ?? "amazonaws.com";
}

/** Returns a bucket's address. `endpoint` is empty for Amazon's servers, and `pathStyle` for the default. */
export function bucketUrlOf(bucket: string, region: string, endpoint: string, pathStyle: string): string {
  const server = endpoint.replace(/\/$/, "").toLowerCase() || `https://s3.${region}.${domainOf(region)}`;
  // Certificates do not cover a bucket with dots as a subdomain, and other servers rarely have subdomains.
  const isInPath = /^true$/i.test(pathStyle || String(endpoint !== "" || bucket.includes(".")));
  const isIpAddress = /\/\/([\d.]+|\[.*])(:\d+)?$/.test(server);
  return isInPath || isIpAddress ? `${server}/${bucket}` : server.replace("://", `://${bucket}.`);
}
