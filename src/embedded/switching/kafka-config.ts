import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { environmentProperties } from "../../core/config/environment.ts";
import { isImageVariable } from "../../core/config/security/image-variables.ts";
import { STANDARD_AUTHORIZER } from "../../core/config/unsupported.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { imageDefaults } from "./kafka-defaults.ts";
import { fromRedpanda } from "./redpanda-settings.ts";

/** Configs that describe a broker's surroundings, which a local cluster replaces with its own. */
const SURROUNDINGS =
  /^(?!listener\.name\.).*listener|^(node\.id|broker\.id(\.generation.*)?|process\.roles|(metadata\.)?log\.dirs?|(advertised\.)?(host\.name|port))$|^(controller\.quorum|zookeeper|inter\.broker|security\.inter|sasl\.mechanism)\./;
/** Configs that carry over together with a listener. */
export const LISTENER_CONFIG: RegExp = /^(listener\.name|ssl|sasl|config\.providers)\b/;
const AUTHORIZER = "authorizer.class.name";

export interface Listener {
  readonly name: string;
  /** The address that the broker gives to clients. */
  readonly host: string;
  readonly port: number;
  /** The port that the broker listens on. */
  readonly boundPort: number;
  readonly protocol: string;
}

/** The configuration of a broker that a local cluster replaces. */
export class KafkaConfig {
  readonly given: Readonly<Record<string, string>>;
  readonly image: string;
  private readonly configs: ReadonlyMap<string, string>;

  /** `given` has configs such as `num.partitions`, or a container's variables such as `KAFKA_NUM_PARTITIONS`. */
  constructor(given: Readonly<Record<string, string>>, image = "") {
    this.given = given;
    this.image = image;
    const variables = [...environmentProperties(given)]
      .filter(([, { variable }]) => !isImageVariable(variable) && !variable.startsWith("KAFKA_CREATE_TOPICS"))
      .map(([name, { value }]) => [name, value]);
    const named = Object.entries(given).filter(([name]) => /^[a-z]+(\.|$)/.test(name));
    this.configs = fromRedpanda(new Map([...variables, ...named].map(([name, value]) => [name, value.trim()])));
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

  /** Returns the listeners other than the controller's. */
  listeners(): Listener[] {
    const list = (name: string): string[] =>
      this.get(name)
        ?.toUpperCase()
        .match(/[^\s,"']+/g) ?? [];
    const controllers = ["CONTROLLER", ...list("controller.listener.names")];
    const [advertised, bound] = ["advertised.listeners", "listeners"].map((name) => addressesIn(this.get(name)));
    // Testcontainers adds advertised listeners only when it starts a container.
    const unadvertised = bound
      .filter(({ name }) => !advertised.some((each) => each.name === name))
      .map((each) => (advertised.length === 0 ? each : { ...each, host: "unknown" }));
    const all = [...advertised, ...unadvertised];
    const port = Number(this.get("advertised.port") ?? this.get("port") ?? 9092);
    if (all.length === 0) all.push({ name: "PLAINTEXT", host: this.get("advertised.host.name") ?? "", port });
    const protocols = this.get("listener.security.protocol.map")
      ?.toUpperCase()
      .replace(/[\s"']/g, "")
      .split(",");
    return all
      .filter(({ name }) => !controllers.includes(name))
      .map(({ name, host, port }) => {
        const mapped = protocols?.find((entry) => entry.startsWith(`${name}:`))?.split(":")[1];
        const protocol = /^(SASL_SSL|SASL_PLAINTEXT|SSL)$/.exec(mapped ?? name)?.[0] ?? mapped ?? "PLAINTEXT";
        return { name, host, port, protocol, boundPort: bound.find((each) => each.name === name)?.port ?? port };
      });
  }

  /** Returns the configs that carry over whatever the listeners are. */
  properties(): Record<string, string> {
    const kept = this.entries().filter(([name]) => hasEffect(name) && !LISTENER_CONFIG.test(name));
    const properties = Object.fromEntries([
      ...imageDefaults(this.image, this.configs.has("zookeeper.connect") && !this.configs.has("process.roles")),
      ...kept,
    ]);
    // The authorizers of ZooKeeper mode are in this package.
    if (properties[AUTHORIZER]?.startsWith("kafka.security.")) properties[AUTHORIZER] = STANDARD_AUTHORIZER;
    return properties;
  }

  /** Returns the configs for TLS and logins that apply to a listener. */
  listenerProperties(listener: string): [string, string][] {
    return this.entries().filter(([name]) => LISTENER_CONFIG.test(name) && (listenerOf(name) ?? listener) === listener);
  }

  /** Returns the names of the settings that do not carry over, other than the broker's surroundings. */
  ignored(): string[] {
    const listeners = ["CONTROLLER", ...this.listeners().map(({ name }) => name)];
    const variables = environmentProperties(this.given);
    const shadowed = Object.keys(this.given).filter(
      (name) => (this.given[name.replace("KAFKA_CFG_", "KAFKA_")] ?? this.given[name]) !== this.given[name],
    );
    return this.entries()
      .filter(
        ([name]) =>
          !hasEffect(name) && !listeners.includes(listenerOf(name) ?? "") && !name.startsWith("config.providers"),
      )
      .map(([name]) => variables.get(name)?.variable ?? name)
      .concat(shadowed);
  }

  /** Returns the names of the variables that set configs. */
  variables(): string[] {
    return [...environmentProperties(this.given)].flatMap(([name, { variable }]) =>
      this.configs.has(name) ? variable : [],
    );
  }

  private entries(): [string, string][] {
    return [...this.configs].filter(([name, value]) => value !== "" && !SURROUNDINGS.test(name));
  }
}

function hasEffect(name: string): boolean {
  return brokerDefinitions.get(name)?.isIgnored === false && name !== "metric.reporters";
}

function listenerOf(config: string): string | undefined {
  return /^listener\.name\.([^.]+)\./.exec(config)?.[1].toUpperCase();
}

function addressesIn(list = ""): Pick<Listener, "name" | "host" | "port">[] {
  return [...list.matchAll(/([\w-]+):\/\/([^,]*):(\d+)/g)].map(([, name, host, port]) => ({
    name: name.toUpperCase(),
    host: host.toLowerCase(),
    port: Number(port),
  }));
}
