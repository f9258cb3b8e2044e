// The parts of Amazon's SDK that get credentials. Its default chain is left out, because that tries one source after another.

export { fromHttp } from "@aws-sdk/credential-provider-http";
export { fromIni } from "@aws-sdk/credential-provider-ini";
export { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
export { fromInstanceMetadata } from "@smithy/credential-provider-imds";
