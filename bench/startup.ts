import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { pause } from "../src/admin/readiness.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { DEFAULT_OPTIONS } from "../src/cluster/local-cluster.ts";
import { meanWithConfidence, median } from "../test/support/statistics.ts";
import { inTurnsWithBareNode, START_ENVIRONMENT } from "./bare-node.ts";
import { cpuSeconds } from "./instruments.ts";
import { noteTurnsAt } from "./longest-turns.ts";

const STARTS = 7;
const REGISTRY_PAIRS = 24;
/** Time after which brokers have saved what speeds up later starts, in ms. */
const SAVE_MS = 5000;

export async function startupFigures(engine: EngineName): Promise<Record<string, number>> {
  let stayMs = engine === "kafka" ? 0 : SAVE_MS;
  const { bare, samples } = await inTurnsWithBareNode(engine === "kafka" ? 1 : STARTS, async () => {
    const startup = await timeStartup(engine, [], stayMs);
    stayMs = 0;
    return startup;
  });
  const typical = (name: keyof Startup): number => median(samples.map((each) => each[name]));
  return {
    "up --json from an empty directory to its line": typical("seconds"),
    "the same, as a multiple of `node -e 0`": typical("seconds") / bare.seconds,
    "CPU of up until then, as a multiple of `node -e 0`": typical("commandCpuSeconds") / bare.cpuSeconds,
    "CPU of a broker until then, as a multiple of `node -e 0`": typical("brokerCpuSeconds") / bare.cpuSeconds,
  };
}

/**
 * Returns by how much an unused registry increases the processor time of a start, and half of the 95 %
 * interval, in %. Starts with and without it run at the same time, so that other load affects both.
 */
export async function registryStartCost(): Promise<{ mean: number; half: number }> {
  const cost = async (isOn: boolean): Promise<number> => {
    const times = await timeStartup("holdfast", ["--set", `holdfast.schema.registry=${isOn}`]);
    return times.commandCpuSeconds + DEFAULT_OPTIONS.brokers * times.brokerCpuSeconds;
  };
  // The first start saves the brokers' compiled code.
  await cost(true);
  const changes: number[] = [];
  for (let pair = 0; pair < REGISTRY_PAIRS; pair++) {
    const isOnFirst = pair % 2 === 0;
    const [first, second] = await Promise.all([cost(isOnFirst), cost(!isOnFirst)]);
    changes.push(100 * Math.log(isOnFirst ? first / second : second / first));
  }
  return meanWithConfidence(changes);
}

/** Times of a start, from running the command until it prints its ready line, in s. */
interface Startup {
  readonly seconds: number;
  readonly commandCpuSeconds: number;
  /** Mean of the brokers. */
  readonly brokerCpuSeconds: number;
}

async function timeStartup(engine: EngineName, more: string[], stayMs = 0): Promise<Startup> {
  const main = fileURLToPath(new URL("../bin/holdfast.js", import.meta.url));
  const begin = performance.now();
  const child = spawn(process.execPath, [main, "up", "--json", "--any-port", "--engine", engine, ...more], {
    env: START_ENVIRONMENT,
    stdio: ["ignore", "pipe", "ignore"],
  });
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  let line = "";
  try {
    const readyMs = await new Promise<number>((resolve, reject) => {
      child.stdout.setEncoding("utf8").on("data", (text: string) => {
        line += text;
        if (line.includes("\n")) resolve(performance.now() - begin);
      });
      child.once("close", (code) => reject(new Error(`up exited with code ${code}`)));
    });
    const { brokers } = JSON.parse(line);
    const commandCpuSeconds = cpuSeconds({ brokers: [child] });
    const brokerCpuSeconds = cpuSeconds({ brokers }) / brokers.length;
    await noteTurnsAt(brokers);
    await pause(stayMs);
    return { seconds: readyMs / 1000, commandCpuSeconds, brokerCpuSeconds };
  } finally {
    child.kill("SIGTERM");
    await ended;
  }
}
