import { exec } from "node:child_process";
import { withoutShellCluster } from "../../admin/client/shell-cluster.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Plan } from "../plan/plan.ts";

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
/** A setup may migrate a database or build the program. */
const SETUP_TIMEOUT_MS = 600_000;
const ADVICE = { check: "It must succeed even before the program has stored anything.", setup: "" };

/**
 * Runs the shell command of an option, and returns its standard output. The command reaches the dependencies directly,
 * so no fault affects it. Throws a usage `Failure` if it fails.
 */
export function runShell(plan: Plan, option: "check" | "setup", variables: NodeJS.ProcessEnv = {}): Promise<string> {
  const { cwd, signal, nameOf } = plan;
  const command = plan[option] as string;
  const env = { ...withoutShellCluster(), ...plan.env, ...variables };
  for (const { variable, value } of plan.dependencies) if (variable !== null) env[variable] = value;
  const timeout = option === "setup" ? SETUP_TIMEOUT_MS : plan.patienceMs;
  return new Promise((resolve, reject) => {
    exec(command, { cwd, env, signal, timeout, maxBuffer: MAX_OUTPUT_BYTES }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      if (signal?.aborted) return reject(signal.reason);
      const end = error.killed ? `did not end within ${timeout / 1000} s` : `failed with code ${error.code}`;
      const text = `${nameOf(option)} ${end}: ${stderr.trim().slice(-500) || command}`;
      reject(new Failure(text, ADVICE[option], ExitCode.usage));
    }).stdin?.end();
  });
}
