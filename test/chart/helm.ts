import assert from "node:assert/strict";
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));
export const CHART = join(ROOT, "deploy/helm/holdfast");

/** Kubernetes objects by KIND/NAME. */
// biome-ignore lint/suspicious/noExplicitAny: Kubernetes' types would be a large dependency.
export type Manifests = Record<string, any>;

const scratch = mkdtempSync(join(tmpdir(), "holdfast-chart-"));
after(() => rmSync(scratch, { recursive: true, force: true }));

/** Writes executable files, by default into a new folder, and returns the folder. */
export function folderWith(files: Record<string, string>, folder = mkdtempSync(join(scratch, "f"))): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o700 });
  }
  return folder;
}

export function outputOf({ status, stdout, stderr, error }: SpawnSyncReturns<string>): string {
  assert.equal(status, 0, error?.message ?? stdout + stderr);
  return stdout;
}

/** Runs Helm without the user's cluster and settings. */
export function helm(args: readonly string[], values: object): SpawnSyncReturns<string> {
  const home = folderWith({ "values.json": JSON.stringify(values) });
  const env = { PATH: process.env.PATH, HOME: home };
  return spawnSync("helm", [...args, "--values", join(home, "values.json")], { encoding: "utf8", env });
}

/** Returns the files that a broker's pod gets from its annotations and from the ConfigMaps among `manifests`. */
export function filesOf(pod: Manifests, manifests: Manifests): Record<string, string> {
  const files: Record<string, string> = {};
  const { sources } = pod.spec.volumes.find(({ name }: Manifests) => name === "config").projected;
  for (const { configMap, downwardAPI } of sources) {
    const data = manifests[`ConfigMap/${configMap?.name}`]?.data ?? {};
    for (const { key, path } of configMap?.items ?? Object.keys(data).map((key) => ({ key, path: key })))
      if (key in data) files[path] = data[key];
    for (const { path, fieldRef } of downwardAPI?.items ?? [])
      files[path] = pod.metadata.annotations[fieldRef.fieldPath.split("'")[1]];
  }
  return files;
}

export const podOf = (manifests: Manifests): Manifests => manifests["StatefulSet/a-holdfast"].spec.template;

/**
 * Writes `files` and those of a broker's pod below a new folder, and returns the pod's command for that folder. `adapt`
 * changes the pod's own files and variables.
 */
export function preparePod(
  manifests: Manifests,
  id: number,
  files: Record<string, string>,
  adapt = (text: string): string => text,
): { program: string; args: string[]; env: NodeJS.ProcessEnv; root: string } {
  const root = folderWith({ "run/holdfast/ready": "", ...files });
  const moved = (text: string): string =>
    adapt(text).replace(/\/(etc\/holdfast|run\/holdfast|var\/lib\/kafka)/g, `${root}$&`);
  for (const [name, text] of Object.entries(filesOf(podOf(manifests), manifests)))
    folderWith({ [`etc/holdfast/config/${name}`]: moved(text) }, root);
  const [container] = podOf(manifests).spec.containers;
  const env: NodeJS.ProcessEnv = { PATH: `${root}/bin:${process.env.PATH}`, HOME: root };
  for (const { name, value = "from-a-secret" } of container.env) env[name] = moved(value);
  Object.assign(env, { POD_NAME: `a-holdfast-${id}`, MEMORY_LIMIT_MB: "1024" });
  const [program, ...args] = container.command.map(moved);
  return { program, args, env, root };
}

/** Returns the objects of the release `a`. A second chart converts them to JSON. */
export function render(values: object, chart = CHART): Manifests {
  const documents = outputOf(helm(["template", "a", chart], values)).split(/^---$/m);
  const converter = folderWith({
    "Chart.yaml": "{ apiVersion: v2, name: converter, version: 1.0.0 }",
    "templates/all.yaml": "{{ range .Values.documents }}\n---\njson: {{ fromYaml . | toJson }}\n{{ end }}",
  });
  const lines = outputOf(helm(["template", converter], { documents })).match(/(?<=^json: )\{".*/gm) ?? [];
  const objects = lines.map((line) => JSON.parse(line));
  return Object.fromEntries(objects.map((each) => [`${each.kind}/${each.metadata.name}`, each]));
}
