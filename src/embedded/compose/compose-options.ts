// The option `compose` of the embedded API.
import type { ClusterPlan } from "../../cluster/plan.ts";
import { HoldfastError } from "../error.ts";
import {
  type ClusterOptions,
  checkStrings,
  invalidValue,
  isPlainObject,
  type ResolvedOptions,
  resolveOptions,
} from "../options.ts";
import { requireFields } from "../secure-options.ts";
import { applyCluster } from "./apply-cluster.ts";
import { type ComposeCluster, onFreePorts, readComposeClusters } from "./compose-cluster.ts";

const SUBJECT = "The option `compose`";
const CONFLICTS = ["brokers", "brokerIds", "from", "dataDir", "kafkaConfig", "container"] as const;

/** Like `resolveOptions`, with the brokers of a compose file. */
export function resolveWithCompose(options: ClusterOptions): ResolvedOptions {
  const conflict = CONFLICTS.find((name) => options[name] !== undefined);
  if (conflict !== undefined)
    throw new HoldfastError(
      "INVALID_OPTION",
      `The options \`compose\` and \`${conflict}\` cannot be combined. Omit one of them.`,
    );
  const { files, environment, service } = checkCompose(options.compose);
  const properties = checkStrings("The option `properties`", options.properties ?? {}, "INVALID_OPTION");
  const variables = { ...process.env, ...environment };
  const { clusters, notes } = readComposeClusters(
    files,
    variables,
    Boolean(options.secure),
    properties,
    "Compose file",
  );
  const chosen = clusters.find(({ names }) => names.includes(service ?? names[0]));
  const namesOf = (some: readonly ComposeCluster[]): string => some.flatMap(({ names }) => names).join(", ");
  if (chosen === undefined)
    throw invalidValue(`${SUBJECT}.service`, service, `one of the brokers: ${namesOf(clusters)}`);
  const others = service === undefined ? clusters.slice(1) : [];
  const movesPorts = options.ports !== undefined;
  const resolved = resolveOptions({
    ...options,
    brokerIds: chosen.brokerIds,
    ports: options.ports ?? chosen.brokerPorts ?? "any",
    properties: { ...chosen.properties, ...properties },
  });
  return {
    ...resolved,
    ...(chosen.advertisedHost && { advertisedHost: chosen.advertisedHost }),
    replaced: {
      brokers: movesPorts ? onFreePorts(chosen) : chosen.brokers,
      users: new Map(),
      containerPorts: chosen.containerPorts[0],
      warnings: [
        ...notes,
        ...others.map(({ names }) => `Not started: ${names.join(", ")}. Start that cluster with \`compose.service\`.`),
      ],
    },
    compose: {
      registryPort: movesPorts ? undefined : chosen.registry?.port,
      setUp: (cluster, registryUrl, warn) =>
        applyCluster(chosen, cluster, registryUrl, resolved.topics, { note: () => undefined, warn }),
      portOf: (plan, registryUrl, name, port) => servicePort(portsOf(chosen, plan, registryUrl), name, port),
    },
  };
}

function checkCompose(given: unknown): { files: string[]; environment: object; service: string | undefined } {
  const fields = isPlainObject(given) ? given : { files: given };
  const { environment = {}, service } = fields;
  const files: unknown[] = [fields.files].flat();
  if (files.length === 0 || !files.every((each): each is string => typeof each === "string" && each !== ""))
    throw invalidValue(SUBJECT, given, "a path, an array of paths, or an object with `files`");
  requireFields(SUBJECT, fields, ["files", "environment", "service"], "INVALID_OPTION");
  if (service !== undefined && typeof service !== "string")
    throw invalidValue(`${SUBJECT}.service`, service, "a string");
  return { files, environment: checkStrings(`${SUBJECT}.environment`, environment, "INVALID_OPTION"), service };
}

/** Returns each service's ports on this machine, by its ports in the container. */
function portsOf(
  { names, containerPorts, registry }: ComposeCluster,
  { brokers }: ClusterPlan,
  registryUrl: string,
): Map<string, Map<number | undefined, number>> {
  const services = new Map(
    brokers.map(({ clientListeners = [] }, at) => [
      names[at],
      new Map(clientListeners.map(({ name, port }) => [containerPorts[at].get(name), port])),
    ]),
  );
  if (registry === undefined || registryUrl === "") return services;
  const own = registry.containerPorts.map((port) => [port, Number(new URL(registryUrl).port)] as const);
  return services.set(registry.name, new Map([...(services.get(registry.name) ?? []), ...own]));
}

function servicePort(services: ReturnType<typeof portsOf>, name: string, port: number): number {
  // Testcontainers names a service's first container.
  const ports = services.get(name) ?? services.get(String(name).replace(/[-_]1$/, ""));
  if (ports === undefined)
    throw invalidValue(
      "The service",
      name,
      `one that was started: ${[...services.keys()].join(", ")}`,
      "INVALID_ARGUMENT",
    );
  const found = ports.get(port);
  if (found !== undefined) return found;
  throw invalidValue(`The port of ${name}`, port, [...ports.keys()].join(" or "), "INVALID_ARGUMENT");
}
