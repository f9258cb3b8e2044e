// Checks `config` and `seed` with the code of the new image.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { release } from "./release.mjs";

const cwd = import.meta.dirname;

/** @type {() => string[]} */
export function checkConfigAndSeed() {
  const { stdout, stderr } = spawnSync("holdfast", ["doctor", "--container", "--config=config.properties", "--json"], {
    cwd,
    env: { PATH: process.env.PATH, HOLDFAST_SEED_FILE: "seed.json" },
    encoding: "utf8",
  });
  if (!stdout) throw new Error(`The values cannot be checked: ${stderr}`);
  /** @type {{ level: string, what: string, detail: string }[]} */
  const findings = JSON.parse(stdout);
  // The other obstacles concern what this pod lacks, such as data and listeners.
  const names = readFileSync(`${cwd}/config.properties`, "utf8").match(/^[^#=\s]+=/gm) ?? [];
  const refusals = findings
    .filter(({ level, what }) => level === "obstacle" || what === "seed")
    .map(({ what, detail }) => (what === "seed" ? `seed: ${detail}` : detail))
    .map((detail) => detail.replace(/HOLDFAST_SEED_FILE seed\.json(, line \d+)?/, "seed"))
    .filter((detail) => ["seed:", ...names].some((start) => detail.startsWith(start)));
  return refusals.length > 0 ? refusals : checkReplicas();
}

/**
 * A pod would wait for the missing brokers, and never become ready.
 * @type {() => string[]}
 */
function checkReplicas() {
  /** @type {{ topics?: (string | { name: string, replicationFactor?: number })[] }} */
  const { topics = [] } = JSON.parse(readFileSync(`${cwd}/seed.json`, "utf8"));
  return topics.flatMap((topic) => {
    const [name, , given] = typeof topic === "string" ? topic.split(":") : [topic.name, 0, topic.replicationFactor];
    const count = Number(given || release.replicationFactor);
    if (count <= release.replicas) return [];
    const source = given ? "its replication factor" : "default.replication.factor";
    return `seed: topic ${name} needs ${count} brokers, but replicaCount is ${release.replicas}. Lower ${source}.`;
  });
}
