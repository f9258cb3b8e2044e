import { type Acl, createAcl } from "../../admin/access/acls.ts";
import { setPassword } from "../../admin/access/users.ts";
import type { Admin } from "../../admin/admin.ts";
import { unfencedBrokers } from "../../admin/client/metadata-views.ts";
import { THIS_PROCESS } from "../../admin/client/this-process.ts";
import { topicExists } from "../../admin/lookups.ts";
import { pause } from "../../admin/readiness.ts";
import { awakeRuntime } from "../../cluster/awake-runtime.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import type { ListenerConfig, NodeConfig } from "../../core/config/node-config.ts";
import { usesTls } from "../../core/config/security/login-settings.ts";
import type { Network } from "../../core/ports/index.ts";
import { SCRAM_MECHANISMS } from "../../core/protocol/sasl/scram-mechanisms.ts";
import { SCHEMAS_TOPIC } from "../../core/replication/conditional-append.ts";
import { portsToBrokers } from "../../core/security/login/peer-ports.ts";
import { networkSettings } from "../../runtime/network/network.ts";
import { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import { createNodePorts } from "../../runtime/process/ports.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { RemoteAccess } from "../remote-access.ts";
import { applySeed, fitted } from "./apply-seed.ts";
import type { Seed } from "./seed-file.ts";

const TIMEOUT_MS = 60_000;
const POLL_MS = 100;

/**
 * Applies a seed through the inter-broker listener of a ready node, with that node's login. If
 * `expectsOthers`, first waits until there are enough brokers for the new topics. Otherwise, a file's get one replica.
 */
export async function seedNode(
  seed: Seed,
  config: NodeConfig,
  expectsOthers: boolean,
  warn: (text: string) => void,
): Promise<void> {
  const { host, port } = interBrokerListener(config, config.advertisedListeners);
  const runtime = awakeRuntime({ ...THIS_PROCESS, network: brokerNetwork(config) });
  const access = await RemoteAccess.open(hostPortText(host, port), runtime, registryUrlOf(config));
  try {
    const admin = await access.admin();
    for (const { name, replicationFactor } of expectsOthers ? seed.topics : [])
      await waitForReplicas(admin, name, replicationFactor ?? config.number("default.replication.factor"), warn);
    if (expectsOthers && seed.schemas.length > 0)
      await waitForReplicas(admin, SCHEMAS_TOPIC, config.number("offsets.topic.replication.factor"), warn);
    if (!expectsOthers && seed.isPortable && seed.topics.some(({ replicationFactor }) => (replicationFactor ?? 1) > 1))
      warn("The seed asks for several replicas, but new topics get one, because this is the only broker.");
    const accessControl = {
      async createUser(user: string, password: string): Promise<void> {
        for (const { name } of SCRAM_MECHANISMS)
          await setPassword(await admin.anyWithController(), user, password, name);
      },
      createAcl: (acl: Acl) => createAcl(admin, acl),
    };
    await applySeed(expectsOthers ? seed : fitted(seed, 1), {
      access,
      accessControl,
      timeoutMs: TIMEOUT_MS,
      now: wallMs(),
      warn,
    });
  } finally {
    access.close();
  }
}

async function waitForReplicas(
  admin: Admin,
  topic: string,
  count: number,
  warn: (text: string) => void,
): Promise<void> {
  for (let isFirst = true; ; isFirst = false) {
    const { length } = unfencedBrokers(await admin.metadata([]));
    if (length >= count || (await topicExists(admin, topic))) return;
    if (isFirst) warn(`Waiting for ${count} brokers to create topic ${topic}; the cluster has ${length}.`);
    await pause(POLL_MS);
  }
}

/**
 * Returns a network that logs in like the node. It reaches the node at its bound address, because
 * the advertised one may exist only outside the container. TLS needs the advertised host name.
 */
function brokerNetwork(config: NodeConfig): Network {
  const settings = { ...networkSettings(config), tls: TlsContexts.of(config) };
  const ports = createNodePorts({ logLevel: "error", logFormat: "json", logDescriptor: 2, network: settings });
  const { network } = portsToBrokers(ports, config);
  const advertised = interBrokerListener(config, config.advertisedListeners);
  const bound = interBrokerListener(config, config.listeners);
  if (usesTls(bound.securityProtocol)) return network;
  const boundHost = reachableHost(bound.host);
  return {
    listen: (...args) => network.listen(...args),
    connect: (host, port, handler) =>
      host === advertised.host && port === advertised.port
        ? network.connect(boundHost, bound.port, handler)
        : network.connect(host, port, handler),
  };
}

function registryUrlOf(config: NodeConfig): string {
  const http = config.registryListener ?? config.http;
  return http && config.boolean("holdfast.schema.registry")
    ? `http://${hostPortText(reachableHost(http.host), http.port)}`
    : "";
}

function reachableHost(bound: string): string {
  return ["", "0.0.0.0"].includes(bound) ? "127.0.0.1" : bound;
}

function interBrokerListener(config: NodeConfig, listeners: readonly ListenerConfig[]): ListenerConfig {
  return listeners.find(({ name }) => name === config.interBrokerListenerName) as ListenerConfig;
}
