// Prints each test result as one line of JSON, so that results can be counted without parsing the
// runner's text output.
export default async function* lines(source) {
  // If an error is thrown after its test has ended, the file fails with just "test failed". The
  // error itself arrives earlier, as a diagnostic.
  let lateError = null;
  for await (const event of source) {
    if (event.type === "test:diagnostic" && event.data.message.includes("asynchronous activity"))
      lateError = event.data.message;
    if (event.type !== "test:pass" && event.type !== "test:fail") continue;
    const { name, file, skip, todo, details, nesting } = event.data;
    if (nesting === 0) yield line("time", testName(file), details?.duration_ms ?? 0);
    if (details?.type === "suite") continue;
    const where = testName(file, name);
    if (skip !== undefined && skip !== false)
      yield line("skip", where, skip === true ? "no reason given" : String(skip));
    else if (todo !== undefined && todo !== false) yield line("fail", where, "marked as todo");
    else if (event.type === "test:pass") yield line("pass", where, "");
    else {
      const message = String(details?.error?.cause?.message ?? details?.error?.message ?? "");
      yield line("fail", where, (message === "test failed" ? (lateError ?? message) : message).split("\n")[0]);
      lateError = null;
    }
  }
}

/**
 * Returns the path and name of a test. If a file crashed or timed out, the test runner reports it
 * as a test whose name is the file's path.
 */
function testName(file, name = "") {
  if (!file) return name;
  const path = file.replace(/^.*\/dist\//, "").replace(/\.js$/, ".ts");
  return file.endsWith(name) ? path : `${path} › ${name}`;
}

function line(kind, name, detail) {
  return `${JSON.stringify({ kind, name, detail })}\n`;
}
