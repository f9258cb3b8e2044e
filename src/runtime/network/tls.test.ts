import assert from "node:assert/strict";
import { createPrivateKey, generateKeyPairSync, randomBytes } from "node:crypto";
import { EventEmitter, on, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { connect as connectTls, createServer, type TLSSocket } from "node:tls";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";
import type { Connection, Handshake, ListenHandler } from "../../core/ports/index.ts";
import { certificateFindings } from "../../core/server/health/resource-findings.ts";
import { KEY_STORES } from "./key-stores/examples.test.support.ts";
import { contexts, exchange, networkWith } from "./tls.test.support.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-tls-"));
after(() => rmSync(folder, { recursive: true }));

const authority = new CertificateAuthority("CA");
const server = authority.issue("broker", ["127.0.0.1"]);

/** Writes a file and returns its path. */
function file(name: string, content: string | Uint8Array): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

const trusted = file("ca.pem", authority.certificate);
const store = file("broker.pem", server.key + server.certificate);

/** Returns the settings for one of `KEY_STORES`. */
function pkcs12(name: keyof typeof KEY_STORES, password = "canary"): Record<string, string> {
  const location = file(`${name}.p12`, Buffer.from(KEY_STORES[name], "base64"));
  return { "ssl.keystore.type": "PKCS12", "ssl.keystore.location": location, "ssl.keystore.password": password };
}

test("listeners and clients prefer the post-quantum key exchange, and still agree with peers that lack it", async () => {
  const tls = contexts({ "ssl.keystore.location": store, "ssl.truststore.location": trusted });
  const agreed = async (ofServer: object, ofClient: object): Promise<unknown> => {
    await using listener = createServer({ ...tls.server("SSL"), ...ofServer }, (socket) => socket.end());
    await once(listener.listen(0, "127.0.0.1"), "listening");
    const socket = connectTls({
      host: "127.0.0.1",
      port: (listener.address() as AddressInfo).port,
      ...ofClient,
    }).resume();
    await once(socket, "secureConnect");
    return Object(socket.getEphemeralKeyInfo()).name;
  };
  const ca = authority.certificate;
  assert.equal(await agreed({}, tls.client("SSL")), "X25519MLKEM768");
  assert.equal(await agreed({}, { ca, ecdhCurve: "X25519MLKEM768" }), "X25519MLKEM768");
  assert.equal(await agreed({}, { ca, ecdhCurve: "X25519" }), "X25519");
  assert.equal(await agreed({}, { ca, maxVersion: "TLSv1.2" }), "X25519");
  assert.equal(await agreed({ ecdhCurve: "P-256" }, tls.client("SSL")), "prime256v1");
});

