import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { resolveProviders } from "../../src/core/config/providers.ts";
import { parseJaas } from "../../src/core/config/security/jaas.ts";
import { JaasFile } from "../../src/core/config/security/jaas-file.ts";
import { contexts, exchange } from "../../src/runtime/network/tls.test.support.ts";
import { TlsSettingError } from "../../src/runtime/network/tls-setting-error.ts";
import { PROCESS_FILES } from "../../src/runtime/process/config-files.ts";
import { KafkaClasses } from "./kafka-classes.ts";
import { skipReason } from "./kafka-jars.ts";

// Creates key stores, trust stores and JAAS files with the usual tools. Holdfast must judge each as
// Apache Kafka's own classes do.

const lacksOpenSsl = process.env.CI !== "true" && !/^OpenSSL 3/.test(String(spawnSync("openssl", ["version"]).stdout));
const skip = (await skipReason({ java: true })) || (lacksOpenSsl && "OpenSSL 3 is not on the PATH");
const PASSWORD = "changeit";
const folder = mkdtempSync(join(tmpdir(), "holdfast-stores-"));
const path = (name: string): string => join(folder, name);
const text = (name: string): string => readFileSync(path(name), "utf8");
let kafka: KafkaClasses;

function run(command: string): void {
  const [program, ...args] = command.split(" ");
  execFileSync(program, program === "keytool" ? ["-J-XX:TieredStopAtLevel=1", ...args] : args, {
    cwd: folder,
    stdio: "pipe",
  });
}

function issue(
  name: string,
  issuer: string | null,
  isAuthority = false,
  key = "ec -pkeyopt ec_paramgen_curve:P-256",
): void {
  const signer = issuer === null ? "" : ` -CA ${issuer}.crt -CAkey ${issuer}.key`;
  const extensions = `-addext basicConstraints=critical,CA:${isAuthority} -addext subjectAltName=DNS:localhost,IP:127.0.0.1`;
  run(
    `openssl req -x509 -newkey ${key} -nodes -days 2 -keyout ${name}.key -out ${name}.crt -subj /CN=${name}${signer} ${extensions}`,
  );
}

before(() => {
  if (skip) return;
  kafka = new KafkaClasses("Logins.java");
  issue("root", null, true);
  issue("issuing", "root", true);
  issue("other", null, true);
  issue("broker", "issuing", false, "rsa:2048");
  issue("alice", "issuing");
  issue("bob", "other");
  issue("carol", "root");
  writeFileSync(path("chain.crt"), text("issuing.crt") + text("root.crt"));
  for (const name of ["broker", "alice"])
    writeFileSync(path(`${name}.pem`), text(`${name}.key`) + text(`${name}.crt`) + text("issuing.crt"));
  for (const name of ["bob", "carol"]) writeFileSync(path(`${name}.pem`), text(`${name}.key`) + text(`${name}.crt`));
  const exported = `openssl pkcs12 -export -inkey broker.key -in broker.crt -certfile chain.crt -passout pass:${PASSWORD} -name broker`;
  run(`${exported} -out openssl.p12`);
  run(`${exported} -legacy -out openssl-legacy.p12`);
  run(`${exported} -macalg sha512 -keypbe aes-128-cbc -certpbe NONE -out openssl-plain-certificates.p12`);
  const imported = `-importkeystore -srckeystore openssl.p12 -srcstorepass ${PASSWORD} -deststorepass ${PASSWORD}`;
  run(`keytool ${imported} -deststoretype JKS -srcalias broker -destkeypass other-pässword -destkeystore keytool.jks`);
  run(`keytool -J-Dkeystore.pkcs12.legacy ${imported} -destkeystore keytool-legacy.p12`);
  const trusted = `-importcert -noprompt -storepass ${PASSWORD} -file root.crt`;
  run(`keytool ${trusted} -storetype JKS -keystore trust.jks`);
  run(`keytool ${trusted} -keystore trust.p12`);
  run(`keytool -J-Dkeystore.pkcs12.legacy ${trusted} -keystore trust-legacy.p12`);
});
after(() => {
  kafka?.close();
  rmSync(folder, { recursive: true });
});

type Properties = Readonly<Record<string, string>>;

