// Appends each test result as one line of JSON to the file in this module's `?report=`. It runs in the
// process of the test file, so it writes synchronously: tests that look for leaks must not find a
// pending write.
import { appendFileSync } from "node:fs";
import { inspect } from "node:util";

const REPORT = new URL(import.meta.url).searchParams.get("report");

/** The test file whose results are being reported, if several files share this process. */
let file;

export default async function* report(source) {
  for await (const { type, data } of source) {
    if (type === "test:start" && data.nesting === 1 && data.name.endsWith(".test.js")) file = data.name;
    // An error that is thrown after its test has ended arrives only as a diagnostic.
    if (type === "test:diagnostic" && data.message.includes("asynchronous activity"))
      write("fail", "after its test", data.message);
    if (type !== "test:pass" && type !== "test:fail") continue;
    const { name, skip, todo, details } = data;
    const isSuite = details?.type === "suite";
    if (type === "test:fail" && !(isSuite && details.error?.failureType === "subtestsFailed"))
      write("fail", name, describe(details.error), { file });
    else if (skip !== undefined && skip !== false) write("skip", name, skip === true ? "no reason given" : skip);
    else if (todo !== undefined && todo !== false) write("fail", name, "marked as todo");
    else if (!isSuite) write("pass", name, "", { ms: details.duration_ms });
  }
  write("end", "", "");
  // Node requires a reporter to be a generator, even if it prints nothing.
  yield* [];
}

/** Returns the whole message of the error that a test threw, with its stack and its causes. */
function describe(error) {
  const thrown = error?.cause ?? error;
  return typeof thrown === "string" ? thrown : inspect(thrown, { depth: 4 });
}

function write(kind, name, detail, more) {
  appendFileSync(REPORT, `${JSON.stringify({ kind, name, detail, ...more })}\n`);
}
