// Replays test/interop/image-tools.txt. A call starts with "$" or "*", and may be followed by its input ("<"), a pattern
// for the lines to compare ("?"), its standard output ("|") and an exit code other than 0.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { committedOffsets } from "../../src/admin/groups/groups.ts";
import { startCluster, until, withAdmin } from "./cluster.ts";
import type { KafkaTools } from "./java.ts";

export type ToolRunner = (words: readonly string[], input: string) => Promise<{ code: number; output: string }>;

const CLASSES: Record<string, string> = {
  acls: "AclCommand",
  "broker-api-versions": "BrokerApiVersionsCommand",
  cluster: "ClusterTool",
  configs: "ConfigCommand",
  "console-consumer": "consumer.ConsoleConsumer",
  "console-producer": "ConsoleProducer",
  "consumer-groups": "consumer.group.ConsumerGroupCommand",
  "get-offsets": "GetOffsetShell",
  "metadata-quorum": "MetadataQuorumCommand",
  topics: "TopicCommand",
};
const RENAMED_IN_4: Record<string, string> = { "--broker-list": "--bootstrap-server", "--whitelist": "--include" };
const FILES: Record<string, string> = {
  "client.properties": "security.protocol=PLAINTEXT\nclient.id=script\nrequest.timeout.ms=20000\n",
  "topic.properties": "retention.bytes=5000000\n",
  "offsets.csv": "audit.log,0,2\norders,2,99\n",
};
const PROPERTIES = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
  // Each call must see the changes of the previous one.
  "holdfast.strict": "false",
};

export function realTools(tools: KafkaTools): ToolRunner {
  return async ([name, ...words], input) => {
    const args = words.map((word) => RENAMED_IN_4[word] ?? word);
    const { code, output } = await tools.outcome(`org.apache.kafka.tools.${CLASSES[name]}`, args, input);
    // A tool may report the exception with which the test's JVM intercepts its exit.
    return { code, output: output.replace(/^.*null\nTools\$Ended[\s\S]*/m, "") };
  };
}

/**
 * Returns the calls of a transcript. Sorts what Kafka's tools print in the order of a hash table, and omits the
 * warnings of version 4 about the spellings of version 3.
 */
export function comparable(transcript: string): string[] {
  const sorted = (text: string, separator: string): string => text.split(separator).sort().join(separator);
  return transcript
    .replace(/^\| .* is deprecated and will be removed .*\n/gm, "")
    .replace(/(?<=Configs: ).*/g, (list) => sorted(list, ","))
    .replace(/(?<=Quota configs .* are ).*/g, (list) => sorted(list, ", "))
    .replace(/(^\| +\t\(principal.*\n)+/gm, (list) => `${sorted(list.replaceAll("  \t", " \t").trim(), "\n")}\n`)
    .replace(/(^\| (billing|peek)\b.*\n)+/gm, (list) => `${sorted(list.trim(), "\n")}\n`)
    .split(/^(?=[$*] )/m)
    .map((call) => {
      const [head, ...sections] = call.split(/^(?=\| (?:Topic:|Dynamic configs|\w+ ACLs for))/m);
      return head + sections.sort().join("");
    });
}

/** Makes the calls of `transcript` on a new cluster, and returns it with their outcomes. */
export async function replay(transcript: string, run: ToolRunner): Promise<string> {
  const [header, ...calls] = transcript.split(/^(?=[$*] )/m);
  const cluster = await startCluster({ engine: "holdfast", brokers: 1, properties: PROPERTIES });
  const folder = mkdtempSync(join(tmpdir(), "holdfast-tools-"));
  const results = [header];
  const make = async (some: readonly string[]): Promise<void> => {
    for (const call of some) results.push(await makeCall(call, run, cluster.bootstrapServers, folder));
  };
  try {
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
    const firstWithMember = calls.findIndex((call) => call.includes("--state stable"));
    await make(calls.slice(0, firstWithMember));
    await withAdmin(cluster, (admin) => withMember(admin, () => make(calls.slice(firstWithMember))));
    return results.join("");
  } finally {
    rmSync(folder, { recursive: true });
    await cluster.stop();
  }
}

/** Runs `work` while the group "live" has a member. */
async function withMember(admin: Admin, work: () => Promise<void>): Promise<void> {
  const options = { fromBeginning: false, follow: true, assignors: ["range" as const] };
  const member = new GroupReader(admin, "live", "notes", await recordPorts(), options);
  const reading = member.read(() => true);
  try {
    await until("the member commits", 30_000, async () => (await committedOffsets(admin, "live")).size > 0);
    await work();
  } finally {
    member.stop();
    await reading;
  }
}

async function makeCall(call: string, run: ToolRunner, servers: string, folder: string): Promise<string> {
  const given = call.split("\n").filter((line) => /^[$*<?] /.test(line));
  const after = (mark: string): string | undefined => given.find((line) => line[0] === mark)?.slice(2);
  const line = given[0].slice(2);
  const words = (/SERVERS|:PORT/.test(line) ? line : `${line} --bootstrap-server SERVERS`)
    .split(" ")
    .map((word) =>
      word in FILES
        ? join(folder, word)
        : word.replace("SERVERS", servers).replace(":PORT", servers.replace(/.*:/, ":")),
    );
  const { code, output } = await run(words, JSON.parse(after("<") ?? '""'));
  const wanted = new RegExp(after("?") ?? "");
  const lines = output
    .replaceAll(servers, "SERVERS")
    .replace(/(?<="CONTROLLER:\/\/)[^"]+/g, "…")
    .replace(/(?<=SERVERS {2}\(1\)) +/, " ")
    .replace(/(?<=TopicId: |Cluster ID: |Time:)[\w-]+|[\da-f]{8}-[\da-f-]{27}/g, "…")
    .split(/(?<=\n)/)
    .filter((each) => each !== "" && wanted.test(each))
    .map((each) => `| ${each}`.trimEnd());
  return `${[...given, ...lines, ...(code === 0 ? [] : [`exit ${code}`])].join("\n")}\n`;
}
