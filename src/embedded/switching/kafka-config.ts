import { brokerDefinitions } from "../../core/config/catalogue.js";
import { environmentProperties } from "../../core/config/environment.js";
import { STANDARD_AUTHORIZER } from "../../core/config/unsupported.js";
import { ExitCode, Failure } from "../../runtime/failure.js";

/** Configs that describe a broker's surroundings, which a local cluster replaces with its own. */
const SURROUNDINGS =
  /listener|^(node\.id|broker\.id.*|process\.roles|(metadata\.)?log\.dirs?|metric\.reporters|inter\.broker\..*|security\.inter\..*)$|^(controller\.quorum|ssl|sasl)\./;
const AUTHORIZER = "authorizer.class.name";
/** Kafka's defaults, where those of a local cluster differ in a way that a test could assert. */
const KAFKA_DEFAULTS = { "default.replication.factor": "1", "min.insync.replicas": "1" };

export interface Listener {
  readonly host: string;
  readonly port: number;
  readonly protocol: string;
}

/** The configuration of a broker that a local cluster replaces. */
export class KafkaConfig {
  private readonly configs: ReadonlyMap<string, string>;

  /** `given` has configs such as `num.partitions`, or a container's variables such as `KAFKA_NUM_PARTITIONS`. */
  constructor(given: Readonly<Record<string, string>>) {
    const variables = [...environmentProperties(given)].map(([name, { value }]) => [name, value] as const);
    this.configs = new Map([...variables, ...Object.entries(given)].map(([name, value]) => [name, value.trim()]));
  }

  get(name: string): string | undefined {
    return this.configs.get(name) || undefined;
  }

  /** Returns the broker's id, or null if it has none or asks for a generated one. */
  id(): number | null {
    const text = this.get("node.id") ?? this.get("broker.id") ?? "-1";
    if (text === "-1") return null;
    if (/^\d{1,9}$/.test(text)) return Number(text);
    throw new Failure(`The broker's id is "${text}", but must be a whole number from 0.`, "", ExitCode.usage);
  }

  /** Returns the addresses that the broker gives to clients. */
  listeners(): Listener[] {
    const list = (name: string): string[] =>
      this.get(name)
        ?.toUpperCase()
        .split(/\s*,\s*/) ?? [];
    const controllers = ["CONTROLLER", ...list("controller.listener.names")];
    const address = `${this.get("advertised.host.name") ?? ""}:${this.get("advertised.port") ?? this.get("port") ?? 9092}`;
    const text = this.get("advertised.listeners") ?? this.get("listeners") ?? `PLAINTEXT://${address}`;
    return [...text.toUpperCase().matchAll(/([\w-]+):\/\/([^,]*):(\d+)/g)]
      .filter(([, name]) => !controllers.includes(name))
      .map(([, name, host, port]) => {
        const mapped = list("listener.security.protocol.map").find((entry) => entry.startsWith(`${name}:`));
        const protocol = /^(SASL_\w+|SSL)$/.exec(mapped?.split(":")[1].trim() ?? name)?.[0] ?? "PLAINTEXT";
        return { host: host.toLowerCase(), port: Number(port), protocol };
      });
  }

  /** Returns the configs that carry over. As in Kafka, unknown ones have no effect. */
  properties(): Record<string, string> {
    const kept = [...this.configs].filter(
      ([name, value]) => value !== "" && brokerDefinitions.get(name)?.isIgnored === false && !SURROUNDINGS.test(name),
    );
    const properties: Record<string, string> = { ...KAFKA_DEFAULTS, ...Object.fromEntries(kept) };
    // The authorizers of ZooKeeper mode are in this package.
    if (properties[AUTHORIZER]?.startsWith("kafka.security.")) properties[AUTHORIZER] = STANDARD_AUTHORIZER;
    return properties;
  }
}
