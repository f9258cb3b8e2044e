/** Exit codes of the process, as documented for the command line. */
export const ExitCode = { done: 0, failure: 1, usage: 2, portTaken: 4 } as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** A startup error that the node's operator can fix. Each line of the message is a sentence. */
export class StartFailure extends Error {
  readonly exitCode: ExitCode;

  constructor(message: string, exitCode: ExitCode) {
    super(message);
    this.name = "StartFailure";
    this.exitCode = exitCode;
  }
}
