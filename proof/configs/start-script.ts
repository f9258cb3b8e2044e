import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type NodeConfig, parseSettings, type Settings } from "./node-config.ts";

const RECORDER = `#!/usr/bin/env node
console.log(JSON.stringify({ args: process.argv.slice(2), environment: process.env }));
`;

/** Runs a container's start script up to its `holdfast serve`, and returns what that command would get. */
export function configFromScript(script: string, variables: Settings, folder: string): NodeConfig {
  const programs = join(folder, "bin");
  mkdirSync(programs);
  writeFileSync(join(programs, "holdfast"), RECORDER, { mode: 0o700 });
  symlinkSync(process.execPath, join(programs, "node"));
  const env = { ...variables, PATH: programs + delimiter + process.env.PATH };
  const output = execFileSync("bash", [script], { env, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
  const recorded = JSON.parse(output) as { args: string[]; environment: Settings };
  const [command, ...args] = recorded.args;
  if (command !== "serve") throw new Error(`${script} runs holdfast ${command}, not holdfast serve.`);
  const at = args.indexOf("--config");
  const file = at < 0 ? null : parseSettings(readFileSync(args.splice(at, 2)[1], "utf8"));
  // Only commands read KAFKA_BROKERS, and its hosts exist only among the containers.
  const { PATH: _path, KAFKA_BROKERS: _brokers, ...environment } = recorded.environment;
  return { file, environment, args };
}
