import { findSimilarName } from "../../../core/config/similar-name.ts";
import { Failure, type FailureCode } from "../../../runtime/failure.ts";

/** Thrown if a page requests a topic or group that does not exist. */
export class UnknownNameFailure extends Failure {
  /** Name that the user probably meant; null if none is similar. */
  readonly similar: string | null;

  constructor(message: string, similar: string | null) {
    super(message);
    this.similar = similar;
  }
}

/** Runs `work`. If it fails with `code` because `name` does not exist, throws an `UnknownNameFailure` instead. */
export async function suggestingNames<R>(
  name: string,
  code: FailureCode,
  work: () => Promise<R>,
  listNames: () => Promise<readonly string[]>,
): Promise<R> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== code) throw error;
    throw new UnknownNameFailure(error.message, findSimilarName(name, await listNames())).withCode(code);
  }
}
