import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { javaOAuth, type OAuthSettings, oauthBrokerProperties } from "../../src/cluster/security/oauth-clients.ts";
import { freePorts, NodeGroup, type NodeSpec } from "./node-group.ts";
import type { Shape } from "./shapes.ts";

type Listener = "CLIENTS" | "INTERNAL" | "CONTROLLER";
type Properties = Record<string, string>;
/** A node's id, and the ports of its listeners. */
type Layout = { readonly id: number; readonly ports: Partial<Record<Listener, number>> };

const MODULES = "org.apache.kafka.common.security";
const CREDENTIALS = 'username="admin" password="secret"';
const authority = new CertificateAuthority("CA");
const identity = authority.issue("admin", ["localhost", "127.0.0.1", "::1"]);
const TRUST_STORE = { "ssl.truststore.type": "PEM", "ssl.truststore.certificates": authority.certificate };
const KEY_STORE = {
  "ssl.keystore.type": "PEM",
  "ssl.keystore.key": identity.key,
  "ssl.keystore.certificate.chain": identity.certificate,
};

function protocolOf(shape: Shape, listener: Listener): string {
  if (shape[listener] === "plaintext") return "PLAINTEXT";
  return shape[listener].endsWith("TLS") ? "SSL" : shape.logins;
}

function loginOf(mechanism: string, oauth: OAuthSettings): Properties {
  if (mechanism === "OAUTHBEARER") return javaOAuth(oauth);
  const line =
    mechanism === "PLAIN"
      ? `${MODULES}.plain.PlainLoginModule required ${CREDENTIALS} user_admin="secret";`
      : `${MODULES}.scram.ScramLoginModule required ${CREDENTIALS};`;
  return { "sasl.mechanism": mechanism, "sasl.jaas.config": line };
}

function prefixed(prefix: string, properties: Properties): Properties {
  return Object.fromEntries(
    Object.entries(properties).map(([name, value]) => [`${prefix.toLowerCase()}.${name}`, value]),
  );
}

/** Returns a listener's security configs. They carry its name, so that no connection works with another's by accident. */
function listenerProperties(shape: Shape, listener: Listener, oauth: OAuthSettings): Properties {
  const [security, protocol, prefix] = [shape[listener], protocolOf(shape, listener), `listener.name.${listener}`];
  const clientAuth = { "ssl.client.auth": security === "mutual TLS" ? "required" : "none" };
  const tls = protocol.endsWith("SSL") ? prefixed(prefix, { ...TRUST_STORE, ...KEY_STORE, ...clientAuth }) : {};
  if (!protocol.startsWith("SASL")) return tls;
  const { "sasl.mechanism": mechanism, ...login } = loginOf(security, oauth);
  const issuer = {
    ...oauthBrokerProperties(oauth.issuer, [listener]),
    "sasl.oauthbearer.jwks.endpoint.url": oauth.jwksUrl,
    "sasl.oauthbearer.expected.audience": oauth.audience,
  };
  return {
    ...tls,
    ...(mechanism === "OAUTHBEARER" && issuer),
    ...prefixed(prefix, { "sasl.enabled.mechanisms": mechanism, ...prefixed(mechanism, login) }),
    ...(listener === "INTERNAL" && { "sasl.mechanism.inter.broker.protocol": mechanism }),
    ...(listener === "CONTROLLER" && { "sasl.mechanism.controller.protocol": mechanism }),
  };
}

function clientProperties(shape: Shape, oauth: OAuthSettings): Properties {
  const protocol = protocolOf(shape, "CLIENTS");
  return {
    "security.protocol": protocol,
    ...TRUST_STORE,
    ...(shape.CLIENTS === "mutual TLS" && KEY_STORE),
    ...(protocol.startsWith("SASL") && loginOf(shape.CLIENTS, oauth)),
  };
}

function nodeSpec(shape: Shape, { id, ports }: Layout, voters: readonly string[], oauth: OAuthSettings): NodeSpec {
  const knowsBrokers = "INTERNAL" in ports || shape.controllers !== "minimal";
  const known: Listener[] = knowsBrokers ? ["CLIENTS", "INTERNAL", "CONTROLLER"] : ["CONTROLLER"];
  const properties: Properties = {
    "process.roles": [ports.INTERNAL && "broker", ports.CONTROLLER && "controller"].filter(Boolean).join(),
    ...(shape.quorum === "static"
      ? { "controller.quorum.voters": voters.join() }
      : { "controller.quorum.bootstrap.servers": voters.map((voter) => voter.split("@")[1]).join() }),
    listeners: Object.entries(ports)
      .map(([name, port]) => `${name}://${shape.host}:${port}`)
      .join(),
    "listener.security.protocol.map": known.map((name) => `${name}:${protocolOf(shape, name)}`).join(),
    "controller.listener.names": "CONTROLLER",
    ...(knowsBrokers && { "inter.broker.listener.name": "INTERNAL" }),
    "log.dirs": Array.from({ length: shape.directories }, (_, disk) => `$DIR/node-${id}/${disk}`).join(),
    "min.insync.replicas": "2",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin;User:CN=admin;User:ANONYMOUS",
  };
  for (const listener of known) Object.assign(properties, listenerProperties(shape, listener, oauth));
  return { id, port: ports.CLIENTS ?? 0, properties };
}

async function layoutsOf(shape: Shape): Promise<Layout[]> {
  const free = await freePorts(3);
  return free.brokers.flatMap((CLIENTS, index): Layout[] => {
    const [id, broker, controller] = [
      index + 1,
      { CLIENTS, INTERNAL: free.http[index] },
      { CONTROLLER: free.controllers[index] },
    ];
    if (shape.controllers === "combined") return [{ id, ports: { ...broker, ...controller } }];
    return [
      { id, ports: broker },
      { id: 10 + id, ports: controller },
    ];
  });
}

/** Formats and starts three brokers and three controllers in this shape, and removes them after `work`. */
export async function withShape(
  shape: Shape,
  oauth: OAuthSettings,
  work: (group: NodeGroup) => Promise<void>,
): Promise<void> {
  const layouts = await layoutsOf(shape);
  const voters = layouts.flatMap(({ id, ports }) =>
    ports.CONTROLLER ? `${id}@${shape.host}:${ports.CONTROLLER}` : [],
  );
  const options = [
    ...(shape.quorum === "dynamic"
      ? ["--initial-controllers", voters.map((each) => `${each}:${newUuid()}`).join()]
      : []),
    ...[256, 512].flatMap((bits) => ["--add-scram", `SCRAM-SHA-${bits}=[name=admin,password=secret]`]),
  ];
  const group = await NodeGroup.make(layouts.map((layout) => nodeSpec(shape, layout, voters, oauth)));
  try {
    group.plan.host = shape.host;
    group.runtime = securedRuntime(new Map(Object.entries(clientProperties(shape, oauth))), "the client");
    for (const { id } of layouts) await group.format(id, ...options);
    await group.start();
    await work(group);
  } catch (cause) {
    const logs = await Promise.all(group.nodes.map((node) => node.readLogTail()));
    const ends = logs.map((log) => log.split("\n").slice(-6).join("\n"));
    throw new Error(`${cause}\nThe nodes' logs end with:\n${ends.join("\n")}`, { cause });
  } finally {
    await group.end();
  }
}
