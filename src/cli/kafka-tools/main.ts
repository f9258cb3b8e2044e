// Stands in for Apache Kafka's scripts in the image: docs/guide/containers.md. The first argument is the script's name.
import { exitOnClosedPipe } from "../output/closed-pipe.ts";
import { forStream } from "../output/output.ts";
import { describeError } from "../program.ts";
import { runTool } from "./tools.ts";

exitOnClosedPipe();

const [name, ...words] = process.argv.slice(2);
runTool(name, words).catch(async (error: unknown) => {
  const { text, exitCode } = await describeError(error);
  process.stderr.write(forStream(process.stderr, text.replace(/^holdfast:/, `${name}:`)));
  process.exitCode = exitCode;
});
