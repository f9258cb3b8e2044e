import { hostname } from "node:os";
import { PROCESS_FILES } from "./config-files.ts";

/** Returns this machine's name, with its domain if /etc/hosts has one, as in a pod. A name server could delay the start. */
export function canonicalHostName(): string {
  const hosts = PROCESS_FILES.read("/etc/hosts");
  return canonicalName(hostname(), "text" in hosts ? hosts.text : "");
}

export function canonicalName(name: string, hosts: string): string {
  const entries = hosts.split("\n").map((line) => line.replace(/#.*/, "").trim().split(/\s+/).slice(1));
  const canonical = entries.find((names) => names.includes(name))?.[0];
  return canonical?.startsWith(`${name}.`) ? canonical : name;
}
