import { ClassicGroups } from "./classic/classic-groups.ts";
import { ConsumerGroups } from "./consumer/consumer-groups.ts";
import type { GroupType } from "./group-manager.ts";
import { ShareGroups } from "./share/share-groups.ts";
import { StreamsGroups } from "./streams/streams-groups.ts";

/** The supported group types. A shard notifies their managers in this order. */
export const GROUP_TYPES: readonly GroupType[] = [ConsumerGroups, ClassicGroups, ShareGroups, StreamsGroups];
