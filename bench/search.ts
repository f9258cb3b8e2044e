import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { type StepRequest, type StepResult, steppedSearch } from "../src/admin/search/stepped-search.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { MAX_MATCHES } from "../src/console/record-search.ts";
import type { Message, SearchRange } from "../src/console/shapes.ts";
import { withAdmin } from "../test/support/cluster.ts";
import { MAIN, startMain } from "../test/support/main-process.ts";
import { cpuSeconds, makeTopic, onCluster } from "./instruments.ts";

const TOPIC = "parcels";
const RECORDS = 1_000_000;
const RECORDS_PER_SEND = 5_000;
const WANTED = 512_345;
const CONDITION = `json.parcel == ${WANTED}`;

/** Processor time and peak resident memory. */
interface Cost {
  readonly seconds: number;
  readonly megabytes: number;
}

/** Measures the search for one of a million JSON records, and its memory with ten million. Needs kcat and GNU time. */
export function searchFigures(engine: EngineName): Promise<Record<string, number>> {
  return onCluster(engine, {}, async (cluster) => {
    const servers = cluster.bootstrapServers;
    const consume = [
      process.execPath,
      MAIN,
      "consume",
      TOPIC,
      "--bootstrap-server",
      servers,
      "--from-beginning",
      "--where",
      CONDITION,
    ];
    await makeTopic(cluster, TOPIC, 6);
    await produce(cluster, 0, RECORDS);
    const kcat = await commandCost([
      "sh",
      "-c",
      `kcat -C -q -e -b ${servers} -t ${TOPIC} | grep -F '"parcel":${WANTED},'`,
    ]);
    const command = await commandCost(consume);
    const server = await consoleCost(servers);
    await produce(cluster, RECORDS, 10 * RECORDS);
    return {
      "search: kcat and grep, processor time": kcat.seconds,
      "search: consume, processor time relative to kcat": command.seconds / kcat.seconds,
      "search: console, processor time relative to kcat": server.seconds / kcat.seconds,
      "search: kcat, memory": kcat.megabytes,
      "search: consume, memory": command.megabytes,
      "search: console, memory": server.megabytes,
      "search: consume, memory with ten times the records": (await commandCost(consume)).megabytes,
      "search: console, memory with ten times the records": (await consoleCost(servers)).megabytes,
    };
  });
}

async function produce(cluster: LocalCluster, from: number, to: number): Promise<void> {
  const parcel = (id: number) => ({
    key: Buffer.from(`parcel-${id}`),
    value: Buffer.from(
      `{"parcel":${id},"state":"shipped","customer":"customer-${id % 9973}","weight":${id % 40}.5,"note":"Leave it at the back door."}`,
    ),
  });
  await withAdmin(cluster, async (admin) => {
    const sender = new RecordSender(admin, TOPIC, await recordPorts(), 0);
    await sender.open();
    for (let first = from; first < to; first += RECORDS_PER_SEND)
      await sender.send(Array.from({ length: RECORDS_PER_SEND }, (_, at) => parcel(first + at)));
  });
}

async function commandCost(command: readonly string[]): Promise<Cost> {
  const { stdout, stderr } = await promisify(execFile)("time", ["--format", "%U %S %M", ...command]);
  assert.equal(JSON.parse(stdout).parcel, WANTED);
  const [user, system, kilobytes] = stderr.trim().split(/\s/).slice(-3).map(Number);
  return { seconds: user + system, megabytes: kilobytes / 1024 };
}

/** Searches as the page does, on a newly started console. */
async function consoleCost(servers: string): Promise<Cost> {
  const { child, lines, ended } = startMain(["console", "--bootstrap-server", servers, "--port", "0"]);
  try {
    const [, url] = (await lines(1))[0].split(" ");
    const post = async <T>(route: string, request: object): Promise<T> => {
      const body = JSON.stringify({ topic: TOPIC, ...request });
      const headers = { "Content-Type": "application/json" };
      return (await fetch(new URL(`/api/messages/${route}`, url), { method: "POST", headers, body })).json() as T;
    };
    const before = cpuSeconds({ brokers: [child] });
    const { ranges } = await post<SearchRange>("range", { from: "oldest" });
    const step = (request: StepRequest) =>
      post<StepResult<Message>>("search", { ...request, filter: { where: [CONDITION] } });
    let keys: unknown[] = [];
    for await (const { found, problems } of steppedSearch(ranges, { isNewestFirst: true, limit: MAX_MATCHES }, step))
      keys = [...problems, ...found.map(({ key }) => key?.text)];
    assert.deepEqual(keys, [`parcel-${WANTED}`]);
    const kilobytes = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1]);
    return { seconds: cpuSeconds({ brokers: [child] }) - before, megabytes: kilobytes / 1024 };
  } finally {
    child.kill();
    await ended;
  }
}
