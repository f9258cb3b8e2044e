// Asks the brokers what this user may do. Operations are bit masks, with `1 << code` for each.

import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import type { Right } from "./rights.ts";

const TIMEOUT_MS = 5_000;
const LAST_VERSION_WITH_ONE_KEY = 3;
/** Brokers give these results only to a client that may describe the resource. */
const AFTER_AUTHORIZATION: readonly number[] = [
  ErrorCode.NONE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
];

export async function fetchClusterOperations(admin: Admin): Promise<number> {
  const request = { includeClusterAuthorizedOperations: true };
  return (await (await admin.any()).call(Apis.DescribeCluster, request, TIMEOUT_MS)).clusterAuthorizedOperations;
}

export async function fetchTopicOperations(admin: Admin): Promise<Map<string, number>> {
  const request = { topics: null, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const { topics } = await (await admin.any()).call(Apis.Metadata, request, TIMEOUT_MS);
  return new Map(topics.map((each) => [each.name ?? "", each.topicAuthorizedOperations]));
}

/** Returns whether this user may describe a resource, which need not exist; null if the brokers cannot tell. */
export async function mayDescribe(admin: Admin, type: Right["type"], name: string): Promise<boolean | null> {
  const request = { key: name, keyType: type === "group" ? 0 : 1 };
  const { errorCode } =
    type === "topic"
      ? (await admin.metadata([name])).topics[0]
      : await (await admin.any()).call(Apis.FindCoordinator, request, TIMEOUT_MS, LAST_VERSION_WITH_ONE_KEY);
  if (AFTER_AUTHORIZATION.includes(errorCode)) return true;
  return errorName(errorCode).endsWith("_AUTHORIZATION_FAILED") ? false : null;
}
