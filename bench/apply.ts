import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Holdfast } from "../src/index.ts";
import { MAIN } from "../test/support/main-process.ts";

const TOPICS = 2000;
const ACLS_PER_TOPIC = 5;
const ROUNDS = 5;
const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

/** Times of whole commands, in s. */
export interface ApplyTimes {
  readonly creation: number;
  /** `topic list` and `acl list`. */
  readonly listing: number;
  readonly jsonPlan: number;
  readonly yamlPlan: number;
}

/** Creates 2,000 topics and 10,000 ACLs from a file, and then plans with --prune and lists them, in turns. */
export async function applyTimes(): Promise<ApplyTimes> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "holdfast-bench-"));
  await using cluster = await Holdfast.start({ brokers: 1, mode: "processes", properties: AUTHORIZER });
  const run = async (...args: string[]): Promise<{ seconds: number; stdout: string }> => {
    const [startMs, target] = [performance.now(), ["--bootstrap-server", cluster.bootstrapServers]];
    const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...args, ...target], { maxBuffer: 2 ** 28 });
    return { seconds: (performance.now() - startMs) / 1000, stdout };
  };
  const plan = async (path: string): Promise<number> => {
    const { seconds, stdout } = await run("apply", path, "--prune", "--dry-run");
    assert.match(stdout, /^The cluster matches/);
    return seconds;
  };
  const names = Array.from({ length: TOPICS }, (_, at) => `shop.topic-${at}`);
  const topics = names.map((name) => ({ name, partitions: 1, configs: { "retention.ms": 86_400_000 } }));
  const acls = names.flatMap((topic, at) =>
    Array.from({ length: ACLS_PER_TOPIC }, (_, more) => ({
      principal: `User:app-${(at + more) % 300}`,
      operation: "read",
      topic,
    })),
  );
  const [json, yaml] = ["json", "yaml"].map((type) => join(folder.path, `cluster.${type}`));
  await writeFile(json, JSON.stringify({ owns: ["shop."], topics, acls }, null, 2));
  const { seconds: creation } = await run("apply", json);
  await writeFile(yaml, (await run("export", "--prefix", "shop.")).stdout);
  const rounds: number[][] = [];
  for (let round = 0; round < ROUNDS; round++)
    rounds.push([
      (await run("topic", "list")).seconds + (await run("acl", "list")).seconds,
      await plan(json),
      await plan(yaml),
    ]);
  const [listing, jsonPlan, yamlPlan] = [0, 1, 2].map(
    (at) => rounds.map((each) => each[at]).sort((a, b) => a - b)[ROUNDS >> 1],
  );
  return { creation, listing, jsonPlan, yamlPlan };
}
