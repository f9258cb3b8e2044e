import type { EventFeed } from "../base/events.ts";
import type { CoordinatorResult } from "../coordinator/coordinator-result.ts";
import type { ShardContext } from "../coordinator/shard.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import type { ClassicProtocol } from "./classic/protocol.ts";
import type { Group } from "./group.ts";
import type { GroupConfigs } from "./group-configs.ts";
import type { GroupSettings } from "./group-settings.ts";
import type { MemberTimeouts } from "./member-timeouts.ts";
import type { Rejection } from "./modern/rejection.ts";

/** Manages the groups of one type in one shard. Methods that take a group receive only groups of that type. */
export interface GroupManager<G extends Group = Group> {
  readonly type: G["type"];
  /** Types of the records that `replay` receives. */
  readonly recordTypes: readonly { readonly type: number }[];
  /** Handler for members that use the classic protocol; absent if the groups cannot have such members. */
  readonly classicProtocol?: ClassicProtocol<G>;
  replay(type: number, key: Uint8Array, value: Uint8Array | null): void;
  onLoaded?(): void;
  onMetadata?(delta: MetadataDelta): void;
  onUnloaded?(): void;
  /** Called when the group has accepted an OffsetCommit request. */
  onCommit?(group: G, memberId: string): void;
  /** Returns the result that removes all members; absent if members keep no positions of their own. */
  removeMembers?(group: G, reason: string): CoordinatorResult;
  /** Called before any group is deleted, because a group that has changed its type may have left timers behind. */
  onDelete?(groupId: string): void;
}

/** A group type, represented by its manager's class. `GROUP_TYPES` lists all of them. */
export type GroupType<M extends GroupManager = GroupManager> = new (host: GroupHost) => M;

/** The part of `GroupShard` that a manager uses. */
export interface GroupHost {
  readonly context: ShardContext;
  readonly settings: GroupSettings;
  readonly configs: GroupConfigs;
  readonly events: EventFeed;
  readonly memberTimeouts: MemberTimeouts;
  /** Groups of all types, keyed by id. */
  readonly groups: Map<string, Group>;
  /** Returns null if the heap has room for the group, which may be new, to grow by `bytes`. */
  admitGroup(groupId: string, bytes: number): Rejection | null;
  /** Returns null if the member exists, or the heap has room for it and its group. */
  admitMember(groupId: string, memberId: string, bytes: number): Rejection | null;
  /** Returns the shard's manager for a group type. */
  manager<M extends GroupManager>(type: GroupType<M>): M;
}
