import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { get as getSecurely } from "node:https";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { CertificateAuthority } from "../../cluster/security/certificates.js";
import { proxyFor } from "./proxy.js";

/** A server with TLS behind two proxies, which set `answered` once they have passed on its first bytes. */
const SERVERS = `
const { once } = require("node:events");
const net = require("node:net");
const { parentPort, workerData: { cert, key, answered } } = require("node:worker_threads");
const listen = (server) => once(server.listen(0, "127.0.0.1"), "listening").then(() => server.address().port);
listen(require("node:https").createServer({ cert, key }, (_, response) => response.end("served"))).then(async (port) => {
  const relay = (client) => {
    const server = net.connect(port, "127.0.0.1");
    require("node:stream").pipeline(client, server, client, () => client.destroy());
    server.once("data", () => (Atomics.store(answered, 0, 1), Atomics.notify(answered, 0)));
  };
  const tunnel = require("node:http").createServer().on("connect", (_, client) => {
    client.write("HTTP/1.1 200 OK\\r\\n\\r\\n");
    relay(client);
  });
  parentPort.postMessage({ tunnel: await listen(tunnel), secure: await listen(net.createServer(relay)) });
});`;

for (const [name, url, send] of [
  ["the server behind a proxy", "https://server.localhost/", getSecurely],
  ["a proxy", "http://server.localhost/", get],
] as const) {
  test(`a request succeeds if ${name} answers the TLS handshake before this process runs again`, async (context) => {
    const authority = new CertificateAuthority("test");
    const { certificate: cert, key } = authority.issue("server", ["server.localhost", "127.0.0.1"]);
    const answered = new Int32Array(new SharedArrayBuffer(4));
    const worker = new Worker(SERVERS, { eval: true, workerData: { cert, key, answered } });
    context.after(() => worker.terminate());
    const [{ tunnel, secure }] = await once(worker, "message");
    const variables = { HTTPS_PROXY: `127.0.0.1:${tunnel}`, HTTP_PROXY: `https://127.0.0.1:${secure}` };
    const trust = { ca: authority.certificate };
    const agent = proxyFor(url, variables)?.createAgent({ keepAlive: false, ...trust });
    const request = send(url, { agent, ...trust });
    // By then the agent has begun the handshake, but has not given the connection to the request.
    request.on("proxyConnect", () => queueMicrotask(() => Atomics.wait(answered, 0, 0, 60_000)));
    const [response] = await once(request, "response");
    assert.equal(await text(response), "served");
    assert.equal(answered[0], 1);
  });
}
