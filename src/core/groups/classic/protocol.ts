import type { CoordinatorResult } from "../../coordinator/coordinator-result.js";
import type { Group } from "../group.js";
import type {
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  Reply,
  SyncRequest,
  SyncResponse,
} from "../group-request.js";
import type { LeaveResult } from "./leave.js";

/** Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup for groups of one type. */
export interface ClassicProtocol<G extends Group> {
  join(group: G, client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult;
  sync(group: G, request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult;
  /** Returns an ErrorCode. */
  heartbeat(group: G, request: HeartbeatBody): number;
  leave(group: G, request: LeaveRequest, results: LeaveResult[]): CoordinatorResult;
}
