import { resolve } from "node:path";
import { asHoldfastError } from "../error.ts";
import {
  type ClusterOptions,
  checkStrings,
  invalidValue,
  isPlainObject,
  type ReplacedContainer,
  type ResolvedOptions,
  resolveOptions,
} from "../options.ts";
import { requireFields } from "../secure-options.ts";
import { ContainerFiles, type Mount } from "./container-files.ts";
import { KafkaConfig } from "./kafka-config.ts";
import { type OriginalBroker, type Replacement, replaceBrokers } from "./replaced-brokers.ts";

const SUBJECT = "The option `container`";
/** Ignored settings that clients would notice: those of Redpanda, and those that Apache Kafka 4 has removed. */
const NOTICED = /^redpanda\.|log[._]message[._](format|downconversion|timestamp[._]difference)/i;

/** Like `resolveOptions`, with the defaults that the options `kafkaConfig` and `container` stand for. */
export function resolveWithKafkaConfig(options: ClusterOptions): ResolvedOptions {
  const { kafkaConfig = {}, container = {} } = options;
  checkContainer(container);
  const config = new KafkaConfig(
    checkStrings("The option `kafkaConfig`", kafkaConfig, "INVALID_OPTION"),
    container.image,
  );
  const { brokers, ports, properties } = resolveOptions(options);
  const files = container.files === undefined ? null : new ContainerFiles(container.files.map(mountOf));
  const listeners = reachableListeners(config, container, ports?.length === 1);
  const original = { name: "The broker's config", config, files, listeners };
  const replacement = replace(original, Boolean(options.secure));
  const first = config.id() ?? 1;
  const resolved = resolveOptions({
    ...(first === 1 ? {} : { brokerIds: Array.from({ length: brokers ?? 3 }, (_, index) => first + index) }),
    ...(listeners[0].hostPort === null ? {} : { ports: [listeners[0].hostPort] }),
    ...options,
    properties: { ...replacement.properties, ...properties },
  });
  const unused = files?.mounts.filter(({ target }) => ![...files.used].some((path) => path.startsWith(target))) ?? [];
  return {
    ...resolved,
    advertisedHost: "localhost",
    replaced: {
      brokers: replacement.brokers,
      users: new Map([...replacement.users, ...Object.entries(container.users ?? {})]),
      containerPorts: new Map(listeners.map(({ name, boundPort }) => [name, boundPort])),
      warnings: [
        ...replacement.notes,
        ...unused.map(
          ({ target }) =>
            `${target} has no effect, because only certificates and logins are read from a container's files.`,
        ),
        ...config.ignored().flatMap((name) => (NOTICED.test(name) ? `${name} has no effect.` : [])),
      ],
    },
  };
}

function replace(original: OriginalBroker, isSecure: boolean): Replacement {
  try {
    return replaceBrokers([original], isSecure);
  } catch (error) {
    throw asHoldfastError(error, "UNSUPPORTED");
  }
}

/** Without a container's ports, plain listeners are all alike, so that one of them is enough. */
function reachableListeners(
  config: KafkaConfig,
  { ports }: ReplacedContainer,
  hasFixedPort: boolean,
): OriginalBroker["listeners"] {
  const all = config.listeners().length > 0 ? config.listeners() : new KafkaConfig({}).listeners();
  if (ports === undefined) {
    const needed = all.some(({ protocol }) => protocol !== "PLAINTEXT") ? all : all.slice(0, 1);
    return needed.map((each, at) => ({ ...each, hostPort: (hasFixedPort && at > 0 && each.boundPort) || null }));
  }
  const main = all.find(({ boundPort }) => boundPort === ports[0]?.container) ?? all[0];
  const others = all.flatMap((each) => {
    const exposed = ports.findLast(({ container }) => container === each.boundPort);
    return each === main || exposed === undefined ? [] : { ...each, hostPort: exposed.host || null };
  });
  return [{ ...main, hostPort: ports[0]?.host || null }, ...others];
}

function mountOf({ source, base64 = "", target }: NonNullable<ReplacedContainer["files"]>[number]): Mount {
  return { source: source === undefined ? Buffer.from(base64, "base64") : resolve(source), target };
}

function checkContainer(given: unknown): void {
  if (!isPlainObject(given)) throw invalidValue(SUBJECT, given, "an object");
  requireFields(SUBJECT, given, ["image", "ports", "files", "users"], "INVALID_OPTION");
  const { image = "", ports = [], files = [], users = {} } = given;
  const isPort = (port: number): boolean => Number.isInteger(port) && port >= 0 && port <= 65_535;
  if (typeof image !== "string") throw invalidValue(`${SUBJECT}.image`, image, "a string");
  if (!Array.isArray(ports) || !ports.every((each) => isPort(each?.container) && isPort(each.host ?? 0)))
    throw invalidValue(`${SUBJECT}.ports`, ports, "an array such as [{ container: 9093, host: 19093 }]");
  if (!Array.isArray(files)) throw invalidValue(`${SUBJECT}.files`, files, "an array");
  for (const each of files) {
    const { target, source, base64 } = checkStrings(`A file in ${SUBJECT.toLowerCase()}`, each, "INVALID_OPTION");
    if (target === undefined || (source === undefined) === (base64 === undefined))
      throw invalidValue("The list of a file's fields", Object.keys(each), "target, and either source or base64");
  }
  checkStrings(`${SUBJECT}.users`, users, "INVALID_OPTION");
}
