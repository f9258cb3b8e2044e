import type { NodeConfig } from "../config/node-config.ts";
import { ImageConfigs } from "../metadata/image-configs.ts";
import { DiskError, type Ports } from "../ports/index.ts";
import { NewerReleaseError } from "../protocol/protocol-error.ts";
import { knowsOfLaterRecords, readVoterFile } from "../raft/voters/voter-file.ts";
import { isFull, RoomMaker, type RoomRule } from "../storage/directories/free-space.ts";
import { readVersionStamp } from "../storage/directories/meta-properties.ts";
import type { ListedLog } from "../storage/inventory/inventory.ts";
import type { Erasure } from "../storage/retained/erasure.ts";
import { readStoredMetadata } from "./stored-metadata.ts";

/**
 * Makes room in each log directory whose disk is full. A node must write before it can run, so its
 * usual retention would never get a turn. Returns the retained copies that gave way.
 */
export function freeFullDisks(ports: Ports, config: NodeConfig): Erasure[] {
  return config.logDirs.flatMap((directory) => {
    const maker = new RoomMaker(ports, directory);
    try {
      if (!isFull(ports.disk, directory)) return [];
      const isAdopting = readVersionStamp(ports.disk, directory)?.isAdopting === true;
      const freedBytes = maker.run(isAdopting ? () => null : storedRules(ports, config));
      const outcome = freedBytes > 0 ? "so room was made before the start" : "and nothing on it may be removed";
      ports.logger.warn(`A disk is full, ${outcome}.`, { path: directory, freedBytes });
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof NewerReleaseError)) throw error;
      // Opening the directory reports why it cannot be used.
      ports.logger.debug("No space could be freed in a directory.", { path: directory, error: error.message });
    }
    return maker.erasures;
  });
}

/**
 * Returns what the node's own metadata allows for each log. That metadata may be outdated, unless
 * the node is the whole cluster, so records are otherwise removed only if another replica had them.
 */
function storedRules(ports: Ports, config: NodeConfig): (log: ListedLog) => RoomRule | null {
  const stored = readStoredMetadata(ports, config.metadataLogDir);
  if (stored === null) return () => null;
  const { image, lastOffset } = stored;
  const configs = new ImageConfigs(config);
  const voter = config.isController ? readVoterFile(ports, config.metadataLogDir) : null;
  const hasAllMetadata =
    voter?.voterCount === 1 && !voter.isAmnesiac && !knowsOfLaterRecords(voter) && lastOffset + 1 >= voter.endOffset;
  const staticVoters = config.quorumVoters.map(({ id }) => id);
  const voters = staticVoters.length > 0 ? staticVoters : [...image.cluster.controllers.keys()];
  const isHeld = configs.isRetentionHeld(image);
  return ({ topic, topicId, partition: index }) => {
    const partition = image.topics.byId.get(topicId)?.partitions[index];
    const values = configs.valuesOf(topic, image);
    // The oldest records of a tiered topic are not on this disk.
    if (partition === undefined || isHeld || values.boolean("remote.storage.enable")) return null;
    const isOther = (id: number): boolean => id !== config.nodeId;
    const complete = [...partition.isr, ...partition.elr];
    if (complete.some(isOther)) {
      // If the quorum can run without any replica, all of them may have missed a change. Then one keeps the records.
      const isFirst = partition.replicas.find((id) => complete.includes(id)) === config.nodeId;
      const hasQuorumElsewhere = voters.filter((id) => !partition.replicas.includes(id)).length * 2 > voters.length;
      return { config: values.log, isReplicated: true, isKeeper: isFirst && hasQuorumElsewhere };
    }
    if (!hasAllMetadata || partition.replicas.some(isOther)) return null;
    return { config: values.log, isReplicated: false, isKeeper: false };
  };
}
