/**
 * The public module `holdfast/protocol`: every message of Apache Kafka 4.4.0, with codecs, frames
 * and error codes.
 */
export { type Api, type ApiName, Apis, apiByKey, type ListenerKind, type RequestOf, type ResponseOf } from "./apis.ts";
export { decode, encode, encodeChunks, ProtocolError } from "./codec.ts";
export {
  type CoordinatorRecordType,
  decodeRecordKey,
  decodeRecordValue,
  encodeRecordKey,
  encodeRecordValue,
  recordTypeOf,
} from "./coordinator-record.ts";
export { ErrorCode, errorMessage, errorName, isRetriable } from "./errors.ts";
export {
  type DecodedRequestHeader,
  decodeRequestHeader,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  FrameReader,
} from "./frames.ts";
export { GroupRecords } from "./group-records.ts";
export { decodeMetadataRecord, encodeMetadataRecord, type MetadataRecord } from "./metadata-records.ts";
export { INT64_MAX, type Input, type Schema, type Value } from "./schema.ts";
export { ShareRecords } from "./share-records.ts";
export { TransactionRecords } from "./transaction-records.ts";
