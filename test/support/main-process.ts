import { type ChildProcess, spawn } from "node:child_process";
import { devNull } from "node:os";
import { fileURLToPath } from "node:url";

/** Path of the `holdfast` command, which runs the bundle that users get. */
export const MAIN = fileURLToPath(new URL("../../bin/holdfast.js", import.meta.url));

/** Keeps a command away from the user's named clusters, even under plain `node --test`. */
export const NO_NAMED_CLUSTERS: NodeJS.ProcessEnv = { HOLDFAST_CLUSTERS_FILE: devNull, HOLDFAST_CLUSTER: undefined };

const CLUSTER_NOTICE = /^(Using (the )?(cluster|schema registry)|No response yet from) .*\n/gm;

/** Separates the lines about the cluster, which any command may print, from the rest of standard error. */
export function splitStderr(text: string): Pick<Outcome, "stderr" | "notices"> {
  return { stderr: text.replace(CLUSTER_NOTICE, ""), notices: text.match(CLUSTER_NOTICE)?.join("") ?? "" };
}

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  /** Standard output, as bytes. */
  readonly bytes: Uint8Array;
  /** Standard error, without `notices`. */
  readonly stderr: string;
  /** The lines of standard error that name the command's cluster, or say that the cluster is slow. */
  readonly notices: string;
}

export interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Outcome>;
  /**
   * Resolves with the lines of standard output once there are `count` of them; rejects if the
   * command exits first.
   */
  lines(count: number): Promise<string[]>;
}

/**
 * Starts the command line as a separate process. `env` is added to the environment of this process.
 */
export function startMain(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  input: string | Uint8Array = "",
  main = MAIN,
): Running {
  const child = spawn(process.execPath, [main, ...args], {
    env: { ...process.env, NO_COLOR: "1", ...NO_NAMED_CLUSTERS, ...env },
    stdio: "pipe",
  });
  let stdout = "";
  const chunks: Buffer[] = [];
  let stderr = "";
  const watchers = new Set<() => void>();
  child.stdout.on("data", (chunk: Buffer) => {
    stdout += chunk.toString();
    chunks.push(chunk);
    for (const watcher of watchers) watcher();
  });
  child.stderr.on("data", (chunk: Buffer) => {
    stderr += chunk.toString();
  });
  // A command may exit without reading its input, which must not fail the test's process.
  child.stdin.on("error", () => undefined);
  child.stdin.end(input);
  const ended = new Promise<Outcome>((resolve) =>
    child.once("close", (code) => resolve({ code, stdout, bytes: Buffer.concat(chunks), ...splitStderr(stderr) })),
  );
  const lines = (count: number): Promise<string[]> =>
    new Promise((resolve, reject) => {
      const check = (): void => {
        const found = stdout.split("\n").slice(0, -1);
        if (found.length < count) return;
        watchers.delete(check);
        resolve(found);
      };
      watchers.add(check);
      ended.then(({ code }) => reject(new Error(`${args.join(" ")} exited with code ${code}: ${stderr}`)));
      check();
    });
  return { child, ended, lines };
}
