import { ErrorCode } from "../protocol/errors.ts";

/** An operating error that ends a step of an undo. Its message is for the user. */
export class UndoError extends Error {
  readonly code: number;

  /** With the default code, the step is tried again for a while. */
  constructor(message: string, code: number = ErrorCode.REQUEST_TIMED_OUT) {
    super(message);
    this.code = code;
  }

  get isRetriable(): boolean {
    return this.code === ErrorCode.REQUEST_TIMED_OUT;
  }
}
