import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { get as getSecurely } from "node:https";
import { type AddressInfo, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { setDefaultCACertificates } from "node:tls";
import { Worker } from "node:worker_threads";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";
import { proxyFor, tunnelStatusOf } from "./proxy.ts";

/** A server with TLS behind two proxies: one opens tunnels, and the other uses TLS itself. */
const SERVERS = `
const { once } = require("node:events");
const net = require("node:net");
const { parentPort, workerData: { cert, key } } = require("node:worker_threads");
const listen = (server) => once(server.listen(0, "127.0.0.1"), "listening").then(() => server.address().port);
listen(require("node:https").createServer({ cert, key }, (_, response) => response.end("served"))).then(async (port) => {
  const relay = (client) => {
    const server = net.connect(port, "127.0.0.1");
    require("node:stream").pipeline(client, server, client, () => client.destroy());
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
  test(`a request succeeds if ${name} uses TLS`, async (context) => {
    const authority = new CertificateAuthority("test");
    const { certificate: cert, key } = authority.issue("server", ["server.localhost", "127.0.0.1"]);
    const worker = new Worker(SERVERS, { eval: true, workerData: { cert, key } });
    context.after(() => worker.terminate());
    const [{ tunnel, secure }] = await once(worker, "message");
    const variables = { HTTPS_PROXY: `127.0.0.1:${tunnel}`, HTTP_PROXY: `https://127.0.0.1:${secure}` };
    setDefaultCACertificates([authority.certificate]);
    const agent = proxyFor(url, variables)?.createAgent({ keepAlive: false });
    const [response] = await once(send(url, { agent }), "response");
    assert.equal(await text(response), "served");
  });
}

test("a rejected tunnel reports the proxy's status, and its connection is closed", async () => {
  await using proxy = createServer().listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const url = "https://server.localhost/";
  const agent = proxyFor(url, { HTTPS_PROXY: `127.0.0.1:${(proxy.address() as AddressInfo).port}` })?.createAgent({});
  const failed = once(getSecurely(url, { agent }), "error");
  const [client] = await once(proxy, "connection");
  client.once("data", () => client.write("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n"));
  await once(client, "close");
  assert.equal(tunnelStatusOf((await failed)[0]), 407);
});
