import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { repositoryRoot } from "../support/repository.ts";

const HOLDFAST = join(repositoryRoot(), "bin", "holdfast.js");
const LIBRARY = pathToFileURL(join(repositoryRoot(), "esm", "index.js")).href;
const PRINT_BROKERS = ["sh", "-c", 'echo "{\\"bootstrapServers\\":\\"$KAFKA_BROKERS\\"}"; cat'];
const START = { jsonrpc: "2.0", id: 1, method: "start", params: { protocol: 1 } };

interface Kind {
  /** Arguments of Node. The program prints a line of JSON with the addresses, and stops when its input ends. */
  readonly args: readonly string[];
  readonly input?: string;
  /** Whether only a signal stops the program. */
  readonly needsSignal?: boolean;
}

function embedded(mode: string): Kind {
  const program = `
    import { Holdfast } from ${JSON.stringify(LIBRARY)};
    const cluster = await Holdfast.start({ mode: "${mode}" });
    console.log(JSON.stringify({ bootstrapServers: cluster.bootstrapServers }));
    process.stdin.on("end", () => cluster.stop()).resume();`;
  return { args: ["--input-type=module", "--eval", program] };
}

/** The ways to start a cluster for tests. The first two differ most. */
export const KINDS: Readonly<Record<string, Kind>> = {
  bindings: { args: [HOLDFAST, "control"], input: `${JSON.stringify(START)}\n` },
  up: { args: [HOLDFAST, "up", "--any-port", "--json"], needsSignal: true },
  exec: { args: [HOLDFAST, "exec", "--any-port", "--", ...PRINT_BROKERS] },
  "embedded in-process": embedded("in-process"),
  "embedded processes": embedded("processes"),
};

export interface TestCluster {
  readonly bootstrapServers: string;
  /** Ids of all the cluster's processes. */
  readonly pids: readonly number[];
  stop(): Promise<void>;
}

export async function startCluster({ args, input = "", needsSignal }: Kind, scratch: string): Promise<TestCluster> {
  const env = { ...process.env, XDG_RUNTIME_DIR: scratch, KAFKA_BROKERS: "" };
  const child = spawn(process.execPath, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit");
  child.stdin.write(input);
  const { value: line } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
  if (line === undefined) throw new Error(`The cluster did not start: ${args.join(" ")}`);
  const ready = JSON.parse(line);
  return {
    bootstrapServers: (ready.result ?? ready).bootstrapServers,
    pids: processTree(child),
    async stop() {
      if (needsSignal === true) child.kill("SIGTERM");
      child.stdin.end();
      await exited;
    },
  };
}

function processTree({ pid }: ChildProcess): number[] {
  const table = execFileSync("ps", ["-A", "-o", "pid=,ppid="], { encoding: "utf8" }).trim().split("\n");
  const pairs = table.map((row) => row.trim().split(/\s+/).map(Number));
  const tree = [pid as number];
  for (const parent of tree) tree.push(...pairs.filter((pair) => pair[1] === parent).map(([child]) => child));
  return tree;
}
