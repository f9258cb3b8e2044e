// Stands in for Apache Kafka's scripts in the image: docs/image.md. The first argument is the script's name.
import { exitOnClosedPipe } from "../output/closed-pipe.ts";
import { forStream } from "../output/output.ts";
import { describeError } from "../program.ts";
import { hideSecretArguments } from "../secret-arguments.ts";
import { runTool } from "./tools.ts";

exitOnClosedPipe();

// Our own programs pass the arguments as JSON in this variable, because they may contain passwords.
const passed = process.env.HOLDFAST_TOOL_ARGUMENTS;
const [name, ...words]: string[] = passed === undefined ? process.argv.slice(2) : JSON.parse(passed);
hideSecretArguments(name, words);
runTool(name, words).catch(async (error: unknown) => {
  const { text, exitCode } = await describeError(error);
  process.stderr.write(forStream(process.stderr, text.replace(/^holdfast:/, `${name}:`)));
  process.exitCode = exitCode;
});
