import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import {
  GROUP_COORDINATOR,
  SHARE_COORDINATOR,
  TRANSACTION_COORDINATOR,
} from "../../core/metadata/coordinator-types.ts";
import { SCHEMAS_TOPIC } from "../../core/replication/conditional-append.ts";

const CONTENTS: ReadonlyMap<string, string> = new Map([
  [GROUP_COORDINATOR.topic, "all groups and their committed offsets"],
  [TRANSACTION_COORDINATOR.topic, "all transactional ids and their open transactions"],
  [SHARE_COORDINATOR.topic, "the share groups' progress"],
  [SCHEMAS_TOPIC, "all schemas, without which their records cannot be decoded"],
  [REMOTE_METADATA_TOPIC, "the index of the remote segments, without which they cannot be read"],
]);

/** Returns a sentence for each of these topics that the cluster itself depends on. */
export function internalContents(topics: readonly string[]): string[] {
  return topics.flatMap((topic) =>
    CONTENTS.has(topic) ? `${topic} has the only copy of ${CONTENTS.get(topic)}.` : [],
  );
}
