import type { ErrorName } from "../core/protocol/errors.ts";

/** Exit codes of all commands. */
export const ExitCode = { done: 0, failure: 1, usage: 2, notReady: 3, portTaken: 4 } as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** Kind of a failure: the name of Kafka's error, or one of ours. Codes are stable, but messages may change. */
export type FailureCode =
  | ErrorName
  | "FAILED"
  | "INVALID_OPTION"
  | "NOT_READY"
  | "PORT_TAKEN"
  | "NO_CLUSTER"
  | "SIGNED_OUT"
  | "ISSUER_UNAVAILABLE"
  | "REGISTRY_AUTHORIZATION_FAILED"
  | "NO_RESPONSE"
  | "TIMEOUT";

export const CODE_BY_EXIT_CODE = {
  [ExitCode.done]: "FAILED",
  [ExitCode.failure]: "FAILED",
  [ExitCode.usage]: "INVALID_OPTION",
  [ExitCode.notReady]: "NOT_READY",
  [ExitCode.portTaken]: "PORT_TAKEN",
} as const;

/**
 * An expected error with a message for users. The message says what is wrong, and `advice` says
 * what to do. Any other error is a bug in this program, and is shown with its stack trace.
 */
export class Failure extends Error {
  readonly advice: string;
  readonly exitCode: ExitCode;
  /** Callers decide by this code or by the class, never by the message. */
  code: FailureCode;

  constructor(message: string, advice = "", exitCode: ExitCode = ExitCode.failure) {
    super(message);
    this.name = "Failure";
    this.advice = advice;
    this.exitCode = exitCode;
    this.code = CODE_BY_EXIT_CODE[exitCode];
  }

  withCode(code: FailureCode): this {
    this.code = code;
    return this;
  }
}

/** Thrown if a broker did not respond. The request may or may not have taken effect. */
export class NoResponseFailure extends Failure {
  constructor(message: string, advice = "") {
    super(message, advice);
    this.name = "NoResponseFailure";
    this.code = "NO_RESPONSE";
  }
}

/** Thrown if a broker or the console cannot listen, because another program is using its port. */
export class ListenFailure extends Failure {
  override code: FailureCode = "PORT_TAKEN";
}

/** Returns the message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
