import { Worker } from "node:worker_threads";
import type { Command, Reply } from "./command-thread.ts";
import { NO_NAMED_CLUSTERS, type Outcome, splitStderr, startMain } from "./main-process.ts";

/**
 * Commands that are only clients of a cluster. The others start processes, lock directories or
 * inspect their own process.
 */
const CLIENT_COMMANDS: ReadonlySet<string> = new Set([
  ...["acl", "config", "consume", "dlq", "env", "fault", "group", "produce", "quota", "snapshot", "status", "stop"],
  ...["schema", "time", "topic", "trace", "transaction", "user", "why", "completion", "--help", "--version"],
]);

/** Threads that have loaded the program and are waiting for the next command. */
const idle: Worker[] = [];

/**
 * Runs the command line to completion. `env` is added to the environment of this process.
 *
 * A client command runs in a thread of this process that keeps the program loaded, because loading
 * it costs far more than most commands. Commands get their own process if Node itself must read
 * `env`, and on systems other than Linux, where the system's behaviour is what is being tested.
 */
export function runMain(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  input: string | Uint8Array = "",
): Promise<Outcome> {
  const isForNode = Object.keys(env).some((name) => name.startsWith("NODE_"));
  if (process.platform !== "linux" || isForNode || !CLIENT_COMMANDS.has(args[0]))
    return startMain(args, env, input).ended;
  // With these variables, the command would keep watching npm after it has finished.
  const withoutNpm = { npm_execpath: undefined, npm_lifecycle_event: undefined };
  return runInThread({
    args,
    env: { ...process.env, ...withoutNpm, NO_COLOR: "1", ...NO_NAMED_CLUSTERS, ...env },
    input,
  });
}

export function runInThread(command: Command): Promise<Outcome> {
  const thread = idle.pop() ?? new Worker(new URL("command-thread.ts", import.meta.url), { execArgv: [] });
  thread.ref();
  return new Promise((resolve, reject) => {
    const onExit = (code: number): void =>
      reject(new Error(`holdfast ${command.args.join(" ")} ended its thread with code ${code}`));
    thread.once("error", reject).once("exit", onExit);
    thread.once("message", ({ code, stdout, stderr }: Reply) => {
      thread.off("error", reject).off("exit", onExit).unref();
      idle.push(thread);
      const bytes = Buffer.from(stdout);
      resolve({ code, bytes, stdout: bytes.toString(), ...splitStderr(Buffer.from(stderr).toString()) });
    });
    thread.postMessage(command);
  });
}
