// `holdfast/testcontainers`: the classes of `@testcontainers/kafka`, without a container.
import { HoldfastError } from "../error.js";
import { Holdfast } from "../holdfast.js";

/** The ports of Kafka in the container that these classes replace. */
const PORTS = [9092, 9093];

type Ignored<T> = (...ignored: unknown[]) => T;

/** Starts one broker in this process. */
export class KafkaContainer {
  readonly #environment: Record<string, string> = { KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "1" };
  #ports: "any" | number[] = "any";
  /** The image that this broker replaces, which is not used. */
  readonly image: string;

  // These settings make no difference without a container.
  readonly withKraft: Ignored<this> = () => this;
  readonly withZooKeeper: Ignored<this> = () => this;
  readonly withName: Ignored<this> = () => this;
  readonly withHostname: Ignored<this> = () => this;
  readonly withLabels: Ignored<this> = () => this;
  readonly withReuse: Ignored<this> = () => this;
  readonly withNetworkAliases: Ignored<this> = () => this;
  readonly withPullPolicy: Ignored<this> = () => this;
  readonly withStartupTimeout: Ignored<this> = () => this;
  readonly withWaitStrategy: Ignored<this> = () => this;
  readonly withLogConsumer: Ignored<this> = () => this;

  readonly withNetwork: Ignored<this> = needsContainer("withNetwork");
  readonly withSaslSslListener: Ignored<this> = needsContainer("withSaslSslListener");
  readonly withCommand: Ignored<this> = needsContainer("withCommand");
  readonly withBindMounts: Ignored<this> = needsContainer("withBindMounts");
  readonly withCopyFilesToContainer: Ignored<this> = needsContainer("withCopyFilesToContainer");
  readonly withCopyContentToContainer: Ignored<this> = needsContainer("withCopyContentToContainer");

  constructor(image = "") {
    this.image = image;
  }

  /** Sets broker configs through variables such as `KAFKA_NUM_PARTITIONS`. */
  withEnvironment(variables: Readonly<Record<string, string>>): this {
    for (const [name, value] of Object.entries(variables)) this.#environment[name] = String(value);
    return this;
  }

  /** Fixes the broker's port if one of Kafka's is bound, as in `{ container: 9093, host: 19093 }`. */
  withExposedPorts(...ports: (number | { container: number; host: number })[]): this {
    for (const port of ports) if (typeof port === "object" && PORTS.includes(port.container)) this.#ports = [port.host];
    return this;
  }

  async start(): Promise<StartedKafkaContainer> {
    return new StartedKafkaContainer(
      await Holdfast.start({ brokers: 1, ports: this.#ports, kafkaConfig: this.#environment }),
    );
  }
}

export class StartedKafkaContainer implements AsyncDisposable {
  readonly cluster: Holdfast;

  readonly exec = needsContainer("exec");
  readonly logs = needsContainer("logs");
  readonly getId = needsContainer("getId");
  readonly getName = needsContainer("getName");
  readonly getIpAddress = needsContainer("getIpAddress");
  readonly getNetworkNames = needsContainer("getNetworkNames");
  readonly copyFilesToContainer = needsContainer("copyFilesToContainer");
  readonly copyContentToContainer = needsContainer("copyContentToContainer");

  constructor(cluster: Holdfast) {
    this.cluster = cluster;
  }

  getHost(): string {
    return this.cluster.bootstrapServers.split(":")[0];
  }

  getFirstMappedPort(): number {
    return Number(this.cluster.bootstrapServers.split(":")[1]);
  }

  getMappedPort(port: number): number {
    if (PORTS.includes(port)) return this.getFirstMappedPort();
    throw new HoldfastError("INVALID_ARGUMENT", `Port ${port} is not mapped. Use ${PORTS.join(" or ")}.`);
  }

  /** Restarts the broker with its data and port. */
  async restart(_options?: object): Promise<void> {
    await this.cluster.broker(this.cluster.brokerIds[0]).restart();
  }

  stop(_options?: object): Promise<void> {
    return this.cluster.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function needsContainer(method: string): Ignored<never> {
  return () => {
    const text = `${method}() needs a container, but Holdfast runs without one. Use \`cluster\` for topics, faults and the schema registry, or run Holdfast's image with @testcontainers/kafka.`;
    throw new HoldfastError("UNSUPPORTED", text);
  };
}
