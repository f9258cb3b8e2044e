import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import { hasOperation } from "./acl-operations.ts";
import { DeniedFailure, onTopic } from "./rights.ts";

/** First version of Metadata that reports the operations that the user may perform on a topic. */
const FIRST_VERSION_WITH_OPERATIONS = 8;
const NOT_REPORTED = -(2 ** 31);

/**
 * Throws a `DeniedFailure` if the brokers report that this user may not read or write a topic. Use it
 * before requests whose denial would be mistaken for a broker's failure, or would come too late.
 */
export async function requireTopicRight(admin: Admin, operation: "read" | "write", topic: string): Promise<void> {
  if (((await admin.any()).versionOf(Apis.Metadata) ?? 0) < FIRST_VERSION_WITH_OPERATIONS) return;
  const request = { topics: [{ name: topic }], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const [{ response }] = await admin.queryBrokers(Apis.Metadata, request);
  const [{ errorCode, topicAuthorizedOperations: allowed }] = response.topics;
  const isOmitted = allowed !== NOT_REPORTED && !hasOperation(allowed, operation);
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED || (errorCode === ErrorCode.NONE && isOmitted))
    throw new DeniedFailure(`Topic ${topic}`, onTopic(operation, topic));
}

export async function mayRead(admin: Admin, topic: string): Promise<boolean> {
  try {
    await requireTopicRight(admin, "read", topic);
    return true;
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    return false;
  }
}
