import { createRequire } from "node:module";
import { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { type MessagePort, parentPort } from "node:worker_threads";

// A thread that runs the bundled command line once for each message from `runMain`. A thread has its
// own `process` object and event loop, so the program needs no changes to run here. As in a process,
// a command ends when it leaves nothing to wait for.

export interface Command {
  /** Entry point of the bundle. Default: the command line. */
  readonly entry?: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly input: string | Uint8Array;
}

export interface Reply {
  readonly code: number;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
}

/** Size of the pieces in which input arrives, as through a pipe. */
const PIPE_BYTES = 65_536;
const port = parentPort as MessagePort;
const require = createRequire(import.meta.url);
let runs = 0;

port.on("message", async ({ entry = "cli", args, env, input }: Command) => {
  const program = new URL(`../../dist/lib/${entry === "cli" ? "cli.cjs" : `${entry}.js`}`, import.meta.url);
  process.argv = [process.execPath, program.pathname, ...args];
  for (const name of Object.keys(process.env)) delete process.env[name];
  for (const [name, value] of Object.entries(env)) if (value !== undefined) process.env[name] = value;
  replace("stdin", Readable.from(piecesOf(Buffer.from(input)), { objectMode: false }));
  const [stdout, stderr] = [capture("stdout"), capture("stderr")];
  const ownListeners = process.listeners("exit");
  process.once("beforeExit", () => {
    const code = Number(process.exitCode ?? 0);
    for (const listener of process.listeners("exit").filter((each) => !ownListeners.includes(each))) {
      process.off("exit", listener);
      listener(code);
    }
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.removeAllListeners(signal);
    process.exitCode = 0;
    port.ref();
    port.postMessage({ code, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr) } satisfies Reply);
  });
  port.unref();
  // With a new query and no entry in this cache, Node runs the entry point again, but reuses the modules that it imports.
  delete require.cache[fileURLToPath(program)];
  if (entry === "cli") require(fileURLToPath(program));
  else await import(`${program.href}?run=${++runs}`);
});

function* piecesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIPE_BYTES) yield bytes.subarray(at, at + PIPE_BYTES);
}

/** Replaces an output stream. Returns the list that receives what is written. */
function capture(name: "stdout" | "stderr"): Buffer[] {
  const chunks: Buffer[] = [];
  const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
    chunks.push(Buffer.from(chunk));
    done();
  };
  replace(name, new Writable({ write }));
  return chunks;
}

function replace(name: "stdin" | "stdout" | "stderr", value: Readable | Writable): void {
  Object.defineProperty(process, name, { value, configurable: true });
}
