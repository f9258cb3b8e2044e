import { existsSync } from "node:fs";
import { join } from "node:path";
import { readStoredMetadata } from "../../backup/bucket/stored-metadata.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { NodeContents } from "../../core/server/recovery/node-contents.ts";
import { type StoredTopics, withStoredTopics } from "../../core/server/recovery/stored-topics.ts";
import { Failure } from "../../runtime/failure.ts";
import { storeOf } from "../../runtime/tiers/store.ts";
import { printable } from "../output/damage-text.ts";
import { namesText } from "../output/node-text.ts";
import type { ChosenNodes } from "./stopped-nodes.ts";
import { enablesTiers, loadStoreConfig } from "./store-config.ts";

/** What the remote store adds to a survivor's metadata. */
export interface StorePlan extends Omit<StoredTopics, "survivor"> {
  /** Why the store was not read; null if it was. */
  readonly problem: string | null;
}

/** Completes the survivor's topics from the remote store. The plan is null if the cluster has no store. */
export async function consultStore(
  survivor: NodeContents,
  chosen: ChosenNodes,
  set: readonly string[],
): Promise<{ survivor: NodeContents; store: StorePlan | null }> {
  // Errors in the user's own options end the command.
  const given = set.length > 0 ? loadStoreConfig({ config: brokerFileOf(chosen), set }) : null;
  try {
    const config = given ?? storeConfigOf(chosen);
    if (config === null) return { survivor, store: null };
    const stored = await readStoredMetadata(storeOf(config), survivor.clusterId ?? "");
    const { survivor: completed, ...topics } = withStoredTopics(survivor, stored);
    return { survivor: completed, store: { ...topics, problem: null } };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { survivor, store: { added: [], updated: [], blocked: [], closed: [], problem: error.message } };
  }
}

/** Returns null unless a chosen node has tiered storage. Throws a `Failure` if none names the store. */
function storeConfigOf(chosen: ChosenNodes): NodeConfig | null {
  const tiered = chosen.nodes.flatMap(({ config }) =>
    config?.boolean("remote.log.storage.system.enable") ? config : [],
  );
  const broker = tiered.find(({ isBroker }) => isBroker);
  if (broker !== undefined) return broker;
  if (tiered.length > 0) throw new Failure("A controller's configs do not name it; pass the brokers' with --set.");
  const config = brokerFileOf(chosen);
  return config === undefined ? null : loadStoreConfig({ config, set: [] });
}

/** Returns the first of the chosen nodes' properties files that turns tiered storage on. */
function brokerFileOf({ nodes, upDirectories, configFiles }: ChosenNodes): string | undefined {
  const files = upDirectories.flatMap((path) => nodes.map(({ id }) => join(path, "config", `broker-${id}.properties`)));
  return [...configFiles, ...files].find((path) => existsSync(path) && enablesTiers(path));
}

export function storeLines({ added, updated, blocked, closed, problem }: StorePlan): string[] {
  const lines: string[] = [];
  if (added.length > 0) lines.push(`From the remote store: the topics ${namesText(added)}`);
  if (updated.length > 0) lines.push(`From the remote store: the later replicas and configs of ${namesText(updated)}`);
  if (blocked.length > 0)
    lines.push(`Left in the remote store, because other topics have their names: ${namesText(blocked)}`);
  if (closed.length > 0)
    lines.push(`Read is denied to User:* until you restore their ACLs and delete that denial: ${namesText(closed)}`);
  if (problem !== null) {
    lines.push(`The remote store was not read. ${printable(problem)}`);
    lines.push(
      "Uploaded records of topics that this node does not know, or not as tiered, are unreadable until you repeat the rebuild with the store. If you can, wait for the store.",
    );
  }
  return lines;
}
