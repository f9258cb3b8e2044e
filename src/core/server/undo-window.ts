import type { NodeConfig } from "../config/node-config.ts";
import { ConfigResource } from "../metadata/image.ts";
import { UNDO_WINDOW } from "../metadata/undo-notes.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";

const DAY_MS = 86_400_000;

/**
 * Adds the window of `holdfast undo` to the first records of a cluster: the first active controller's value, or a day
 * unless the data is temporary. A restored cluster, whose records register brokers, keeps what it had.
 */
export function withUndoWindow(bootstrap: readonly MetadataRecord[], config: NodeConfig): readonly MetadataRecord[] {
  const byDefault = config.boolean("holdfast.sync") ? DAY_MS : 0;
  const windowMs = config.properties.has(UNDO_WINDOW) ? config.number(UNDO_WINDOW) : byDefault;
  if (windowMs === 0 || bootstrap.some(({ kind }) => kind === "RegisterBrokerRecord")) return bootstrap;
  const value = { resourceType: ConfigResource.broker, resourceName: "", name: UNDO_WINDOW, value: String(windowMs) };
  return [...bootstrap, { kind: "ConfigRecord", version: 0, value }];
}
