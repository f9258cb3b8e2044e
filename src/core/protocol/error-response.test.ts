import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "./apis.ts";
import { errorResponse } from "./error-response.ts";
import { ErrorCode } from "./errors.ts";
import { decodeResponse, encodeResponse } from "./frames.ts";
import { type Field, type Fields, hasVersion } from "./schema.ts";

const CODE = ErrorCode.UNKNOWN_SERVER_ERROR;

function sample(fields: Fields, version: number): Record<string, unknown> {
  const value: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) value[name] = sampleOf(field, version);
  return value;
}

function sampleOf(field: Field, version: number): unknown {
  if (!hasVersion(field.versions, version)) return field.type === "array" ? [] : undefined;
  if (field.type === "array") {
    return field.fields === null ? [primitive(field.element as string)] : [sample(field.fields, version)];
  }
  if (field.type === "struct") return sample(field.fields as Fields, version);
  return primitive(field.type);
}

function primitive(type: string): unknown {
  if (type === "string") return "name";
  if (type === "uuid") return "AAAAAAAAAAAAAAAAAAAAAQ";
  if (type === "bool") return false;
  return type === "bytes" || type === "records" ? new Uint8Array(0) : 1;
}

function codesIn(value: unknown): number[] {
  if (Array.isArray(value)) return value.flatMap(codesIn);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return [];
  return Object.entries(value).flatMap(([name, each]) => (/errorCode$/i.test(name) ? [each as number] : codesIn(each)));
}

test("an error response contains the error code in every version of every client API", () => {
  const silent: string[] = [];
  for (const api of Object.values(Apis)) {
    if (!api.listeners.includes("broker")) continue;
    for (let version = api.minVersion; version <= api.maxVersion; version++) {
      const request = sample(api.request.fields, version);
      const response = errorResponse(api, version, request, CODE);
      const [head, ...rest] = encodeResponse(api, version, 7, response);
      const frame = Buffer.concat([head, ...rest]).subarray(4);
      const { body } = decodeResponse(api, version, frame);
      const codes = codesIn(body).filter((code) => code !== ErrorCode.NONE);
      if (codes.length === 0) silent.push(`${api.name} ${version}`);
      assert.ok(codes.every((code) => code === CODE));
    }
  }
  assert.deepEqual(silent, []);
});

test("a Produce error response identifies the topic and partition", () => {
  const body = { topicData: [{ name: "orders", partitionData: [{ index: 2 }] }] };
  const { responses } = errorResponse(Apis.Produce, 9, body, ErrorCode.NOT_LEADER_OR_FOLLOWER) as {
    responses: { name: string; partitionResponses: { index: number; errorCode: number }[] }[];
  };
  assert.equal(responses[0].name, "orders");
  assert.equal(responses[0].partitionResponses[0].index, 2);
  assert.equal(responses[0].partitionResponses[0].errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test("a Fetch error is reported for the partition, not the session", () => {
  const body = { topics: [{ topic: "orders", partitions: [{ partition: 3 }] }] };
  const response = errorResponse(Apis.Fetch, 11, body, ErrorCode.OFFSET_OUT_OF_RANGE) as {
    errorCode: number;
    responses: { topic: string; partitions: { partitionIndex: number; errorCode: number }[] }[];
  };
  assert.equal(response.errorCode, ErrorCode.NONE);
  assert.equal(response.responses[0].topic, "orders");
  assert.equal(response.responses[0].partitions[0].partitionIndex, 3);
  assert.equal(response.responses[0].partitions[0].errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
});

test("an error response is empty for an empty request, but not for a request for all items", () => {
  const code = ErrorCode.NOT_CONTROLLER;
  assert.deepEqual(errorResponse(Apis.CreateTopics, 7, { topics: [] }, code), { topics: [] });
  const all = errorResponse(Apis.ElectLeaders, 0, { topicPartitions: null }, code);
  assert.match(JSON.stringify(all), /"errorCode":41/);
});

test("every requested element gets an error, even if the response does not identify elements by name", () => {
  const creations = [{ resourceName: "a" }, { resourceName: "b" }];
  const { results } = errorResponse(Apis.CreateAcls, 3, { creations }, ErrorCode.SECURITY_DISABLED) as {
    results: object[];
  };
  assert.equal(results.length, 2);
});

test("an error response echoes the names in the request but not the values", () => {
  const topics = [{ name: "a", numPartitions: 5, replicationFactor: 3 }];
  const response = errorResponse(Apis.CreateTopics, 7, { topics }, ErrorCode.NOT_CONTROLLER, null);
  assert.deepEqual(response, { topics: [{ name: "a", errorCode: 41, errorMessage: null, configs: [] }] });
});

test("a JoinGroup error response omits the member id, as in Apache Kafka", () => {
  const body = { groupId: "g", memberId: "m", protocolType: "consumer" };
  const response = errorResponse(Apis.JoinGroup, 9, body, ErrorCode.GROUP_AUTHORIZATION_FAILED);
  assert.deepEqual(response, { errorCode: 30, members: [] });
});

test("an error names each user and each entity that the request would have changed", () => {
  const error = { errorCode: CODE, errorMessage: "no" };
  const users = { deletions: [{ name: "old" }], upsertions: [{ name: "new" }] };
  assert.deepEqual(errorResponse(Apis.AlterUserScramCredentials, 0, users, CODE, "no"), {
    results: ["old", "new"].map((user) => ({ user, ...error })),
  });
  const entity = [{ entityType: "user", entityName: "new" }];
  assert.deepEqual(errorResponse(Apis.AlterClientQuotas, 1, { entries: [{ entity }] }, CODE, "no"), {
    entries: [{ entity, ...error }],
  });
});
