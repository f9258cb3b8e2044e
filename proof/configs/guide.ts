import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/repository.ts";
import { type NodeConfig, parseSettings } from "./node-config.ts";

const GUIDE = "docs/guide/three-machines.md";

/** Returns the config that the production guide gives a node. */
export function guideConfig(id: number): NodeConfig {
  const guide = readFileSync(join(repositoryRoot(), GUIDE), "utf8");
  const text = /server\.properties' <<EOF\r?\n(.*?\n)EOF/s.exec(guide)?.[1];
  if (text === undefined) throw new Error(`${GUIDE} no longer writes server.properties with <<EOF.`);
  return { file: parseSettings(text.replaceAll("$n", String(id))), environment: {}, args: [] };
}
