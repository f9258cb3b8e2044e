import { formatConfigEntry, RESOURCE_KINDS } from "../config/emergency/forced-configs.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, configKey, type MetadataImage, parseConfigKey } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";

const MAX_RESOURCES = 10;
const MAX_ENTRY_LENGTH = 400;

/** Lists dynamic configs for a crash report, because no request can describe them while every node is down. */
export class RecentConfigs implements MetadataPublisher {
  /** Keys of the resources whose configs changed last, newest first. */
  private keys: string[] = [];
  /** The entries that the last change of configs has set. */
  private lastChange: string[] = [];

  onMetadata({ configsChanged, image: before }: MetadataDelta, image: MetadataImage): void {
    if (configsChanged.size === 0) return;
    this.keys = [...new Set([...configsChanged, ...this.keys])].slice(0, MAX_RESOURCES);
    const old = new Set(entriesOf(before, this.keys));
    // The first image may come from a snapshot, which does not show the order of the changes.
    this.lastChange = before.offset < 0 ? [] : entriesOf(image, this.keys).filter((entry) => !old.has(entry));
  }

  /** Lists the configs of `topic`, of the resources that changed last, and of the node, in that order. */
  describe(image: MetadataImage, nodeId: number, topic = ""): { lastConfigChange: string; dynamicConfigs: string } {
    const ofNode = [String(nodeId), ""].map((name) => configKey(ConfigResource.broker, name));
    const keys = new Set([configKey(ConfigResource.topic, topic), ...this.keys, ...ofNode]);
    return { lastConfigChange: this.lastChange.join("; "), dynamicConfigs: entriesOf(image, [...keys]).join("; ") };
  }
}

function entriesOf({ configs }: MetadataImage, keys: readonly string[]): string[] {
  return keys.flatMap((key) => {
    const { type, name: resource } = parseConfigKey(key);
    const kind = RESOURCE_KINDS.find((each) => ConfigResource[each] === type);
    if (kind === undefined) return [];
    return Array.from(configs.of(type, resource), ([name, value]) =>
      formatConfigEntry({ kind, resource: resource.slice(0, MAX_ENTRY_LENGTH), name, value }).slice(
        0,
        MAX_ENTRY_LENGTH,
      ),
    );
  });
}
