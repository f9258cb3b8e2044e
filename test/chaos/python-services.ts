import { join } from "node:path";
import type { ChaosOptions } from "../../src/chaos/options.ts";
import { pythonPackages, pythonPath } from "../support/tools.ts";
import { SERVICES } from "./samples.ts";

/** Returns the command and environment of a sample service in Python. */
export async function pythonService(file: string, variant: string): Promise<Pick<ChaosOptions, "command" | "env">> {
  const packages = await pythonPackages(join(SERVICES, "requirements.txt"));
  return { command: ["python3", join(SERVICES, file), variant], env: pythonPath(packages) };
}
