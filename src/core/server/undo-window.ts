import type { NodeConfig } from "../config/node-config.ts";
import { ConfigResource } from "../metadata/image.ts";
import { UNDO_WINDOW } from "../metadata/undo-notes.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";

/**
 * Adds the first active controller's window of `holdfast undo` to the first records of a cluster. A restored cluster,
 * whose records register brokers, keeps what it had, and a temporary one saves no 0, which is its default.
 */
export function withUndoWindow(bootstrap: readonly MetadataRecord[], config: NodeConfig): readonly MetadataRecord[] {
  const windowMs = config.number(UNDO_WINDOW);
  if (windowMs === 0 && !config.boolean("holdfast.sync")) return bootstrap;
  if (bootstrap.some(({ kind }) => kind === "RegisterBrokerRecord")) return bootstrap;
  const value = { resourceType: ConfigResource.broker, resourceName: "", name: UNDO_WINDOW, value: String(windowMs) };
  return [...bootstrap, { kind: "ConfigRecord", version: 0, value }];
}
