import { type Api, Apis, type RequestOf } from "./apis.ts";
import { errorMessage } from "./errors.ts";
import { type Field, type Fields, hasVersion } from "./schema.ts";

/**
 * Maps each response field to the request fields that can supply its value. The first of these
 * fields that exists in the request is used.
 */
const REQUEST_NAMES: Readonly<Record<string, readonly string[]>> = {
  partitionIndex: ["partitionIndex", "partition", "index", "partitionId"],
  partition: ["partition", "partitionIndex", "partitionId"],
  index: ["index", "partitionIndex"],
  partitionId: ["partitionId", "partition"],
  name: ["name", "topicName"],
  topic: ["topic", "name"],
  groupId: ["groupId"],
  key: ["key"],
  user: ["user", "name"],
  resourceType: ["resourceType"],
  producerId: ["producerId"],
};
/**
 * Field types whose values a response copies from the request. Fields of other types are copied
 * only if they are listed in `REQUEST_NAMES`.
 */
const NAMING_TYPES: readonly string[] = ["string", "uuid"];

/**
 * Names of fields that contain the error. Excludes `topicConfigErrorCode`, which does not mean that
 * the request failed.
 */
const ERROR_FIELD = /^(errorCode|partitionErrorCode|acknowledgeErrorCode)$/;

type Struct = Readonly<Record<string, unknown>>;

/** The error to return for everything in the request. */
interface ResponseError {
  readonly code: number;
  readonly message: string | null;
}

/**
 * Returns a response with the same error for everything in the request (Kafka:
 * AbstractRequest.getErrorResponse). The response is derived from the schemas. For each element in
 * the request's arrays, it contains an element with the same name or index. Every `errorCode` field
 * contains the error, and the other fields have their defaults.
 */
export function errorResponse(
  api: Api,
  version: number,
  body: unknown,
  code: number,
  message: string | null = errorMessage(code),
): object {
  const error = { errorCode: code, errorMessage: message };
  // These two do not mirror one array of named elements, and clients would miss the error.
  if (api.key === Apis.AlterUserScramCredentials.key) {
    const { deletions = [], upsertions = [] } = body as RequestOf<typeof Apis.AlterUserScramCredentials>;
    const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
    return { results: Array.from(users, (user) => ({ user, ...error })) };
  }
  if (api.key === Apis.AlterClientQuotas.key) {
    const { entries = [] } = body as RequestOf<typeof Apis.AlterClientQuotas>;
    return { entries: entries.map(({ entity }) => ({ entity, ...error })) };
  }
  const response = fillFields(api.response.fields, version, api.request.fields, body as Struct, { code, message });
  // In a Fetch response, the top-level error code applies to the fetch session. The partitions
  // already contain the error.
  if (api.key === Apis.Fetch.key && (response["responses"] as readonly object[]).length > 0) response["errorCode"] = 0;
  return response;
}

function fillFields(
  fields: Fields,
  version: number,
  requestFields: Fields,
  requested: Struct,
  error: ResponseError,
): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    if (!hasVersion(field.versions, version)) continue;
    if (ERROR_FIELD.test(name)) result[name] = error.code;
    else if (name === "errorMessage") result[name] = error.message;
    else if (field.type === "array" && field.default !== null) {
      const mapped = carriesError(field.fields, version)
        ? mapElements(field, name, version, requestFields, requested, error)
        : [];
      // There is nothing to mirror if the request asks for all items or has no matching array. If
      // the error code exists only at the element level, return a single element with the error.
      result[name] =
        mapped ?? (lacksErrorCode(fields, version) ? [fillFields(field.fields as Fields, version, {}, {}, error)] : []);
    }
  }
  return result;
}

/** Returns the identifying fields that a response element copies from the request element. */
function echoedFields(
  fields: Fields,
  version: number,
  requestFields: Fields,
  requested: Struct,
): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    if (!hasVersion(field.versions, version) || !(NAMING_TYPES.includes(field.type) || name in REQUEST_NAMES)) continue;
    const source = (REQUEST_NAMES[name] ?? [name]).find((each) => requested[each] !== undefined);
    if (source !== undefined && requestFields[source]?.type === field.type) result[name] = requested[source];
  }
  return result;
}

/**
 * Returns an element for each element of the matching array in the request, or null if the request
 * contains no such array.
 */
function mapElements(
  field: Field,
  name: string,
  version: number,
  requestFields: Fields,
  requested: Struct,
  error: ResponseError,
): unknown[] | null {
  const into = field.fields as Fields;
  const source = findMatchingArray(into, name, version, requestFields);
  const values = source === null ? null : (requested[source] as readonly unknown[] | null | undefined);
  if (source === null || values === null || values === undefined) return null;
  const { fields: elementFields } = requestFields[source];
  return values.map((value) => {
    if (elementFields !== null) {
      const requested = value as Struct;
      return {
        ...echoedFields(into, version, elementFields, requested),
        ...fillFields(into, version, elementFields, requested, error),
      };
    }
    // The elements are plain values, such as partition numbers, group ids or topic names.
    const named = firstOfType(into, version, requestFields[source].element);
    const element = fillFields(into, version, {}, {}, error);
    if (named !== null) element[named] = value;
    return element;
  });
}

/** Returns whether none of the fields is an error code. */
function lacksErrorCode(fields: Fields, version: number): boolean {
  return !Object.entries(fields).some(([name, field]) => ERROR_FIELD.test(name) && hasVersion(field.versions, version));
}

function carriesError(fields: Fields | null, version: number): boolean {
  if (fields === null) return false;
  return Object.entries(fields).some(
    ([name, field]) =>
      hasVersion(field.versions, version) && (ERROR_FIELD.test(name) || carriesError(field.fields, version)),
  );
}

/**
 * Returns the name of the request array that matches a response array. The best match is the array
 * whose elements share the most field names with the response's elements. Arrays of plain values
 * match only if no other array does. If there is only one array of structs, it matches even without
 * shared names, because items to be created may have no ids yet.
 */
function findMatchingArray(fields: Fields, name: string, version: number, requestFields: Fields): string | null {
  let best: string | null = null;
  let bestScore = 0;
  const structArrays: string[] = [];
  for (const [candidate, field] of Object.entries(requestFields)) {
    if (field.type !== "array" || !hasVersion(field.versions, version) || candidate.startsWith("forgotten")) continue;
    const { fields: elementFields } = field;
    let score = candidate === name ? 2 : 0;
    if (elementFields === null) score += firstOfType(fields, version, field.element) === null ? 0 : 1;
    else {
      structArrays.push(candidate);
      for (const each of Object.keys(fields)) {
        if ((REQUEST_NAMES[each] ?? [each]).some((alias) => alias in elementFields)) score += 2;
      }
    }
    if (score > bestScore) {
      best = candidate;
      bestScore = score;
    }
  }
  return best ?? (structArrays.length === 1 ? structArrays[0] : null);
}

function firstOfType(fields: Fields, version: number, type: string | null): string | null {
  for (const [name, field] of Object.entries(fields)) {
    if (field.type === type && name !== "errorCode" && hasVersion(field.versions, version)) return name;
  }
  return null;
}
