import { exitOnClosedPipe } from "./output/closed-pipe.js";
import { forStream } from "./output/output.js";
import { describeError, run } from "./program.js";

exitOnClosedPipe();

run(process.argv.slice(2)).catch(async (error: unknown) => {
  const { text, exitCode } = await describeError(error);
  process.stderr.write(forStream(process.stderr, text));
  process.exitCode = exitCode;
});
