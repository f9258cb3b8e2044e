import type { WantedGroup } from "../../admin/apply/wanted.ts";
import { describeDiskError } from "../../core/base/system-error.ts";
import { groupDefinitions, topicDefinitions } from "../../core/config/catalogue.ts";
import { ConfigRules } from "../../core/config/config-rules.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { describeUnusableStores, STORED_ACCESS_REMEDY } from "../../core/config/security/stored-access.ts";
import { NO_OVERRIDES, type Overrides } from "../../core/config/settings.ts";
import { ConfigResource, type MetadataImage, parseConfigKey } from "../../core/metadata/image.ts";
import { ImageConfigs } from "../../core/metadata/image-configs.ts";
import { DiskError, type Ports } from "../../core/ports/index.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import {
  ALLOW_WEAKER_ACCESS,
  compareProtection,
  unrecordedOpenings,
  WEAKER_ACCESS_REMEDY,
} from "../../core/security/recorded-protection.ts";
import { salvageMetadata } from "../../core/server/recovery/metadata-salvage.ts";
import { checkAdoptable } from "../../core/storage/directories/directory-owner.ts";
import { readMetaProperties } from "../../core/storage/directories/meta-properties.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import type { Seed } from "../../embedded/seed/seed-file.ts";
import { kafkaDefaults } from "../../embedded/switching/kafka-defaults.ts";
import { Failure } from "../../runtime/failure.ts";
import { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import { TlsSettingError } from "../../runtime/network/tls-setting-error.ts";
import { checkClusterId } from "../../runtime/process/format-command.ts";
import type { ServeOptions } from "../../runtime/process/node-process.ts";
import { readConfigSources } from "../../runtime/process/properties-file.ts";
import { StartFailure } from "../../runtime/process/start-failure.ts";
import { RELEASE } from "../../runtime/release.ts";
import { clusterIdInEnvironment } from "../commands/serve.ts";
import { takeSeed } from "../container/container-seed.ts";
import { applyImageDefaults, type ContainerCommand } from "../container/serve-container.ts";
import { readOnlyPorts } from "../recovery/stopped-nodes.ts";
import {
  checkDefaults,
  checkDynamicConfigs,
  checkFeatures,
  checkResourceConfigs,
  checkScramClients,
  checkStaticConfigs,
} from "./config-checks.ts";
import { checkExpiry } from "./expiry.ts";
import { judgeUnusedFiles } from "./mounted-files.ts";
import { checkOwnAccess } from "./own-access.ts";
import { checkPermissions } from "./permissions.ts";
import { finding, located, type MoveFinding, startObstacle } from "./verdict.ts";

/** Checks what `holdfast serve` would find with the same options. Changes no file, and takes no lock. */
export async function checkNodeFiles(
  command: ContainerCommand & { readonly container?: boolean },
): Promise<MoveFinding[]> {
  const ports = readOnlyPorts();
  try {
    if (command.container !== true) return checkNode(ports, command);
    process.env.HOLDFAST_IMAGE_ROOT ??= "/";
    const seed = await takeSeed(process.env);
    const { options, unused, ignoredVariables } = applyImageDefaults(command);
    return [
      ...checkNode(ports, { ...options, lostSettings: ignoredVariables }, seed),
      ...judgeUnusedFiles(unused, options.config !== undefined),
    ];
  } catch (error) {
    if (error instanceof StartFailure) throw new Failure(error.message, "", error.exitCode);
    return [asObstacle("config", error)];
  }
}

function checkNode(ports: Ports, options: ServeOptions, seed: Seed | null = null): MoveFinding[] {
  const { config, findings } = checkStaticConfigs(readConfigSources(options));
  if (config === null) return findings;
  const attempt = (what: string, check: () => MoveFinding[]): void => {
    try {
      for (const each of check()) findings.push(each);
    } catch (error) {
      findings.push(asObstacle(what, error));
    }
  };
  const directories = [...new Set([config.metadataLogDir, ...config.logDirs])];
  const source = options.config ?? "the environment";
  findings.unshift(finding("note", "checked", `node ${config.nodeId}, with ${source} and ${directories.join(", ")}.`));
  let clusterId = clusterIdInEnvironment() ?? null;
  if (clusterId !== null) checkClusterId(clusterId);
  for (const path of directories) {
    attempt("directory", () => {
      const stored = readMetaProperties(ports.disk, path);
      if (stored === null)
        return [
          finding(
            "obstacle",
            "directory",
            `${path} has no data of Apache Kafka.`,
            "Set log.dirs to the directory that Apache Kafka uses. In a container, that must be on a volume; if it is not, copy it out of the old container before you replace that.",
          ),
        ];
      ({ clusterId } = checkAdoptable(ports, path, { clusterId, nodeId: config.nodeId, release: RELEASE }, stored));
      return checkPermissions(path);
    });
  }
  let ownOverrides = NO_OVERRIDES;
  attempt("metadata", () => {
    const { image, endOffset, damage } = salvageMetadata(ports, config.metadataLogDir);
    if (endOffset === 0) {
      const isExplained = findings.some(({ what }) => what === "directory");
      return isExplained
        ? []
        : [
            finding(
              "obstacle",
              "metadata",
              `${config.metadataLogDir} has no metadata log.`,
              "Set metadata.log.dir as for Apache Kafka.",
            ),
          ];
    }
    ownOverrides = image.configs.of(ConfigResource.broker, String(config.nodeId));
    // Damage without an end is an unfinished write, which a start cuts off.
    const flaws = damage.map(({ file, detail, to }) =>
      finding(
        to < 0 ? "warning" : "obstacle",
        "metadata",
        `${file}: ${detail}.`,
        "Let Apache Kafka recover the node and stop cleanly, then check again.",
      ),
    );
    return [...flaws, ...checkMetadata(config, image, options.lostSettings), ...checkExpiry(ports, config, image)];
  });
  attempt("TLS", () => checkStores(config, ownOverrides));
  return seed === null ? findings : [...findings, ...checkSeed(config, seed)];
}

function checkSeed(config: NodeConfig, { topics, groups }: Seed): MoveFinding[] {
  const rules = new ConfigRules(config);
  const check = (kind: "topic" | "group", { name, configs }: WantedGroup): MoveFinding[] => {
    const error = rules.validate(ConfigResource[kind], name, new Map(Object.entries(configs)));
    return error === null ? [] : [finding("warning", "seed", `${kind} ${name}: ${error.message}`, "Correct the seed.")];
  };
  return [...topics.flatMap((topic) => check("topic", topic)), ...groups.flatMap((group) => check("group", group))];
}

function checkMetadata(config: NodeConfig, image: MetadataImage, otherLosses: readonly string[] = []): MoveFinding[] {
  const { features, configs, cluster } = image;
  const overrides = new ImageConfigs(config).overrides(image);
  const ofResources = [...configs.byResource.entries()].flatMap(([key, values]) => {
    const { type, name } = parseConfigKey(key);
    if (type === ConfigResource.topic) return located(`topic ${name}`, checkResourceConfigs(values, topicDefinitions));
    return type === ConfigResource.group
      ? located(`group ${name}`, checkResourceConfigs(values, groupDefinitions))
      : [];
  });
  return [
    checkFeatures(features),
    ...checkProtection(config, image, otherLosses),
    ...checkOwnAccess(config, image),
    ...checkScramClients(
      features.metadataVersion,
      image.scram.size > 0 && !config.boolean("holdfast.scram.legacy.nonce.enable"),
    ),
    ...checkDynamicConfigs(overrides, config),
    ...checkDefaults(kafkaDefaults(features.metadataVersion), overrides, config, cluster.brokers.size),
    ...ofResources,
  ];
}

function checkProtection(config: NodeConfig, image: MetadataImage, otherLosses: readonly string[]): MoveFinding[] {
  const { losses, doubts } = compareProtection(config, image, process.env);
  const isAllowed = config.boolean(ALLOW_WEAKER_ACCESS);
  const remedy = isAllowed ? `${ALLOW_WEAKER_ACCESS} allows this.` : WEAKER_ACCESS_REMEDY;
  const advice = "The metadata does not show whether that was so before. Compare with Apache Kafka's config.";
  return [
    ...[...losses, ...unrecordedOpenings(config, image), ...otherLosses].map((detail) =>
      finding(isAllowed ? "warning" : "obstacle", "access", detail, remedy),
    ),
    ...doubts.map((detail) => finding("warning", "access", detail, advice)),
  ];
}

function checkStores(config: NodeConfig, overrides: Overrides): MoveFinding[] {
  const { reason } = TlsContexts.of(config).replace(overrides);
  return reason === null ? [] : [finding("obstacle", "TLS", describeUnusableStores(reason), STORED_ACCESS_REMEDY)];
}

/** Converts an error that would end a start, and throws any other. */
function asObstacle(what: string, error: unknown): MoveFinding {
  if (error instanceof Failure) return startObstacle(what, `${error.message} ${error.advice}`.trim());
  if (error instanceof DiskError) return startObstacle(what, describeDiskError(error));
  if ([StorageError, ProtocolError, TlsSettingError].some((type) => error instanceof type))
    return startObstacle(what, (error as Error).message);
  throw error;
}
