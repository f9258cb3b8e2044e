import { exitOnClosedPipe } from "./output/closed-pipe.ts";
import { forStream } from "./output/output.ts";
import { describeError, run } from "./program.ts";
import { hideSecretArguments } from "./secret-arguments.ts";

hideSecretArguments("holdfast", process.argv.slice(2));
exitOnClosedPipe();

run(process.argv.slice(2)).catch(async (error: unknown) => {
  const { text, exitCode } = await describeError(error);
  process.stderr.write(forStream(process.stderr, text));
  process.exitCode = exitCode;
});
