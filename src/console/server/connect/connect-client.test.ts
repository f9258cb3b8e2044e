import assert from "node:assert/strict";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { after, before, type TestContext, test } from "node:test";
import { mockService, ok, type Reply } from "../mock-service.test.support.ts";
import { ConnectClient } from "./connect-client.ts";
import { RECORDED } from "./recorded-replies.test.support.ts";

/** Configs with their secrets hidden, as the console shows them. */
const SHOWN_SECRETS = {
  "database.password": "••••",
  "value.converter.basic.auth.user.info": "••••",
  "azure.accountKey": "••••",
  "connection.url": "jdbc:postgresql://db/shop?user=app&password=••••&ssl=true",
  "connection.uri": "mongodb://app:••••@db:27017/shop",
  "oracle.url": "jdbc:oracle:thin:app/••••@db:1521/shop",
  "sqlserver.url": "jdbc:sqlserver://db:1433;Password=••••;encrypt=true",
  headers: "Accept: text/plain,Authorization: ••••",
};
const PLAIN = { "connector.class": "FileStreamSource", file: "/tmp/a", "key.converter.url": "http://registry:8081/a" };
const CONFIG = { ...PLAIN, ...JSON.parse(JSON.stringify(SHOWN_SECRETS).replaceAll("••••", "can@ry")) };
const STATUS = {
  name: "files",
  type: "source",
  connector: { state: "RUNNING", worker_id: "w:8083" },
  tasks: [{ id: 0, state: "FAILED", worker_id: "w:8083", trace: "java.io.IOException: db://a:canary@b" }],
};

let server: Server;
let connect: ConnectClient;
const received: { readonly line: string; readonly body: string; readonly authorization: string | undefined }[] = [];

