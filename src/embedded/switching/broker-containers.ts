import { resolve } from "node:path";
import { buffer } from "node:stream/consumers";
import type { Holdfast } from "../holdfast.ts";
import { startHosted } from "./hosted-cluster.ts";
import { type Content, type Ignored, needsContainer, portOf, StandIn, StartedStandIn } from "./stand-in.ts";

/** The ports of Kafka in the containers that these classes replace. Both lead to the main listener. */
const PORTS = [9092, 9093];
export const REGISTRY_PORT = 8081;
const LISTENERS = "PLAINTEXT://:9093,BROKER://:9092";

/** The brokers that a registry can join. */
export const RUNNING_BROKERS: Map<
  Holdfast,
  { readonly network: string | undefined; readonly names: readonly string[] }
> = new Map();

export interface SaslSslListenerOptions {
  readonly port: number;
  readonly sasl: {
    readonly mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512";
    readonly user: { readonly name: string; readonly password: string };
  };
  readonly keystore: { readonly content: Content; readonly passphrase: string };
  readonly truststore?: { readonly content: Content; readonly passphrase: string };
}

abstract class BrokerContainer extends StandIn {
  protected readonly users: Record<string, string> = {};

  protected async startBroker(port: number, listeners: string): Promise<Holdfast> {
    const files = await Promise.all(
      this.files.map(async ({ target, ...file }) =>
        "source" in file ? { target, source: resolve(file.source) } : { target, base64: await encode(file.content) },
      ),
    );
    const others = this.exposedPorts.filter(({ container }) => !PORTS.includes(container));
    const ports = [{ container: port, host: this.fixedPort(...PORTS) }, ...others];
    const cluster = await startHosted({
      brokers: 1,
      kafkaConfig: { KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "1", KAFKA_LISTENERS: listeners, ...this.environment },
      container: { image: this.image, ports, files, users: this.users },
    });
    RUNNING_BROKERS.set(cluster, { network: this.network, names: this.names });
    return cluster;
  }
}

/** Starts one broker. */
export class KafkaContainer extends BrokerContainer {
  readonly withKraft: Ignored<this> = () => this;
  readonly withZooKeeper: Ignored<this> = () => this;

  withSaslSslListener({ port, sasl, keystore, truststore }: SaslSslListenerOptions): this {
    this.users[sasl.user.name] = sasl.user.password;
    for (const [name, store] of Object.entries({ keystore, truststore })) {
      if (store === undefined) continue;
      const target = `/etc/kafka/secrets/server.${name}.pfx`;
      this.withCopyContentToContainer([{ content: store.content, target }]).withEnvironment({
        [`ssl.${name}.location`]: target,
        [`ssl.${name}.password`]: store.passphrase,
        [`ssl.${name}.type`]: "PKCS12",
      });
    }
    return this.withExposedPorts(port).withEnvironment({
      listeners: `${LISTENERS},SECURE://:${port}`,
      "listener.security.protocol.map": "SECURE:SASL_SSL",
      "sasl.enabled.mechanisms": sasl.mechanism,
    });
  }

  async start(): Promise<StartedKafkaContainer> {
    return new StartedKafkaContainer(await this.startBroker(9093, LISTENERS));
  }
}

export class StartedKafkaContainer extends StartedStandIn {
  readonly cluster: Holdfast;

  constructor(cluster: Holdfast, furtherPorts: Readonly<Record<number, number>> = {}) {
    const main = PORTS.map((port) => [port, portOf(cluster.brokerList[0])] as const);
    const others = Object.entries<number>({ ...cluster.mappedPorts, ...furtherPorts }).map(
      ([port, mapped]) => [Number(port), mapped] as const,
    );
    super(new Map([...main, ...others]));
    this.cluster = cluster;
  }

  /** Restarts the broker with its data and ports. */
  async restart(_options?: object): Promise<void> {
    await this.cluster.broker(this.cluster.brokerIds[0]).restart();
  }

  [Symbol.asyncDispose](): Promise<void> {
    RUNNING_BROKERS.delete(this.cluster);
    return this.cluster.stop();
  }
}

/** Starts one broker with its schema registry. */
export class RedpandaContainer extends BrokerContainer {
  constructor(image = "redpandadata/redpanda") {
    super(image);
    this.environment.KAFKA_NODE_ID = "0";
  }

  async start(): Promise<StartedRedpandaContainer> {
    const cluster = await this.startBroker(9092, "PLAINTEXT://:9092");
    const { url } = await cluster.openRegistry({ port: this.fixedPort(REGISTRY_PORT) });
    return new StartedRedpandaContainer(cluster, { [REGISTRY_PORT]: portOf(url) });
  }
}

export class StartedRedpandaContainer extends StartedKafkaContainer {
  readonly getAdminAddress: Ignored<never> = needsContainer("getAdminAddress");
  readonly getRestProxyAddress: Ignored<never> = needsContainer("getRestProxyAddress");

  getBootstrapServers(): string {
    return this.cluster.bootstrapServers;
  }

  getSchemaRegistryAddress(): string {
    return `http://${this.getHost()}:${this.getMappedPort(REGISTRY_PORT)}`;
  }
}

async function encode(content: Content): Promise<string> {
  const isStream = typeof content === "object" && Symbol.asyncIterator in content;
  return Buffer.from(isStream ? await buffer(content) : content).toString("base64");
}
