import { spawn } from "node:child_process";

/**
 * Runs kcat to completion, with the lines of `input` as its standard input. Returns the lines that
 * it prints. If kcat fails, throws an error that contains its standard error output.
 */
export async function kcat(
  args: readonly string[],
  input: Iterable<string> | AsyncIterable<string> = [],
): Promise<string[]> {
  const child = spawn("kcat", args, { stdio: "pipe" });
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  });
  let output = "";
  let errors = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  child.stdin.on("error", () => undefined);
  for await (const line of input) child.stdin.write(`${line}\n`);
  child.stdin.end();
  const code = await ended;
  if (code !== 0) throw new Error(`kcat exited with code ${code}: ${errors}`);
  return output.split("\n").filter((line) => line !== "");
}
