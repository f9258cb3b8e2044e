import { ErrorCode, type ErrorName, errorMessage, errorName } from "../core/protocol/errors.ts";
import { Failure, type FailureCode } from "../runtime/failure.ts";
import { DeniedFailure, deniedRight, type Right } from "./access/rights.ts";

/**
 * Returns the `Failure` for an error code in a response. Its message begins with `what`. `needs`
 * lists the rights that the request requires, at most one per resource type.
 */
export function errorFailure(
  errorCode: number,
  message: string | null | undefined,
  what: string,
  ...needs: readonly Right[]
): Failure {
  const missing = deniedRight(errorCode, needs);
  if (missing !== undefined) return new DeniedFailure(what, missing);
  const advice =
    errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? "If that lasts, `holdfast status` may say why." : "";
  return new Failure(`${what}: ${message || errorMessage(errorCode)} (${errorName(errorCode)})`, advice).withCode(
    failureCode(errorCode),
  );
}

/** Returns the name of Kafka's error, or `FAILED` if this release does not know the error. */
export function failureCode(errorCode: number): FailureCode {
  const name = errorName(errorCode);
  return name in ErrorCode ? (name as ErrorName) : "FAILED";
}

export function topicNotFound(topic: string): Failure {
  const advice = "`holdfast topic list` shows all topics.";
  return new Failure(`Topic ${topic} does not exist.`, advice).withCode("UNKNOWN_TOPIC_OR_PARTITION");
}