test("the error for an unusable TLS setting includes the value unless it is secret", () => {
  const locked = createPrivateKey(server.key).export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "canary",
  });
  const encrypted = file("locked.pem", `${locked}${server.certificate}`);
  const other = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ type: "pkcs8", format: "pem" });
  const expired = authority.issue("broker", ["127.0.0.1"], -1);
  const jks = file("a.jks", Buffer.from("feedfeed00000002", "hex"));
  const truncated = Buffer.from(KEY_STORES.keytool, "base64").subarray(0, 500);
  const wrong: readonly [Record<string, string>, RegExp][] = [
    [{}, /^listener\.name\.ssl\.ssl\.keystore\.location: a listener with TLS needs it/],
    [
      { "ssl.keystore.location": "/nowhere/a.pem" },
      /^ssl\.keystore\.location=\/nowhere\/a\.pem: the file does not exist/,
    ],
    [{ "ssl.keystore.location": folder }, /it is a folder, so it needs tls\.key/],
    [{ "ssl.keystore.location": trusted }, /no private key in PEM/],
    [{ "ssl.keystore.location": file("key.pem", server.key) }, /no certificate in PEM/],
    [
      { "ssl.keystore.location": encrypted },
      /^ssl\.key\.password: it is required|^listener.*ssl\.key\.password: it is required/,
    ],
    [{ "ssl.keystore.location": encrypted, "ssl.key.password": "canary2" }, /^ssl\.key\.password: it is wrong/],
    [{ "ssl.keystore.location": file("other.pem", `${other}${server.certificate}`) }, /none of its certificates/],
    [{ "ssl.keystore.location": file("old.pem", expired.key + expired.certificate) }, /its certificate expired on/],
    [{ "ssl.keystore.location": jks }, /^ssl\.keystore\.location=.*a\.jks: the JKS file cannot be read: it is damaged/],
    [
      { "ssl.keystore.location": store, "ssl.truststore.location": jks },
      /^ssl\.truststore\.location=.*JKS file cannot/,
    ],
    [
      { "ssl.keystore.location": file("a.jceks", Buffer.from("cececece", "hex")) },
      /JCEKS is not supported.*keytool -import/,
    ],
    [pkcs12("keytool", "canary2"), /^ssl\.keystore\.password: it is not the password of .*keytool\.p12/],
    [pkcs12("openssl", "canary2"), /^ssl\.keystore\.password: it is not the password of .*openssl\.p12/],
    [pkcs12("expired"), /^ssl\.keystore\.location=.*expired\.p12: its certificate expired on Jan +[12] .* 2020/],
    [{ "ssl.keystore.location": file("cut.p12", truncated) }, /cut\.p12: the PKCS#12 file cannot be read/],
    [{ "ssl.keystore.key": server.key }, /keystore\.certificate\.chain: it is required/],
    [
      { "ssl.keystore.location": store, "ssl.client.auth": "required" },
      /truststore\.location: ssl\.client\.auth=required needs it/,
    ],
    [{ "ssl.keystore.location": store, "ssl.enabled.protocols": "TLSv1.1" }, /TLSv1\.1: it must be one or both of/],
    [{ "ssl.keystore.location": store, "ssl.cipher.suites": "TLS_NONE" }, /TLS_NONE is not a cipher suite/],
    [{ "ssl.keystore.location": store, "ssl.truststore.location": "/nowhere" }, /^ssl\.truststore\.location=\/nowhere/],
  ];
  for (const [properties, reason] of wrong) {
    const context = JSON.stringify(properties).slice(0, 200);
    assert.throws(
      () => contexts(properties),
      (error: Error) => {
        assert.match(error.message, reason, context);
        assert.doesNotMatch(error.message, /canary|BEGIN PRIVATE KEY-----\n/, context);
        return true;
      },
      context,
    );
  }
  assert.ok(contexts({ "ssl.keystore.location": encrypted, "ssl.key.password": "canary" }));
  const suites =
    "TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256";
  assert.ok(contexts({ "ssl.keystore.location": store, "ssl.cipher.suites": suites }));
});

const alice = authority.issue("alice", []);
const withAlice = {
  "ssl.keystore.location": file("alice.pem", alice.key + alice.certificate),
  "ssl.truststore.location": trusted,
};
const plain = { "ssl.keystore.location": store, "ssl.truststore.location": trusted };
const required = { ...plain, "ssl.client.auth": "required" };
const requested = { ...plain, "ssl.client.auth": "requested" };

test("the server receives the client's verified certificate", async () => {
  assert.deepEqual(await exchange(contexts(required), contexts(withAlice)), { received: "hello", subject: "CN=alice" });
  assert.deepEqual(await exchange(contexts(requested), contexts(withAlice)), {
    received: "hello",
    subject: "CN=alice",
  });
  assert.deepEqual(await exchange(contexts(plain), contexts(withAlice)), { received: "hello", subject: null });
});

