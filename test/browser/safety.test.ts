import assert from "node:assert/strict";
import { request } from "node:http";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type ConsoleServer, serveConsole, serveConsoleForCluster } from "../../src/console/server/serve.ts";
import { startCluster } from "../support/cluster.ts";

// Tests that the console blocks cross-site requests, DNS rebinding and, in read-only mode,
// commands. The tests send requests without a browser, because a browser would block some of them
// itself.

let cluster: LocalCluster;
let server: ConsoleServer;

before(async () => {
  cluster = await startCluster({ brokers: 1 });
  server = await serveConsole(cluster, "127.0.0.1", 0);
});
after(async () => {
  await server.close();
  await cluster.stopNow();
});

interface ReceivedResponse {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: string;
}

function send(
  url: string,
  path: string,
  headers: Record<string, string> = {},
  body?: string,
): Promise<ReceivedResponse> {
  return new Promise((resolve, reject) => {
    const method = body === undefined ? "GET" : "POST";
    const sent = request(new URL(path, url), { method, headers }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      // An event stream never ends, but this test only needs its headers.
      if (response.headers["content-type"] === "text/event-stream") {
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: "" });
        sent.destroy();
        return;
      }
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body: text }));
    });
    sent.once("error", reject);
    sent.end(body);
  });
}

const JSON_TYPE = { "Content-Type": "application/json" };

test("pages, queries and the event stream are served only under loopback host names", async () => {
  for (const path of ["/", "/api/status", "/api/events"]) {
    assert.equal((await send(server.url, path, { Host: "evil.example" })).status, 403, path);
    assert.equal((await send(server.url, path, { Host: "localhost:1234" })).status, 200, path);
  }
});

test("requests from other sites are rejected, even those that browsers send without an Origin header", async () => {
  const body = '{"verb":"kill","broker":1}';
  const cross: Record<string, string>[] = [{ Origin: "http://evil.example" }, { "Sec-Fetch-Site": "cross-site" }];
  for (const headers of cross) {
    assert.equal((await send(server.url, "/api/fault", { ...headers, ...JSON_TYPE }, body)).status, 403);
    assert.equal((await send(server.url, "/api/events", headers)).status, 403);
  }
  // HTML forms on other sites cannot send JSON.
  assert.equal((await send(server.url, "/api/fault", { "Content-Type": "text/plain" }, body)).status, 415);
  assert.equal(cluster.broker(1).state, "running");
});

test("the content security policy allows no inline scripts and no other hosts", async () => {
  const policy = String((await send(server.url, "/")).headers["content-security-policy"]);
  assert.match(policy, /default-src 'none'/);
  assert.match(policy, /script-src 'self'(;|$)/);
  assert.doesNotMatch(policy, /unsafe|https?:/);
});

test("the filter's worker may use eval but has no network access", async () => {
  for (const path of ["/assets/filter-worker-x.js", "/assets/index-x.js", "/filter-worker-x.js"]) {
    const policy = String((await send(server.url, path)).headers["content-security-policy"]);
    if (path.startsWith("/assets/filter")) assert.equal(policy, "default-src 'none'; script-src 'unsafe-eval'");
    else assert.doesNotMatch(policy, /unsafe/);
  }
});

test("/tab/ serves the simulated cluster, whose worker has no network access", async () => {
  assert.equal((await send(server.url, "/tab")).headers.location, "/tab/");
  const page = await send(server.url, "/tab/");
  assert.match(page.body, /^<!doctype html>\n<html data-cluster="\.\.\/"/);
  assert.doesNotMatch(String(page.headers["content-security-policy"]), /unsafe|https?:/);
  const [, release] = /data-release="([^"]+)"/.exec(page.body) ?? [];
  const program = `/tab/releases/${release}/tab-worker.js`;
  const worker = await send(server.url, program);
  assert.equal(worker.headers["content-security-policy"], "default-src 'none'; script-src 'unsafe-eval'");
  // The file is stored compressed, so the server must decompress it for this client.
  assert.match(worker.body, /postMessage/);
  const compressed = await send(server.url, program, { "Accept-Encoding": "br, gzip" });
  assert.equal(compressed.headers["content-encoding"], "gzip");
  for (const path of ["x.js", "..%2fprogram%2fmain.cjs", "%", "releases"])
    assert.equal((await send(server.url, `/tab/${path}`)).status, 404, path);
});

test("the server of a read-only console rejects every command", async () => {
  const readOnly = await serveConsoleForCluster(cluster.bootstrapServers, {
    host: "127.0.0.1",
    port: 0,
    readOnly: true,
  });
  try {
    const topics = ["/api/topics", "/api/topics/x/delete", "/api/messages/send", "/api/messages/resend"];
    for (const path of ["/api/fault", ...topics, "/api/groups/g/reset", "/api/run"]) {
      assert.equal((await send(readOnly.url, path, JSON_TYPE, "{}")).status, 403, path);
    }
    assert.equal((await send(readOnly.url, "/api/topics")).status, 200);
    // Some queries use POST, because they contain an offset for each partition.
    for (const path of ["/api/messages/merged", "/api/messages/range"]) {
      const query = JSON.stringify({ topic: "nowhere", from: "after", positions: [[0, 1]], limit: 1 });
      assert.match((await send(readOnly.url, path, JSON_TYPE, query)).body, /Topic nowhere does not exist/);
      const wrong = await send(readOnly.url, path, JSON_TYPE, '{"topic":"x","from":"after","positions":[[0,-1]]}');
      assert.match(wrong.body, /"field":"positions"/);
    }
  } finally {
    await readOnly.close();
  }
});

test("a console cannot inject faults into a cluster that it did not start", async () => {
  const attached = await serveConsoleForCluster(cluster.bootstrapServers, { host: "127.0.0.1", port: 0 });
  try {
    const response = await send(attached.url, "/api/fault", JSON_TYPE, '{"verb":"kill","broker":1}');
    assert.equal(response.status, 409);
    assert.match(response.body, /holdfast up/);
    assert.equal(cluster.broker(1).state, "running");
  } finally {
    await attached.close();
  }
});

test("access from other hosts requires the token in the printed URL", async () => {
  const open = await serveConsoleForCluster(cluster.bootstrapServers, { host: "0.0.0.0", port: 0 });
  try {
    const url = new URL(open.url);
    assert.equal((await send(open.url, "/api/status")).status, 401);
    const login = await send(open.url, url.pathname + url.search);
    assert.equal(login.status, 303);
    const cookie = String(login.headers["set-cookie"]).split(";")[0];
    const path = `/api/status?pageKey=${String(login.headers.location).split("#key=")[1]}`;
    assert.equal((await send(open.url, path, { Cookie: cookie })).status, 200);
    assert.equal((await send(open.url, path, { Cookie: `${cookie}wrong` })).status, 401);
  } finally {
    await open.close();
  }
});
