import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, before, describe, type TestContext, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Outcome } from "../support/main-process.ts";
import { BUCKET, S3_KEYS, type S3Server, startS3Server } from "../support/s3-server.ts";
import { toolSkipReason } from "../support/tools.ts";

const cli = await CommandLine.open();
after(() => cli.close());

function variables(endpoint: string): Record<string, string> {
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: "",
    AWS_ACCESS_KEY_ID: S3_KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: S3_KEYS.secretAccessKey,
    AWS_SESSION_TOKEN: "",
    AWS_REGION: "us-east-1",
  };
}

function run(endpoint: string, args: string[], changes: Record<string, string> = {}) {
  return cli.run(["backup", ...args], "", { ...variables(endpoint), ...changes });
}

describe("backups on an S3 server", { skip: toolSkipReason("micromamba", "--version") }, () => {
  let server: S3Server;
  let cluster: Holdfast;
  const create = (place: string): string[] => ["create", place, "--bootstrap-server", cluster.bootstrapServers];
  const json = async (args: string[], endpoint = server.endpoint) => {
    const { code, stdout, stderr } = await run(endpoint, [...args, "--json"]);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  };
  const assertFails = async (args: string[], expected: RegExp, changes = {}): Promise<void> => {
    const { code, stdout, stderr } = await run(server.endpoint, args, changes);
    assert.match(stdout + stderr, expected);
    assert.equal(code, 1);
  };
  const keysIn = async (prefix: string): Promise<string[]> =>
    (await server.keys()).filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));

  /** Starts a proxy for the server that asks `decide` about each request. Returns its address. */
  async function proxy(context: TestContext, decide: (line: string) => Promise<"pass" | "busy" | "reset">) {
    const front = createServer(async (incoming, outgoing) => {
      const { method, url, headers } = incoming;
      const decision = await decide(`${method} ${url}`);
      if (decision === "reset") outgoing.destroy();
      else if (decision === "busy") outgoing.writeHead(503).end("<Code>SlowDown</Code>");
      else {
        const forwarded = request(server.endpoint + url, { method, headers }, (response) =>
          response.pipe(outgoing.writeHead(response.statusCode as number, response.headers)),
        );
        incoming.pipe(forwarded);
      }
    }).listen(0, "127.0.0.1");
    await once(front, "listening");
    context.after(() => front.close().closeAllConnections());
    return `http://127.0.0.1:${(front.address() as AddressInfo).port}`;
  }

  before(async () => {
    server = await startS3Server();
    cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
    await cluster.produce(
      "orders",
      Array.from({ length: 60 }, (_, index) => `${index}`.padEnd(100_000)),
    );
  });
  after(() => Promise.all([cluster?.stop(), server?.stop()]));

  test("a backup copies only new records, restores them all, and names a damaged object", async (context) => {
    const place = `s3://${BUCKET}/team/kafka`;
    assert.ok((await json(create(place))).copiedBytes > 6e6);
    await cluster.produce("orders", ["one more"]);
    const { copiedBytes, removed } = await json([...create(`${place}/`), "--keep", "1"]);
    assert.ok(copiedBytes < 100);
    assert.deepEqual(removed, [1]);
    const keys = await keysIn("team/kafka/");
    assert.deepEqual(
      keys.filter((key) => !/^(objects|catalogue)\//.test(key)),
      ["backups/000001.json", "backups/000002.json", "holdfast-backup.json"],
    );
    assert.deepEqual((await json(["verify", place])).problems, []);

    const dataDir = join(cli.scratch, "restored");
    await json(["restore", place, "--data-dir", dataDir]);
    const restored = await Holdfast.start({ brokers: 1, dataDir });
    context.after(() => restored.stop());
    const texts = async (from: Holdfast) => (await from.records("orders")).map((record) => record.text());
    assert.deepEqual(await texts(restored), await texts(cluster));

    for (const key of keys.filter((each) => each.startsWith("objects/")))
      if ((await server.get(`team/kafka/${key}`)).length > 1e6) await server.put(`team/kafka/${key}`, "other");
    await assertFails(["verify", place], /orders-0: objects\/\w+ is damaged/);
  });

  test("a backup survives requests that fail, and excludes a second writer", async (context) => {
    const place = `s3://${BUCKET}/flaky`;
    const seen = new Set<string>();
    let second: Promise<Outcome> | undefined;
    const endpoint = await proxy(context, async (line) => {
      if (!seen.has(line)) return seen.add(line).size % 2 === 0 ? "busy" : "reset";
      if (/^PUT .*\/objects\//.test(line)) {
        second ??= cli.start(["backup", ...create(place)], "", variables(server.endpoint)).ended;
        await second;
      }
      return "pass";
    });
    await json(create(place), endpoint);
    assert.match((await second)?.stderr ?? "", /Another backup is writing to s3:\/\/segments\/flaky\//);
    assert.deepEqual((await json(["verify", place])).problems, []);
    assert.equal((await json(create(place))).id, 2);
  });

  test("wrong credentials, a missing bucket and a prefix in other use are named", async () => {
    await assertFails(create(`s3://${BUCKET}/a`), /status 403.*AWS_SECRET_ACCESS_KEY/s, { AWS_SECRET_ACCESS_KEY: "x" });
    await assertFails(create("s3://absent/a"), /Create the bucket absent/);
    await assertFails(["list", "s3://absent/a"], /Create the bucket absent/);
    await assertFails(["list", `s3://${BUCKET}/empty`], /s3:\/\/segments\/empty\/ contains no backups/);
    await server.put("photos/objects/cat.jpg", "cat");
    await assertFails(create(`s3://${BUCKET}/photos`), /it contains objects\/cat\.jpg, but no holdfast-backup\.json/);
    assert.deepEqual(await keysIn("photos/"), ["objects/cat.jpg"]);
  });
});
