// Finds the services that are brokers, and their configs.
import { parseProperties } from "../../core/config/properties.ts";
import { configFiles } from "../switching/image-config-files.ts";
import { KafkaConfig } from "../switching/kafka-config.ts";
import { redpandaConfig } from "./redpanda-service.ts";
import type { Service } from "./services.ts";
import { isComputed } from "./shell-words.ts";
import { startsServer } from "./step-effects.ts";

const KAFKA_IMAGE = /(^|\/)(kafka|kafka-native|cp-kafka|cp-enterprise-kafka|cp-server|confluent-local|holdfast)(:|@|$)/;
const BROKER_CONFIGS = ["advertised.listeners", "listeners", "advertised.host.name", "process.roles"];

export interface KafkaService extends Service {
  readonly config: KafkaConfig;
  /** Settings that are not in `config`, because they are computed or their image would not read them. */
  readonly dropped: readonly string[];
}

/** Adds the configs of the mounted file, of the variables and of the command, and then `later`. */
export function withConfig(service: Service, later: Readonly<Record<string, string>> = {}): KafkaService {
  if (service.isRedpanda) {
    const dropped = Object.keys(service.environment).filter((name) => name.startsWith("REDPANDA_"));
    return {
      ...service,
      config: new KafkaConfig(
        redpandaConfig(
          service,
          Object.entries(later).map((each) => each.join("=")),
        ),
        service.image,
      ),
      dropped,
    };
  }
  const words = [
    ...(service.steps.find(startsServer)?.words ?? []),
    ...(service.environment.KAFKA_EXTRA_FLAGS ?? "").split(/\s+/),
  ];
  const overrides = words.flatMap((word, at) =>
    words[at - 1] === "--override" ? word : (/^--override=(.*)/s.exec(word)?.[1] ?? []),
  );
  const scripted = [...Object.entries(service.assigned), ...overrides.map((each) => each.split(/=(.*)/s, 2))];
  const known = scripted.filter(([, value = "$1"]) => !isComputed(value));
  const computed = scripted.filter((each) => !known.includes(each)).map(([name]) => name);
  const { KAFKA_EXTRA_FLAGS: _, ...variables } = { ...service.environment, ...Object.fromEntries(known) };
  const { given, dropped } = withMountedFile(
    service,
    variables,
    words.find((word) => word.endsWith(".properties")),
  );
  const commands = Object.keys(variables).filter((name) =>
    /^(BROKER_ID|RACK|PORT)_COMMAND$|^CUSTOM_INIT_SCRIPT$/.test(name),
  );
  return {
    ...service,
    config: new KafkaConfig({ ...given, ...later }, service.image),
    dropped: [...dropped, ...commands, ...computed.filter((name) => /^KAFKA_|\./.test(name))],
  };
}

/** `named` is the argument of kafka-server-start, if any. */
function withMountedFile(
  { files }: Service,
  variables: Record<string, string>,
  named: string | undefined,
): { given: Record<string, string>; dropped: string[] } {
  const own = new KafkaConfig(variables);
  const hasVariables = BROKER_CONFIGS.some((name) => own.get(name) !== undefined);
  const candidates =
    named === undefined
      ? configFiles("")
      : [named, `/opt/kafka/${named}`].map((path) => ({ path, variables: "are ignored" }));
  const chosen = candidates.find(
    (each) => !(hasVariables && each.variables === "replace the file") && files.has(each.path),
  );
  const file = chosen && files.read(chosen.path);
  if (file === undefined || !("text" in file)) return { given: variables, dropped: [] };
  const isOnlySource = chosen?.variables === "are ignored";
  const dropped = isOnlySource ? own.variables() : [];
  const properties = [...parseProperties(file.text)].filter(([name]) => isOnlySource || own.get(name) === undefined);
  const kept = Object.entries(variables).filter(([name]) => !dropped.includes(name));
  return { given: Object.fromEntries([...properties.map(([name, { value }]) => [name, value]), ...kept]), dropped };
}

export function hasKafkaImage({ image, isRedpanda }: Service): boolean {
  return isRedpanda || KAFKA_IMAGE.test(image);
}

export function hasBrokerConfigs({ config }: KafkaService): boolean {
  return BROKER_CONFIGS.some((name) => config.get(name) !== undefined);
}

export function isController({ config }: KafkaService): boolean {
  return config.get("process.roles")?.includes("broker") === false;
}

/** Services that only run Kafka's tools have its image too, and any service may share a broker's variables. */
export function brokersAmong(services: readonly KafkaService[]): KafkaService[] {
  const candidates = services.filter((each) => !isController(each));
  const brokers = candidates.filter((service) => {
    const { config, ports, steps, hasCommand } = service;
    if (
      steps.some(startsServer) &&
      (hasKafkaImage(service) || steps.some(({ program }) => program === "kafka-server-start"))
    )
      return true;
    if (hasKafkaImage(service) && !hasCommand) return true;
    const isPublished = config
      .listeners()
      .some(({ port, boundPort }) => ports.some(({ published, target }) => published === port || target === boundPort));
    return hasBrokerConfigs(service) && isPublished;
  });
  return brokers.length > 0 ? brokers : candidates.filter(hasBrokerConfigs);
}
