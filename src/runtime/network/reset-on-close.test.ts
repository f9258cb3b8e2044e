import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { createServer as createTlsServer } from "node:tls";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";
import { contexts, networkWith } from "./tls.test.support.ts";

const authority = new CertificateAuthority("CA");
const { key, certificate } = authority.issue("broker", ["127.0.0.1"]);
const tls = contexts({
  "ssl.keystore.type": "PEM",
  "ssl.keystore.key": key,
  "ssl.keystore.certificate.chain": certificate,
  "ssl.truststore.type": "PEM",
  "ssl.truststore.certificates": authority.certificate,
});

for (const listener of [undefined, "SSL"]) {
  test(`the peer of an abandoned ${listener ? "TLS" : "plaintext"} connection gets a reset`, async (t) => {
    const server = listener ? createTlsServer({ key, cert: certificate }) : createServer();
    t.after(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const closed = new Promise((onClose) => {
      const handler = { onOpen() {}, onDrain() {}, onData: () => connection.destroy(true), onClose };
      const connection = networkWith(tls).connect(
        "127.0.0.1",
        (server.address() as AddressInfo).port,
        handler,
        listener,
      );
    });
    const [socket] = (await once(server, listener ? "secureConnection" : "connection")) as [Socket];
    socket.resume().write("hello");
    await assert.rejects(once(socket, "close"), { code: "ECONNRESET" });
    assert.equal(await closed, null);
  });
}
