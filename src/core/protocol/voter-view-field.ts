/**
 * Holdfast's own field in the requests of a dynamic quorum: what the sender's metadata log says about the voters
 * (docs/development/elections.md).
 */
import { array, bool, int32, int64, string, uint16, uuid } from "./schema.ts";

export const VOTER_VIEW = {
  nodeId: int32("0+"),
  lastEpoch: int32("0+"),
  endOffset: int64("0+"),
  /** The latest voters, which may be uncommitted, with their addresses on the first controller listener. */
  voters: array("0+").of({ id: int32("0+"), directoryId: uuid("0+"), host: string("0+"), port: uint16("0+") }),
  /** Whether the sender knows that these voters are committed. */
  isCommitted: bool("0+"),
  /** The controllers that have registered. */
  controllerIds: array("0+").of("int32"),
};
