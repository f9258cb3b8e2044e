import { UNKNOWN_NODE, type WrongPeer } from "../ports/index.ts";
import { type Api, Apis, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { ApiVersionsResponse } from "../protocol/messages/18-api-versions.ts";
import type { Input } from "../protocol/schema.ts";

/** The process that a connection must lead to. Absent ids are not compared. */
export interface ExpectedPeer {
  readonly clusterId?: string | undefined;
  readonly nodeId?: number | undefined;
}

/** Sends a request on the connection that is being checked. `done` is not called if that connection ends. */
export type Ask = <A extends Api>(
  api: A,
  version: number,
  body: Input<A["request"]>,
  done: (response: ResponseOf<A>) => void,
) => void;

/** Every release of Apache Kafka with KRaft supports this version. */
const METADATA_VERSION = 9;

/**
 * Finds out who has sent a connection's first ApiVersions response (decision 92), and calls `done` with null unless
 * that is the wrong process. A peer that does not name itself gets one more request, which changes nothing and needs
 * no further rights.
 */
export function identifyPeer(
  expected: ExpectedPeer,
  first: ApiVersionsResponse,
  ask: Ask,
  done: (wrong: WrongPeer | null) => void,
): void {
  const { clusterId } = expected;
  const conclude = (found: Ids | null): void => done(compare(expected, found ?? NO_IDS, first.isOtherIncarnation));
  const serves = ({ key }: Api): boolean => first.apiKeys.some(({ apiKey }) => apiKey === key);
  const named = first.responder ?? first.linkReport;
  if (named !== null || clusterId === undefined) conclude(named);
  else if (serves(Apis.Vote)) {
    // A controller of Apache Kafka compares the cluster id before it rejects a request without a partition.
    ask(Apis.Vote, 0, { clusterId }, ({ errorCode }) =>
      done(errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID ? { kind: "other-cluster", ...NO_IDS } : null),
    );
  } else if (serves(Apis.Metadata)) {
    ask(Apis.Metadata, METADATA_VERSION, { topics: [] }, (metadata) =>
      conclude({ clusterId: metadata.clusterId, nodeId: UNKNOWN_NODE }),
    );
  } else conclude(null);
}

type Ids = Omit<WrongPeer, "kind">;

const NO_IDS: Ids = { clusterId: null, nodeId: UNKNOWN_NODE };

function compare(expected: ExpectedPeer, { clusterId, nodeId }: Ids, isOtherIncarnation: boolean): WrongPeer | null {
  if (clusterId !== null && clusterId !== (expected.clusterId ?? clusterId))
    return { kind: "other-cluster", clusterId, nodeId };
  const expectedId = expected.nodeId ?? UNKNOWN_NODE;
  if (nodeId !== UNKNOWN_NODE && expectedId !== UNKNOWN_NODE && nodeId !== expectedId)
    return { kind: "other-node", clusterId, nodeId };
  return isOtherIncarnation ? { kind: "other-process", clusterId, nodeId } : null;
}
