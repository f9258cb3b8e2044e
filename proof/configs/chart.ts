import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { repositoryRoot } from "../../test/support/repository.ts";
import type { NodeConfig, Settings } from "./node-config.ts";
import { configFromScript } from "./start-script.ts";

const FILE_ANNOTATION = "files.holdfast/";
/** The chart's own switches for a cluster in plaintext, which the loopback site needs. */
const VALUES = "tls.enabled=false,auth.enabled=false";

interface Pod {
  readonly metadata: { readonly annotations: Settings };
  readonly spec: {
    readonly containers: readonly {
      readonly command: readonly string[];
      readonly env: readonly { readonly name: string; readonly value?: string }[];
      readonly resources: { readonly limits: { readonly memory: string } };
    }[];
  };
}

export function hasHelm(): boolean {
  return spawnSync("helm", ["version"]).status === 0;
}

/** Returns the config that the Helm chart gives a pod. The pods count from 0, so node 1 gets that of the first. */
export function chartConfig(id: number, folder: string): NodeConfig {
  const { metadata, spec } = renderPod(folder);
  const moved = (text: string): string => text.replace(/\/(etc|run)\/holdfast/g, (path) => folder + path);
  for (const path of ["/etc/holdfast/config", "/run/holdfast"]) mkdirSync(moved(path), { recursive: true });
  for (const [name, text] of Object.entries(metadata.annotations)) {
    if (name.startsWith(FILE_ANNOTATION))
      writeFileSync(moved(`/etc/holdfast/config/${name.slice(FILE_ANNOTATION.length)}`), moved(text));
  }
  const [{ command, env, resources }] = spec.containers;
  const variables = {
    ...Object.fromEntries(env.flatMap(({ name, value }) => (value === undefined ? [] : [[name, moved(value)]]))),
    POD_NAME: `proof-holdfast-${id - 1}`,
    MEMORY_LIMIT_MB: String(megabytesOf(resources.limits.memory)),
  };
  return configFromScript(moved(command[1]), variables, folder);
}

/** Runs Helm without the user's cluster and settings. */
function renderPod(home: string): Pod {
  const chart = join(repositoryRoot(), "deploy", "helm", "holdfast");
  const args = ["template", "proof", chart, "--set", VALUES, "--show-only", "templates/statefulset.yaml"];
  const text = execFileSync("helm", args, { encoding: "utf8", env: { PATH: process.env.PATH, HOME: home } });
  return parse(text).spec.template;
}

function megabytesOf(quantity: string): number {
  const [, number, unit] = /^(\d+)(Mi|Gi)$/.exec(quantity) ?? [];
  if (unit === undefined) throw new Error(`The chart's memory limit is ${quantity}, but must be in Mi or Gi.`);
  return Number(number) * (unit === "Gi" ? 1024 : 1);
}
