import { Apis } from "../../core/protocol/apis.js";
import { getDecoder, getEncoder } from "../../core/protocol/codec.js";
import { RequestHeader } from "../../core/protocol/header/request-header.js";
import { ResponseHeader } from "../../core/protocol/header/response-header.js";
import { metadataRecordSchema } from "../../core/protocol/metadata-records.js";
import type { Schema } from "../../core/protocol/schema.js";

const APIS = [
  "ApiVersions",
  "BeginQuorumEpoch",
  "BrokerHeartbeat",
  "BrokerRegistration",
  "ControllerRegistration",
  "Fetch",
  "Metadata",
  "UpdateRaftVoter",
  "Vote",
] as const;
const RECORDS = [
  "BeginTransactionRecord",
  "BrokerRegistrationChangeRecord",
  "ConfigRecord",
  "EndTransactionRecord",
  "FeatureLevelRecord",
  "RegisterBrokerRecord",
  "RegisterControllerRecord",
] as const;

/** Compiles the codecs that nearly every start needs, so that a startup snapshot contains them. */
export function compileStartCodecs(): void {
  const compile = (schema: Schema, version = schema.maxVersion): void => {
    getDecoder(schema, version);
    getEncoder(schema, version);
  };
  for (const name of APIS) {
    const { request, response, maxVersion } = Apis[name];
    for (const schema of [request, response]) compile(schema, name === "ApiVersions" ? 3 : maxVersion);
  }
  for (const schema of [RequestHeader, ResponseHeader, ...RECORDS.map(metadataRecordSchema)]) compile(schema);
  compile(ResponseHeader, 0);
  compile(metadataRecordSchema("BrokerRegistrationChangeRecord"), 0);
}
