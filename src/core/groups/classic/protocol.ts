import type { CoordinatorResult } from "../../coordinator/coordinator-result.ts";
import type { Group } from "../group.ts";
import type {
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  Reply,
  SyncRequest,
  SyncResponse,
} from "../group-request.ts";
import type { LeaveResult } from "./leave.ts";

/** Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup for groups of one type. */
export interface ClassicProtocol<G extends Group> {
  join(group: G, client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult;
  sync(group: G, request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult;
  /** Returns an ErrorCode. */
  heartbeat(group: G, request: HeartbeatBody): number;
  leave(group: G, request: LeaveRequest, results: LeaveResult[]): CoordinatorResult;
}
