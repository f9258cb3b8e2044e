// The three threads between a test and its brokers. The test and the brokers may block, so each has a thread that
// relays its messages: a worker in the test's process, and the main thread of the child.
import { type ChildProcess, fork } from "node:child_process";
import { writeSync } from "node:fs";
import { isMainThread, MessageChannel, Worker, workerData } from "node:worker_threads";
import { forwardClientWarnings } from "../lifecycle/client-warnings.ts";
import type { LinkEnd, LinkMessage } from "./object-link.ts";

function deliver({ port, counter }: LinkEnd, message: LinkMessage): void {
  port.postMessage(message);
  Atomics.add(counter, 0, 1);
  Atomics.notify(counter, 0);
}

function relay(end: LinkEnd, other: Pick<ChildProcess, "on" | "send">): void {
  other.on("message", (message) => deliver(end, message as LinkMessage));
  end.port.on("message", (message) => other.send(message));
}

function startChild(end: LinkEnd, program: string): void {
  const child = fork(program, {
    execArgv: ["--no-warnings"],
    serialization: "advanced",
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  child.on("error", ({ message }) => deliver(end, { type: "closed", reason: message }));
  child.on("exit", (code, signal) => deliver(end, { type: "closed", reason: signal ?? `exit code ${code}` }));
  relay(end, child);
}

function runChild(): void {
  const { port1, port2 } = new MessageChannel();
  const counter = new Int32Array(new SharedArrayBuffer(4));
  new Worker(process.argv[1], { workerData: { port: port2, counter }, transferList: [port2] }).unref();
  relay({ port: port1, counter }, process as unknown as ChildProcess);
  // Only the channel to the test keeps this process alive. Sending fails if the test has just ended.
  port1.unref();
  for (const event of ["disconnect", "error"]) process.on(event, () => process.exit());
  // Ctrl-C also reaches the test, which may still need its brokers to clean up.
  process.on("SIGINT", () => undefined);
}

/** A worker's `process.stderr` writes later, which is too late if the test ends. */
function writeError(line: string): void {
  try {
    writeSync(2, line);
  } catch {
    // The pipe is full, so the line has to wait.
    process.stderr.write(line);
  }
}

async function runBrokers(end: LinkEnd): Promise<void> {
  const [{ Holdfast }, { ObjectLink }] = await Promise.all([import("../holdfast.ts"), import("./object-link.ts")]);
  // The test may be blocked, or end without stopping its cluster, so the line goes straight to its standard error.
  forwardClientWarnings(writeError);
  new ObjectLink(end, async (options) => {
    const cluster = await Holdfast.start(options);
    // The link copies a field once, but calls a getter each time.
    const { warnings } = cluster;
    return Object.defineProperty(cluster, "warnings", { get: () => warnings });
  });
}

if (isMainThread) runChild();
else if (workerData.program === undefined) void runBrokers(workerData);
else startChild(workerData, workerData.program);
