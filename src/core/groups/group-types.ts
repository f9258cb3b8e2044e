import { ClassicGroups } from "./classic/classic-groups.js";
import { ConsumerGroups } from "./consumer/consumer-groups.js";
import type { GroupType } from "./group-manager.js";
import { ShareGroups } from "./share/share-groups.js";
import { StreamsGroups } from "./streams/streams-groups.js";

/** The supported group types. A shard notifies their managers in this order. */
export const GROUP_TYPES: readonly GroupType[] = [ConsumerGroups, ClassicGroups, ShareGroups, StreamsGroups];
