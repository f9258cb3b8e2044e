// Ends the process if Node is too old. Import this file first, because other modules may fail with a stack trace.
import { nodeProblem } from "../cjs/installation.cjs";

const problem = nodeProblem();
if (problem !== null) {
  console.error(problem);
  process.exit(1);
}