/** Starts a server that responds like Kafka Connect 4.3.1. */
before(async () => {
  server = createServer((request, response) => {
    let body = "";
    request.on("data", (chunk: Buffer) => {
      body += chunk.toString();
    });
    request.on("end", () => {
      const line = `${request.method} ${request.url}`;
      received.push({ line, body, authorization: request.headers.authorization });
      const reply = (status: number, answer?: object) => {
        response.writeHead(status, { "Content-Type": "application/json" });
        response.end(answer === undefined ? "" : JSON.stringify(answer));
      };
      if (line === "GET /connectors?expand=status") reply(200, { files: { status: STATUS } });
      else if (line === "GET /connectors/files/status") reply(200, STATUS);
      else if (line === "GET /connectors/files/config") reply(200, CONFIG);
      else if (line.endsWith("/config/validate")) {
        const errors = (JSON.parse(body) as { file?: string }).file === "" ? ["File must not be empty."] : [];
        reply(200, { error_count: errors.length, configs: [{ value: { name: "file", errors } }] });
      } else if (line === "PUT /connectors/files/pause") reply(202);
      else if (line === "PUT /connectors/files/config") reply(200, {});
      else if (line.startsWith("POST /connectors/files/restart")) reply(202, STATUS);
      else reply(404, { error_code: 404, message: "Connector gone not found" });
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  connect = new ConnectClient(new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
});
after(() => server.close());

test("a running connector with a failed task is reported with both states and the stack trace", async () => {
  const [{ name, state, tasks }] = await connect.list();
  assert.deepEqual(
    [name, state, tasks[0].state, tasks[0].trace],
    ["files", "RUNNING", "FAILED", "java.io.IOException: db://a:••••@b"],
  );
});

test("saving a config with hidden secrets keeps the secrets unchanged", async () => {
  const { config } = await connect.describe("files");
  assert.deepEqual(config, { ...PLAIN, ...SHOWN_SECRETS });
  assert.deepEqual(await connect.configure("files", { ...config, file: "/tmp/b" }), []);
  const { body } = received.findLast(({ line }) => line === "PUT /connectors/files/config") ?? { body: "" };
  assert.deepEqual(JSON.parse(body), { ...CONFIG, file: "/tmp/b" });
});

test("an edited value that is still partly masked is rejected, because it would overwrite the secret", async () => {
  assert.deepEqual(await connect.configure("files", { "connection.uri": "mongodb://app:••••@other/shop" }), [
    { name: "connection.uri", message: "To change this value, replace •••• with the secret." },
  ]);
});

test("the password in the address may contain a percent sign", async () => {
  await new ConnectClient(new URL(connect.shownUrl.replace("//", "//a:50%zz@"))).list();
  assert.equal(received.at(-1)?.authorization, `Basic ${btoa("a:50%zz")}`);
});

test("an invalid config is reported by name and leaves the connector unchanged", async () => {
  const before = received.length;
  assert.deepEqual(await connect.configure("files", { file: "" }), [
    { name: "file", message: "File must not be empty." },
  ]);
  assert.deepEqual(await connect.create("new", {}), [{ name: "connector.class", message: "It is required." }]);
  const changes = received.slice(before).filter(({ line }) => /^(POST|PUT) \/connectors/.test(line));
  assert.deepEqual(changes, []);
});

test("restarting a connector also restarts all its tasks", async () => {
  await connect.act("files", "pause");
  await connect.act("files", "restart");
  assert.match(received.at(-1)?.line ?? "", /restart\?includeTasks=true&onlyFailed=false$/);
});

test("errors contain Kafka Connect's address and its error message", async () => {
  await assert.rejects(connect.describe("gone"), {
    message: /^Kafka Connect at http:\/\/127.*: Connector gone not found$/,
  });
  await assert.rejects(connect.create("a/b", {}), { message: 'Invalid connector name: "a/b".' });
  const unreachable = new ConnectClient(new URL("http://127.0.0.1:9"));
  await assert.rejects(unreachable.list(), {
    message: /^Kafka Connect at http:\/\/127\.0\.0\.1:9 is not responding: /,
  });
});

/** Starts a worker that gives each request's replies in turn, and repeats the last one. */
async function replaying(t: TestContext, replies: Readonly<Record<string, Reply[]>>): Promise<ConnectClient> {
  const service = await mockService(({ line }) => {
    const queue = replies[line] ?? [RECORDED.unknownPlugin];
    return queue.length > 1 ? (queue.shift() as Reply) : queue[0];
  });
  t.after(service.close);
  return new ConnectClient(service.url);
}

const VALIDATE = "PUT /connector-plugins/ShopSource/config/validate";
const SHOP = { "connector.class": "ShopSource" };

test("a validation reports its errors even if it omits the value of a config", async (t) => {
  const client = await replaying(t, { [VALIDATE]: [RECORDED.validation] });
  assert.deepEqual(await client.create("shop", SHOP), [
    { name: "shop.port", message: "Invalid value x for configuration shop.port: Not a number of type INT" },
  ]);
});

test("a config that the plugin declares as a password is hidden, and kept when the config is saved", async (t) => {
  const client = await replaying(t, {
    "GET /connectors/shop/config": [RECORDED.config],
    // A new connector has no status for a moment.
    "GET /connectors/shop/status": [RECORDED.statusOfNew, ok(STATUS)],
    "GET /connector-plugins/ShopSource/config": [RECORDED.definitions],
    [VALIDATE]: [ok({ configs: [] })],
    "PUT /connectors/shop/config": [RECORDED.created],
  });
  const { config } = await client.describe("shop");
  assert.deepEqual(config, { ...SHOP, name: "shop", "shop.login": "••••" });
  assert.deepEqual(await client.configure("shop", config), []);
});

test("a change is retried during a rebalance, but not if the name is taken", async (t) => {
  const message = "Cannot complete request because of a conflicting operation (e.g. worker rebalance)";
  const client = await replaying(t, {
    [VALIDATE]: [ok({ configs: [] })],
    "POST /connectors": [
      { status: 409, answer: { error_code: 409, message } },
      RECORDED.created,
      RECORDED.duplicate,
      RECORDED.created,
    ],
  });
  assert.deepEqual(await client.create("shop", SHOP), []);
  await assert.rejects(client.create("shop", SHOP), { message: /Connector shop already exists$/, advice: "" });
});