function store(kind: "keystore" | "truststore", name: string, password: string | null = PASSWORD): Properties {
  const type = name.endsWith(".jks") ? "JKS" : name.endsWith(".p12") ? "PKCS12" : "PEM";
  const secret = type === "PEM" || password === null ? {} : { [`ssl.${kind}.password`]: password };
  return { [`ssl.${kind}.type`]: type, [`ssl.${kind}.location`]: path(name), ...secret };
}

const keys = (name: string, password?: string): Properties => store("keystore", name, password);
const trust = (name: string, password?: string | null): Properties => store("truststore", name, password);
const client = (name: string, trusted = trust("root.crt")): Properties => ({ ...keys(`${name}.pem`), ...trusted });
const mutual = (own: Properties, trusted: Properties): Properties => ({
  ...own,
  ...trusted,
  "ssl.client.auth": "required",
});
const oneLine = (name: string): string => text(name).replaceAll("\n", " ");

async function verdictOfHoldfast(server: Properties, client: Properties): Promise<string> {
  try {
    const both = [contexts(server), contexts(client)] as const;
    return await exchange(...both).then(
      () => "admitted",
      () => "refused",
    );
  } catch (error) {
    if (error instanceof TlsSettingError) return "invalid";
    throw error;
  }
}

const broker = keys("broker.pem");
const HANDSHAKES: Readonly<Record<string, () => readonly [verdict: string, server: Properties, client: Properties]>> = {
  ...Object.fromEntries(
    ["openssl", "openssl-legacy", "openssl-plain-certificates", "keytool-legacy"].flatMap((name) => [
      [`the key store ${name}.p12`, () => ["admitted", keys(`${name}.p12`), client("alice")]],
      [
        `the key store ${name}.p12 with a wrong password`,
        () => ["invalid", keys(`${name}.p12`, "wrong!"), client("alice")],
      ],
    ]),
  ),
  ...Object.fromEntries(
    ["trust.jks", "trust.p12", "trust-legacy.p12"].flatMap((name) => [
      [`the trust store ${name}`, () => ["admitted", mutual(broker, trust(name)), client("alice", trust(name))]],
      [`the trust store ${name} and a stranger`, () => ["refused", mutual(broker, trust(name)), client("bob")]],
      [
        `the trust store ${name} with a wrong password`,
        () => ["invalid", broker, client("alice", trust(name, "wrong!"))],
      ],
    ]),
  ),
  "a JKS key with its own password": () => [
    "admitted",
    { ...keys("keytool.jks"), "ssl.key.password": "other-pässword" },
    client("alice"),
  ],
  "a JKS key without its own password": () => ["invalid", keys("keytool.jks"), client("alice")],
  "a JKS trust store without a password": () => ["admitted", broker, client("alice", trust("trust.jks", null))],
  "a client of an authority that is only in the key store": () => [
    "refused",
    mutual(keys("openssl.p12"), trust("other.crt")),
    client("carol"),
  ],
  "a key store as the trust store, and a client of its chain": () => [
    "refused",
    mutual(broker, trust("openssl.p12")),
    client("alice"),
  ],
  "a key store as the trust store, and a server with that key": () => [
    "admitted",
    broker,
    client("alice", trust("openssl.p12")),
  ],
  "a trust store with only the issuing authority": () => [
    "admitted",
    mutual(broker, trust("issuing.crt")),
    client("alice", trust("issuing.crt")),
  ],
  "a trust store with only the issuing authority, and a client of its root": () => [
    "refused",
    mutual(broker, trust("issuing.crt")),
    client("carol"),
  ],
  "a trust store with only the broker's certificate": () => ["admitted", broker, client("alice", trust("broker.crt"))],
  "a trust store with only another leaf": () => ["refused", broker, client("alice", trust("alice.crt"))],
  "inline PEM without line breaks": () => [
    "admitted",
    {
      "ssl.keystore.type": "PEM",
      "ssl.keystore.key": oneLine("carol.key"),
      "ssl.keystore.certificate.chain": oneLine("carol.crt"),
    },
    client("alice", { "ssl.truststore.type": "PEM", "ssl.truststore.certificates": oneLine("root.crt") }),
  ],
  "a list with outdated TLS versions": () => [
    "admitted",
    { ...broker, "ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1" },
    client("alice"),
  ],
};

