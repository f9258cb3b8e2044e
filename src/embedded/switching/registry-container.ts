import { HoldfastError } from "../error.ts";
import type { Holdfast } from "../holdfast.ts";
import { REGISTRY_PORT, RUNNING_BROKERS } from "./broker-containers.ts";
import { portOf, StandIn, StartedStandIn } from "./stand-in.ts";

const STORE = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS";

type OpenRegistry = Awaited<ReturnType<Holdfast["openRegistry"]>>;

/** Serves the built-in registry of a running broker, in place of Confluent's image. */
export class SchemaRegistryContainer extends StandIn {
  async start(): Promise<StartedSchemaRegistryContainer> {
    const own = portOf(this.environment.SCHEMA_REGISTRY_LISTENERS ?? "") || REGISTRY_PORT;
    const registry = await this.#findCluster().openRegistry({ port: this.fixedPort(own), variables: this.environment });
    for (const text of registry.warnings) process.emitWarning(text);
    return new StartedSchemaRegistryContainer(own, registry);
  }

  #findCluster(): Holdfast {
    const words = this.environment[STORE]?.split(/[,:/]+/) ?? [];
    const joined = [...RUNNING_BROKERS].filter(
      ([, { network }]) => this.network === undefined || network === this.network,
    );
    const named = joined.filter(([, { names }]) => names.some((name) => words.includes(name)));
    const found = named.length > 0 ? named : joined;
    if (found.length === 1) return found[0][0];
    const text = `The registry needs one running broker of Holdfast in its network, but there are ${found.length}. Start that first, and name its alias in ${STORE}.`;
    throw new HoldfastError("INVALID_ARGUMENT", text);
  }
}

/** Replaces the class of this name where it runs a schema registry. */
export class GenericContainer extends SchemaRegistryContainer {
  constructor(image: string) {
    super(image);
    if (image.includes("schema-registry")) return;
    const text = `Holdfast's GenericContainer replaces only a schema registry, not ${image}. Use KafkaContainer for a broker. For any other image, import the class of Testcontainers, and use SchemaRegistryContainer for the registry.`;
    throw new HoldfastError("UNSUPPORTED", text);
  }
}

export class StartedSchemaRegistryContainer extends StartedStandIn {
  readonly #registry: OpenRegistry;

  constructor(port: number, registry: OpenRegistry) {
    super(new Map([[port, portOf(registry.url)]]));
    this.#registry = registry;
  }

  getUrl(): string {
    return this.#registry.url;
  }

  /** Has no effect, because the broker keeps the schemas. */
  async restart(_options?: object): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.#registry.close();
  }
}
