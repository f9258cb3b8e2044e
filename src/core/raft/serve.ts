import { unreachable } from "../base/assert.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { type DescribeQuorumOwner, describeQuorum } from "./describe-quorum.ts";
import {
  type ElectionRequestsOwner,
  serveBeginQuorumEpoch,
  serveEndQuorumEpoch,
  serveVote,
} from "./election/election-requests.ts";
import type { FetchService } from "./fetch-service.ts";
import type { RaftRequest } from "./raft-request.ts";
import type { RelayRoutes } from "./relay/relay-routes.ts";
import { type SnapshotServiceOwner, serveFetchSnapshot } from "./snapshots/snapshot-service.ts";
import type { CallerCheck } from "./voters/caller-check.ts";
import type { VoterChanges } from "./voters/voter-changes.ts";

/** The parts of `RaftNode` that the request handlers use. */
export interface RaftServices extends ElectionRequestsOwner, DescribeQuorumOwner, SnapshotServiceOwner {
  readonly callers: CallerCheck;
  readonly relayRoutes: RelayRoutes;
  readonly fetches: FetchService;
  readonly voterChanges: VoterChanges;
}

/** Passes a request to its handler. */
export function serveRaft(node: RaftServices, request: RaftRequest): void {
  if (!node.callers.admits(request)) {
    request.respond({ errorCode: ErrorCode.INCONSISTENT_VOTER_SET });
    return;
  }
  switch (request.api.key) {
    case Apis.Vote.key:
      serveVote(node, request as unknown as RaftRequest<typeof Apis.Vote>);
      break;
    case Apis.BeginQuorumEpoch.key: {
      const begin = request as unknown as RaftRequest<typeof Apis.BeginQuorumEpoch>;
      if (begin.body.relayFor >= 0) node.relayRoutes.serve(begin);
      else serveBeginQuorumEpoch(node, begin);
      break;
    }
    case Apis.EndQuorumEpoch.key:
      serveEndQuorumEpoch(node, request as unknown as RaftRequest<typeof Apis.EndQuorumEpoch>);
      break;
    case Apis.Fetch.key:
      node.fetches.serve(request as unknown as RaftRequest<typeof Apis.Fetch>);
      break;
    case Apis.FetchSnapshot.key:
      serveFetchSnapshot(node, request as unknown as RaftRequest<typeof Apis.FetchSnapshot>);
      break;
    case Apis.DescribeQuorum.key:
      describeQuorum(node, request as unknown as RaftRequest<typeof Apis.DescribeQuorum>);
      break;
    case Apis.AddRaftVoter.key:
      node.voterChanges.add(request as unknown as RaftRequest<typeof Apis.AddRaftVoter>);
      break;
    case Apis.RemoveRaftVoter.key:
      node.voterChanges.remove(request as unknown as RaftRequest<typeof Apis.RemoveRaftVoter>);
      break;
    case Apis.UpdateRaftVoter.key:
      node.voterChanges.update(request as unknown as RaftRequest<typeof Apis.UpdateRaftVoter>);
      break;
    default:
      unreachable(request.api.key as never);
  }
}