for (const [name, settings] of Object.entries(HANDSHAKES)) {
  test(`both engines judge ${name} alike`, { skip }, async () => {
    const [expected, server, client] = settings();
    const [verdict, reason] = await kafka.request("handshake", JSON.stringify(server), JSON.stringify(client));
    assert.equal(verdict, expected, `Apache Kafka: ${reason}`);
    assert.equal(await verdictOfHoldfast(server, client), expected);
  });
}

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const JAAS_FILES: readonly (readonly [expected: string, content: string])[] = [
  ["=a", `KafkaServer {\r\n  ${PLAIN}\r\n  user_shop="a";\r\n};\r\n`],
  ["=own", `KafkaServer { ${PLAIN} user_shop="shared"; };\napps.KafkaServer { ${PLAIN} user_shop="own"; };`],
  ["none", `KafkaServer { ${PLAIN} user_shop="shared"; };\napps.KafkaServer { ${PLAIN} user_other="own"; };`],
  ["=first", `KafkaServer { ${PLAIN} user_shop=first; ${PLAIN} user_shop=second; };`],
  [
    "=b",
    `KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required user_shop="a"; ${PLAIN} user_shop="b"; };`,
  ],
  [
    '=a"; // b',
    `/* users */ Client { org.example.Module optional a=b; }; // more\nKafkaServer { ${PLAIN} user_shop="a\\"; // b"; };`,
  ],
  ["=AA1 08\x07\vqu0041", `KafkaServer { ${PLAIN} user_shop="\\101\\1011\\400\\8\\a\\v\\q\\u0041"; };`],
  ["invalid", `KafkaServer { ${PLAIN} user_shop="a" };`],
  ["invalid", `KafkaServer { ${PLAIN} user_shop="a"; }`],
  ["invalid", `KafkaServer { ${PLAIN} user_shop=1234; };`],
  ["invalid", `KafkaServer { ${PLAIN} user_shop="$\{no.such.property}"; };`],
  ["invalid", `KafkaServer { ${PLAIN}; }; KafkaServer { ${PLAIN}; };`],
];

test("both engines find the same password in a JAAS file", { skip }, async () => {
  for (const [expected, content] of JAAS_FILES) {
    writeFileSync(path("jaas.conf"), content);
    assert.equal((await kafka.request("jaas", path("jaas.conf"), "APPS", "shop"))[0], expected, content);
    const environment = { KAFKA_OPTS: `-Xmx1g -Djava.security.auth.login.config=${path("jaas.conf")}` };
    const file = JaasFile.load({ read: PROCESS_FILES.read, environment });
    const entry =
      file instanceof JaasFile ? parseJaas(file.lineOf(["apps.KafkaServer", "KafkaServer"], "plain") ?? "") : "";
    const password = typeof entry === "string" ? null : entry.options.get("user_shop");
    assert.equal(password === null ? "invalid" : password === undefined ? "none" : `=${password}`, expected, content);
  }
});

test("both engines resolve references to files, directories and variables alike", { skip }, async () => {
  mkdirSync(path("secrets"));
  writeFileSync(path("secrets/token"), "from a file");
  writeFileSync(path("login.properties"), "user = shop\npassword:p$1\\u00e4ss\n");
  const providers = Object.entries({ file: "File", dir: "Directory", env: "EnvVar" }).map(([alias, name]) => [
    `config.providers.${alias}.class`,
    `org.apache.kafka.common.config.provider.${name}ConfigProvider`,
  ]);
  const login = path("login.properties");
  const references = [
    `file:${login}:user`,
    `file:${login}:password`,
    `dir:${path("secrets")}:token`,
    "env:PATH",
    "vault:a:b",
  ];
  const value = references.map((each) => `$\{${each}}`).join(" ");
  const properties = { "config.providers": "file,dir,env", ...Object.fromEntries(providers), value };
  const [expected] = await kafka.request("resolve", JSON.stringify(properties), "value");
  assert.match(expected, /^shop p\$1äss from a file .+ \$\{vault:a:b\}$/);
  const resolved = resolveProviders(new Map(Object.entries(properties)), PROCESS_FILES, ({ reason }) =>
    assert.fail(reason),
  );
  assert.equal(resolved.get("value"), expected);
});
