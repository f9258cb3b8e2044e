import assert from "node:assert/strict";
import { join } from "node:path";
import type { Logged } from "../image/podman.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";
import { eventually, type Release } from "./release.ts";

const TOPICS = ["idempotent", "transactional"];
/** Each partition, as "TOPIC INDEX". */
const PARTITIONS = TOPICS.flatMap((topic) => [0, 1, 2].map((index) => `${topic} ${index}`));

/** The number of records in each of `PARTITIONS`. */
export type Counts = Readonly<Record<string, number>>;

/** The producers of load.py. They end with the node. */
export class Load {
  private readonly program: Logged;

  private constructor(program: Logged) {
    this.program = program;
  }

  /** The producers trust the release's authority and `nextAuthority`. */
  static async start(release: Release, nextAuthority: string): Promise<Load> {
    for (const topic of TOPICS) await release.holdfast("topic", "create", topic, "--partitions=3");
    const script = join(repositoryRoot(), "test", "kubernetes", "load.py");
    const settings = await release.clientSettings();
    settings["ssl.ca.pem"] += nextAuthority;
    const command = ["python3", script, JSON.stringify(settings)];
    return new Load(release.node.spawn(command, pythonPath(await pythonClients())));
  }

  get acknowledged(): Counts {
    const counts = Object.fromEntries(PARTITIONS.map((name) => [name, 0]));
    for (const [, name] of this.program.log.matchAll(/^acknowledged (\w+ \d)/gm)) counts[name]++;
    return counts;
  }

  /** Waits until every partition has acknowledged more records. Throws if any send has failed since the start. */
  async assertContinues(): Promise<void> {
    const before = this.acknowledged;
    await eventually("every partition acknowledges records", async () => {
      assert.equal(this.program.child.exitCode, null, this.program.log.replace(/^acknowledged .*\n/gm, ""));
      const now = this.acknowledged;
      return PARTITIONS.every((name) => now[name] > before[name] + 1);
    });
  }
}

/** Asserts that the partitions have at least these records, once each and in order, and no aborted ones. */
export async function assertStored(release: Release, acknowledged: Counts): Promise<Counts> {
  let counts: Record<string, number> = {};
  // A transaction's markers are written after its commit is acknowledged.
  await eventually(`the partitions have ${JSON.stringify(acknowledged)}`, async () => {
    counts = Object.fromEntries(PARTITIONS.map((name) => [name, 0]));
    for (const topic of TOPICS) {
      // kcat ends at an empty fetch, so fetches must wait less than the producers pause.
      const settings = ["-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=20"];
      const output = await release.kcat("-C", "-e", "-E", "-t", topic, ...settings, "-f", "%t %p:%s\\n");
      for (const [, name, value] of output.matchAll(/^(.+):(.*)$/gm)) assert.equal(value, String(counts[name]++), name);
    }
    return PARTITIONS.every((name) => counts[name] >= acknowledged[name]);
  });
  return counts;
}