test("as in Apache Kafka, a version of TLS for which no cipher suite is listed is off", async () => {
  const suites = { "TLSv1.2": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLSv1.3": "TLS_AES_128_GCM_SHA256" };
  const client = (version: string) => contexts({ ...plain, "ssl.enabled.protocols": version });
  for (const [version, suite] of Object.entries(suites)) {
    const other = version === "TLSv1.2" ? "TLSv1.3" : "TLSv1.2";
    const listed = { ...plain, "ssl.cipher.suites": suite };
    assert.equal((await exchange(contexts(listed), client(version))).received, "hello");
    await assert.rejects(exchange(contexts(listed), client(other)));
    assert.throws(() => contexts({ ...listed, "ssl.enabled.protocols": other }), /has no suite for TLSv1/);
  }
});

test("inline certificates work like files", async () => {
  const inline = {
    "ssl.keystore.key": server.key,
    "ssl.keystore.certificate.chain": server.certificate,
    "ssl.truststore.certificates": authority.certificate,
  };
  assert.equal((await exchange(contexts(inline), contexts(inline))).received, "hello");
});

for (const tool of ["keytool", "openssl", "legacy", "jks"] as const) {
  test(`the key store "${tool}" works for servers and clients`, async () => {
    const certificate = String(contexts(pkcs12(tool)).server("SSL").cert);
    const mutual = contexts({
      ...pkcs12(tool),
      "ssl.truststore.certificates": certificate,
      "ssl.client.auth": "required",
    });
    assert.deepEqual(await exchange(mutual, mutual), { received: "hello", subject: "CN=broker" });
  });
}

test("a listener reports each handshake as soon as the client connects, so that the handshake can be aborted", async () => {
  const reports = new EventEmitter();
  const reported = on(reports, "report");
  const report = (name: string) => (detail: unknown) => void reports.emit("report", name, detail);
  /** Asserts that the next report has the given name, and returns its detail. */
  const next = async <T>(name: string): Promise<T> => {
    const { value = [] } = await reported.next();
    assert.equal(value[0], name);
    return value[1];
  };
  const handler: ListenHandler = {
    onListening: report("listening"),
    onListenError: report("error"),
    onHandshakeStarted: report("started"),
    onHandshakeEnded: report("ended"),
    onAccept(connection) {
      report("accepted")(connection);
      return { onOpen() {}, onDrain() {}, onData: report("data"), onClose() {} };
    },
  };
  const listener = networkWith(contexts(plain)).listen("127.0.0.1", 0, handler, "SSL");
  const address = { host: "127.0.0.1", port: await next<number>("listening") };

  const secured = connectTls({ ...address, ca: authority.certificate });
  const completed = await next<Handshake>("started");
  assert.equal(completed.remoteAddress, "127.0.0.1");
  assert.equal(await next("ended"), completed);
  await next("accepted");
  completed.abort();
  secured.end("the connection outlives its handshake");
  await next("data");

  const ends: ((client: Socket, handshake: Handshake) => void)[] = [
    (client) => client.end(),
    (_, handshake) => handshake.abort(),
    () => listener.close(),
  ];
  for (const end of ends) {
    const silent = connect(address).resume();
    const closed = once(silent, "close");
    const handshake = await next<Handshake>("started");
    end(silent, handshake);
    assert.equal(await next("ended"), handshake);
    await closed;
  }
  secured.destroy();
});

test("both client and server reject a certificate from an untrusted authority", async () => {
  const stranger = new CertificateAuthority("CA");
  const mallory = stranger.issue("mallory", []);
  const key = file("mallory.pem", mallory.key + mallory.certificate);
  const asMallory = contexts({ "ssl.keystore.location": key, "ssl.truststore.location": trusted });
  await assert.rejects(exchange(contexts(required), asMallory));
  await assert.rejects(exchange(contexts(requested), asMallory));
  const untrusting = contexts({ ...withAlice, "ssl.truststore.location": file("stranger.pem", stranger.certificate) });
  await assert.rejects(exchange(contexts(plain), untrusting), /certificate|alert/);
});

test("a listener reports the address of a client whose certificate it rejects, and the reason", async () => {
  const { key, certificate: cert } = new CertificateAuthority("other").issue("mallory", []);
  for (const settings of [required, requested]) {
    const events = new EventEmitter();
    const listener = networkWith(contexts(settings)).listen(
      "127.0.0.1",
      0,
      {
        onListening: (port) =>
          connectTls({ host: "127.0.0.1", port, key, cert, ca: authority.certificate })
            .on("error", () => {})
            .resume(),
        onListenError: (error) => events.emit("error", error),
        onHandshakeFailed: (address, error) => events.emit("failed", `${address}: ${error.message}`),
        onAccept: () => assert.fail("the client was accepted"),
      },
      "SSL",
    );
    const [report] = await once(events, "failed");
    listener.close();
    assert.match(report, /^127\.0\.0\.1: the client's certificate is not trusted \(UNABLE_TO_\w+\)$/);
  }
});

test("the server's certificate must match its host name unless host name verification is disabled", async () => {
  const elsewhere = authority.issue("broker", ["elsewhere.example"]);
  const remote = contexts({ "ssl.keystore.location": file("remote.pem", elsewhere.key + elsewhere.certificate) });
  await assert.rejects(exchange(remote, contexts(withAlice)), /127\.0\.0\.1/);
  const trusting = contexts({ ...withAlice, "ssl.endpoint.identification.algorithm": "" });
  assert.equal((await exchange(remote, trusting)).received, "hello");
});

test("a replacement certificate must be acceptable to the same clients as the old one", () => {
  const path = file("renewed.pem", server.key + server.certificate);
  const stores = contexts({ "ssl.keystore.location": path });
  const replaceBy = (commonName: string, hosts: readonly string[], days?: number): string | null => {
    const { key, certificate } = authority.issue(commonName, hosts, days);
    writeFileSync(path, key + certificate);
    return stores.replace(new Map()).reason;
  };
  const own = ["127.0.0.1"];
  assert.equal(replaceBy("broker", [...own, "localhost"]), null);
  assert.deepEqual(stores.replace(new Map()), { reason: null, listeners: [] }, "the file is unchanged");
  assert.match(
    replaceBy("broker", own) ?? "",
    /listener SSL: it is not valid for DNS:localhost; ssl\.allow\.san\.changes/,
  );
  assert.match(replaceBy("other", [...own, "localhost"]) ?? "", /its subject is CN=other, not CN=broker/);
  assert.match(replaceBy("broker", [...own, "localhost"], -1) ?? "", /renewed\.pem: its certificate expired/);
  const elsewhere = new Map([["listener.name.ssl.ssl.keystore.location", "/nowhere"]]);
  assert.match(
    stores.check(elsewhere) ?? "",
    /^listener\.name\.ssl\.ssl\.keystore\.location=\/nowhere: the file does not exist/,
  );
});

test("a certificate that expires soon is reported until it is replaced", () => {
  const issue = (days: number): string => {
    const { key, certificate } = authority.issue("broker", ["127.0.0.1"], days);
    return file("expiring.pem", key + certificate);
  };
  const stores = contexts({ ...required, "ssl.keystore.location": issue(10) });
  const found = (afterDays: number): string[] =>
    [...certificateFindings(1, stores, Date.now() + afterDays * 86_400_000)].map(
      ({ cause, message }) => `${cause}: ${message}`,
    );
  assert.deepEqual(found(0), ["certificate-expiring: The certificate CN=broker for SSL on node 1 expires in 9 days."]);
  assert.deepEqual(found(13), ["certificate-expired: The certificate CN=broker for SSL on node 1 expired 3 days ago."]);
  issue(5000);
  assert.equal(stores.replace(new Map()).reason, null);
  assert.deepEqual(found(13), []);
  assert.match(
    found(3640).join(),
    /^certificate-expiring: The certificate CN=(?!broker)/,
    "the authority expires first",
  );
});

test("a certificate or trust store that would cut the node off from the others is refused", () => {
  const stores = contexts(required);
  const stranger = new CertificateAuthority("another CA");
  const renewed = stranger.issue("broker", ["127.0.0.1"]);
  const keys = ["listener.name.ssl.ssl.keystore.location", file("new.pem", renewed.key + renewed.certificate)] as const;
  const trusting = (...authorities: CertificateAuthority[]) => {
    const path = file("authorities.pem", authorities.map(({ certificate }) => certificate).join(""));
    return ["listener.name.ssl.ssl.truststore.location", path] as const;
  };
  assert.match(stores.check(new Map([keys])) ?? "", /other nodes would not trust it/);
  assert.match(stores.check(new Map([trusting(stranger)])) ?? "", /does not trust the nodes' certificates/);
  for (const step of [
    () => [trusting(authority, stranger)],
    () => [trusting(authority, stranger), keys],
    () => [trusting(stranger), keys],
  ]) {
    const overrides = new Map(step());
    assert.equal(stores.check(overrides), null);
    assert.equal(stores.replace(overrides).reason, null);
  }
});

test("a client names the host that it connects to, unless that is an address", async () => {
  const listener = createServer({ key: server.key, cert: server.certificate }).listen(0, "localhost");
  await once(listener, "listening");
  const { address, port } = listener.address() as AddressInfo;
  const network = networkWith(contexts({ ...withAlice, "ssl.endpoint.identification.algorithm": "" }));
  for (const [host, expected] of [
    ["localhost", "localhost"],
    [address, false],
  ] as const) {
    const connection = network.connect(host, port, { onOpen() {}, onData() {}, onDrain() {}, onClose() {} }, "SSL");
    const [socket] = (await once(listener, "secureConnection")) as [TLSSocket];
    assert.equal(socket.servername, expected);
    socket.destroy();
    connection.destroy();
  }
  listener.close();
});

const PEM_STORES = {
  "ssl.keystore.type": "PEM",
  "ssl.keystore.location": store,
  "ssl.truststore.type": "PEM",
  "ssl.truststore.location": trusted,
};
const ONLY_CONTROLLER = { "process.roles": "controller", listeners: "CONTROLLER://127.0.0.1:9093" };

test("a node that is only a controller connects to brokers that use TLS", async () => {
  const broker = contexts({ ...PEM_STORES, "ssl.client.auth": "required" });
  const controller = contexts({ ...PEM_STORES, ...ONLY_CONTROLLER });
  assert.deepEqual(await exchange(broker, controller), { received: "hello", subject: "CN=broker" });
});

test("a controller without the brokers' key store starts, and only its probes fail", async () => {
  const controller = contexts({ ...PEM_STORES, ...ONLY_CONTROLLER, "ssl.keystore.location": join(folder, "absent") });
  assert.match(controller.probeProblem ?? "", /ssl\.keystore\.location/);
  await assert.rejects(exchange(contexts(PEM_STORES), controller), /certificate/);
});

/** Starts a TLS listener that passes each connection to `serve`, and returns a function that connects to it. */
function listen(
  t: TestContext,
  serve: (connection: Connection) => void,
  onDrain = (): void => {},
): Promise<() => TLSSocket> {
  return new Promise((resolve, reject) => {
    const handler: ListenHandler = {
      onListening: (port) =>
        resolve(() => {
          const socket = connectTls({ host: "127.0.0.1", port, ca: authority.certificate });
          t.after(() => socket.destroy());
          return socket;
        }),
      onListenError: reject,
      onAccept(connection) {
        serve(connection);
        return { onOpen() {}, onData() {}, onDrain, onClose() {} };
      },
    };
    const listener = networkWith(contexts(PEM_STORES)).listen("127.0.0.1", 0, handler, "SSL");
    t.after(() => listener.close());
  });
}

test("large sends over TLS arrive in order, are followed by onDrain, and are complete before the end", async (t) => {
  const chunks = [0, 1, 262_143, 262_144, 0, 262_145, 5_000_000, 7, 0].map((size) => randomBytes(size));
  let accepted: Connection;
  const sendFirst = (connection: Connection): void => {
    accepted = connection;
    connection.send(chunks);
  };
  const connectClient = await listen(t, sendFirst, () => {
    assert.equal(accepted.bufferedBytes, 0);
    accepted.send(chunks);
    accepted.end();
  });
  assert.ok(Buffer.concat(await connectClient().toArray()).equals(Buffer.concat([...chunks, ...chunks])));
});

test("TLS connections hold no copy of a large response", async (t) => {
  const response = Buffer.alloc(32 * 1024 * 1024, 1);
  const connectClient = await listen(t, (connection) => connection.send([response]));
  const before = process.memoryUsage.rss();
  await Promise.all(Array.from({ length: 10 }, () => once(connectClient(), "readable")));
  const growth = process.memoryUsage.rss() - before;
  assert.ok(growth < 2 * response.length, `ten connections took ${growth} bytes`);
});
