import {
  bucketUrlOf,
  type CredentialSource,
  S3_RULES,
  type S3Settings,
  SOURCE_NAMES,
  sourceNamed,
} from "../core/config/s3-settings.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { Environment } from "../runtime/http/proxy.ts";

const SOURCE = "HOLDFAST_S3_CREDENTIALS";
const KEY_NAMES = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
  sessionToken: "AWS_SESSION_TOKEN",
} as const;

/** Parses `s3://BUCKET/PREFIX`, and takes the server and the credentials from the variables of Amazon's tools. */
export function parseS3Location(url: string, environment: Environment): S3Settings {
  const [, bucket, prefix] = /^s3:\/\/([^/]*)\/?(.*?)\/*$/is.exec(url) ?? ["", "", ""];
  check("storage.s3.bucket.name", bucket, `The bucket "${bucket}" in ${url}`);
  check("key.prefix", prefix, `The prefix "${prefix}" in ${url}`);
  const setting = (key: string, ...names: string[]): { name: string; value: string } => {
    const name = names.find((each) => environment[each]?.trim()) ?? names[0];
    const value = environment[name]?.trim() ?? "";
    if (value !== "") check(key, value, `${name}=${value}`);
    return { name, value };
  };
  const endpoint = setting("storage.s3.endpoint.url", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  const pathStyle = setting("storage.s3.path.style.access.enabled", "HOLDFAST_S3_PATH_STYLE");
  const { name: regionName, value: givenRegion } = setting("storage.s3.region", "AWS_REGION", "AWS_DEFAULT_REGION");
  const region = givenRegion || "us-east-1";
  const source = setting("storage.aws.credentials.source", SOURCE);
  return {
    bucket,
    keyPrefix: prefix === "" ? "" : `${prefix}/`,
    bucketUrl: bucketUrlOf(bucket, region, endpoint.value, pathStyle.value),
    region,
    credentials: credentialsOf(url, source.value, environment),
    names: {
      bucket: "its name",
      region: regionName,
      endpoint: endpoint.value === "" ? "AWS_ENDPOINT_URL" : endpoint.name,
      source: SOURCE,
      ...KEY_NAMES,
    },
  };
}

/** Platforms set the variables of roles in every process, so these alone do not select a role. */
function credentialsOf(url: string, source: string, environment: Environment): CredentialSource {
  const [accessKeyId, secretAccessKey, sessionToken, profile] = [...Object.values(KEY_NAMES), "AWS_PROFILE"].map(
    (name) => environment[name]?.trim() ?? "",
  );
  const kind = sourceNamed(source) ?? (accessKeyId + secretAccessKey === "" && profile !== "" ? "profile" : null);
  if (kind !== null) return { kind, profile };
  if (accessKeyId !== "" && secretAccessKey !== "")
    return { kind: "keys", accessKeyId, secretAccessKey, sessionToken: sessionToken || undefined };
  throw new Failure(
    `${url} needs credentials, but ${accessKeyId === "" ? KEY_NAMES.accessKeyId : KEY_NAMES.secretAccessKey} is not set.`,
    `Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or set ${SOURCE} to one of ${SOURCE_NAMES.join(", ")}.`,
    ExitCode.usage,
  );
}

/** Applies the rule that tiered storage has for its config `key`. */
function check(key: string, value: string, subject: string): void {
  for (const [each, pattern, reason] of S3_RULES)
    if (each === key && !pattern.test(value))
      throw new Failure(`${subject} is invalid: ${reason}.`, "", ExitCode.usage);
}
