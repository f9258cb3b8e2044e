import type { BrokerEvent } from "../../core/base/events.ts";
import { AclOperation, AclResource, CLUSTER_NAME } from "../../core/metadata/acls.ts";
import { rightsForEvent, type ViewRight, withoutClientReason } from "../../core/security/event-rights.ts";
import type { ServerScope } from "../../core/server/front/scope.ts";
import type { Identity } from "../../registry/logins.ts";

/** A client of the HTTP port, whose rights decide which metrics and events it gets. */
export interface Viewer {
  /** Returns whether the client's password or token is still valid. */
  isCurrent(): boolean;
  allows(right: ViewRight): boolean;
  /** Returns whether the client may read a text that can name any node or topic. */
  seesAllTopics(): boolean;
  /** Returns the part of an event that the client may see; null if there is none. */
  filter(event: BrokerEvent): BrokerEvent | null;
}

export const UNRESTRICTED: Viewer = {
  isCurrent: () => true,
  allows: () => true,
  seesAllTopics: () => true,
  filter: (event) => event,
};

const OPERATIONS = {
  describe: AclOperation.describe,
  "describe-configs": AclOperation.describeConfigs,
  read: AclOperation.read,
};
const RESOURCES = {
  cluster: AclResource.cluster,
  topic: AclResource.topic,
  group: AclResource.group,
  "transactional-id": AclResource.transactionalId,
};

/** Returns a viewer with the rights that the ACLs give a user at the time of each question. */
export function viewerOf(user: Identity, scope: ServerScope): Viewer {
  const { authorizer } = scope;
  const { isCurrent } = user;
  if (authorizer === null) return { ...UNRESTRICTED, isCurrent };
  const allows = ({ operation, type, name }: ViewRight): boolean => {
    const resource = type === "cluster" ? CLUSTER_NAME : name;
    return resource !== null && authorizer.allows(user, OPERATIONS[operation], RESOURCES[type], resource);
  };
  const seesAllTopics = (): boolean =>
    allows({ operation: "describe", type: "cluster", name: null }) &&
    ["*", ...scope.image.topics.byName.keys()].every((name) => allows({ operation: "describe", type: "topic", name }));
  const filter = (event: BrokerEvent): BrokerEvent | null => {
    if (!rightsForEvent(event)?.every(allows)) return null;
    const shortened = withoutClientReason(event);
    return shortened.cause === event.cause || seesAllTopics() ? event : shortened;
  };
  return { isCurrent, allows, seesAllTopics, filter };
}
