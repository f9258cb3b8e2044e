/**
 * BeginQuorumEpoch (key 53): announces a new raft leader to the voters.
 *
 * - 0: first version
 * - 1: flexible; request adds voterId, voterDirectoryId and leaderEndpoints; response adds
 *   nodeEndpoints (tagged)
 *
 * `relayFor` and `relayed` are Holdfast extensions. With them and without topics, a voter that nobody can connect to
 * asks for the receiver's next request to it, and delivers its response to the previous one (see `LinkWatch`).
 * `voterView` is as in Vote.
 */
import { array, bytes, int16, int32, message, string, struct, uint16, uuid, type Value } from "../schema.ts";
import { VOTER_VIEW } from "../voter-view-field.ts";

const RELAYED_FRAME = { ticket: uuid("1+"), frame: bytes("1+") };

export const BeginQuorumEpochRequest = message("BeginQuorumEpochRequest", "0-1", "1+", () => ({
  clusterId: string("0+", { nullable: "0+", default: null }),
  voterId: int32("1+", { default: -1, ignorable: true }),
  topics: array("0+").of({
    topicName: string("0+"),
    partitions: array("0+").of({
      partitionIndex: int32("0+"),
      voterDirectoryId: uuid("1+", { ignorable: true }),
      leaderId: int32("0+"),
      leaderEpoch: int32("0+"),
    }),
  }),
  leaderEndpoints: array("1+", { ignorable: true }).of({
    name: string("1+"),
    host: string("1+"),
    port: uint16("1+"),
  }),
  relayFor: int32("1+", { default: -1, tag: 10_000 }),
  relayed: struct("1+", { nullable: "1+", default: null, tag: 10_001 }).of(RELAYED_FRAME),
  voterView: struct("1+", { nullable: "1+", default: null, ignorable: true, tag: 10_002 }).of(VOTER_VIEW),
}));
export type BeginQuorumEpochRequest = Value<typeof BeginQuorumEpochRequest>;
export type RelayedFrame = NonNullable<BeginQuorumEpochRequest["relayed"]>;

export const BeginQuorumEpochResponse = message("BeginQuorumEpochResponse", "0-1", "1+", () => ({
  errorCode: int16("0+"),
  topics: array("0+").of({
    topicName: string("0+"),
    partitions: array("0+").of({
      partitionIndex: int32("0+"),
      errorCode: int16("0+"),
      leaderId: int32("0+"),
      leaderEpoch: int32("0+"),
    }),
  }),
  nodeEndpoints: array("1+", { tag: 0 }).of({
    nodeId: int32("1+"),
    host: string("1+"),
    port: uint16("1+"),
  }),
  relayed: struct("1+", { nullable: "1+", default: null, tag: 10_001 }).of(RELAYED_FRAME),
}));
export type BeginQuorumEpochResponse = Value<typeof BeginQuorumEpochResponse>;
