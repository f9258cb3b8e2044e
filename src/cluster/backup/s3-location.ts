import { ExitCode, Failure } from "../../admin/failure.js";
import { bucketUrlOf, S3_RULES } from "../../core/config/tiered-storage.js";
import type { BucketAccess } from "../../runtime/tiers/s3-client.js";

export interface S3Location extends BucketAccess {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly keyPrefix: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Parses `s3://BUCKET/PREFIX`, and takes the server and the credentials from the variables of Amazon's tools. */
export function parseS3Location(url: string, environment: Environment): S3Location {
  const [, bucket, prefix] = /^s3:\/\/([^/]*)\/?(.*?)\/*$/is.exec(url) ?? ["", "", ""];
  check("storage.s3.bucket.name", bucket, `The bucket "${bucket}" in ${url}`);
  check("key.prefix", prefix, `The prefix "${prefix}" in ${url}`);
  const variable = (...names: string[]): { name: string; value: string } => {
    const name = names.find((each) => environment[each]?.trim()) ?? names[0];
    return { name, value: environment[name]?.trim() ?? "" };
  };
  const endpoint = variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  check("storage.s3.endpoint.url", endpoint.value, `${endpoint.name}=${endpoint.value}`);
  const { name: regionName, value: givenRegion } = variable("AWS_REGION", "AWS_DEFAULT_REGION");
  const region = givenRegion || "us-east-1";
  check("storage.s3.region", region, `${regionName}=${region}`);
  const [accessKeyId, secretAccessKey] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map((name) => {
    const { value } = variable(name);
    if (value !== "") return value;
    const advice = "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Profiles and roles are not looked up.";
    throw new Failure(`${url} needs credentials, but ${name} is not set.`, advice, ExitCode.usage);
  });
  return {
    bucket,
    keyPrefix: prefix === "" ? "" : `${prefix}/`,
    bucketUrl: bucketUrlOf(bucket, region, endpoint.value, ""),
    region,
    accessKeyId,
    secretAccessKey,
    sessionToken: variable("AWS_SESSION_TOKEN").value || undefined,
  };
}

/** Applies the rule that tiered storage has for its config `key`. */
function check(key: string, value: string, subject: string): void {
  for (const [each, pattern, reason] of S3_RULES)
    if (each === key && !pattern.test(value))
      throw new Failure(`${subject} is invalid: ${reason}.`, "", ExitCode.usage);
}
