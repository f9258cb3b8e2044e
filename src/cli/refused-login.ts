import type { Failure } from "../runtime/failure.ts";
import { forStream } from "./output/output.ts";

/** Ends a command whose login stays refused, so that it does not seem to work, and its supervisor can restart it. */
export function exitRefused({ message, advice, exitCode }: Failure): never {
  process.stderr.write(forStream(process.stderr, `holdfast: ${message}\n${advice}\n`));
  process.exit(exitCode);
}
