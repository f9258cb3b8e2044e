import type { ChildProcess, StdioOptions } from "node:child_process";
import type { Writable } from "node:stream";
import { Failure } from "../runtime/failure.ts";
import { RESUME_VARIABLE, type SupervisorMessage } from "../runtime/process/supervisor-messages.ts";

export type BrokerSignal = "SIGTERM" | "SIGKILL" | "SIGSTOP" | "SIGCONT";

const HAS_SIGNALS = process.platform !== "win32";
/**
 * File descriptor of the pipe that resumes a broker. It comes after the descriptors that every
 * broker has.
 */
const RESUME_DESCRIPTOR = 5;

/**
 * Options for starting a broker's process so that it can receive signals and exits with this
 * process.
 *
 * On systems with signals, the broker runs in its own session, so that Ctrl-C in the terminal only
 * reaches the supervisor, which stops the brokers cleanly. On Windows, a process that is not
 * detached exits with its parent, and a broker ignores Ctrl-C.
 */
export const SIGNAL_OPTIONS: {
  readonly detached: boolean;
  readonly stdio: Extract<StdioOptions, readonly unknown[]>;
  readonly env: Readonly<Record<string, string>>;
} = HAS_SIGNALS
  ? { detached: true, stdio: [], env: {} }
  : { detached: false, stdio: ["pipe", "ipc"], env: { [RESUME_VARIABLE]: String(RESUME_DESCRIPTOR) } };

/** Processes that were paused by a message. */
const paused = new WeakSet<ChildProcess>();

/**
 * Sends a signal to a broker's process. Windows has only SIGKILL, so Holdfast's own brokers receive
 * messages instead. Other programs cannot be paused on Windows, and SIGTERM kills them.
 */
export function signalBroker(child: ChildProcess, signal: BrokerSignal, acceptsMessages: boolean): void {
  if (HAS_SIGNALS || signal === "SIGKILL" || (signal === "SIGTERM" && !acceptsMessages)) child.kill(signal);
  else if (!acceptsMessages) throw new Failure("Apache Kafka brokers cannot be paused on Windows.");
  else if (signal === "SIGTERM") send(child, "stop");
  else if (signal === "SIGSTOP" && !paused.has(child)) {
    paused.add(child);
    send(child, "pause");
  } else if (signal === "SIGCONT" && paused.delete(child)) resume(child);
}

function send(child: ChildProcess, message: SupervisorMessage): void {
  // An error means that the process is exiting, which its `exit` event reports.
  child.send(message, () => undefined);
}

function resume(child: ChildProcess): void {
  const pipe = child.stdio.at(RESUME_DESCRIPTOR) as Writable;
  // As in `send`, an error means that the process is exiting.
  if (pipe.listenerCount("error") === 0) pipe.on("error", () => undefined);
  pipe.write("\n");
}
