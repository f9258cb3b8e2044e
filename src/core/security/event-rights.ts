import { type BrokerEvent, RECORD_KINDS } from "../base/events.ts";
import { topicOf } from "../base/topic-partition.ts";
import { ConfigResource } from "../metadata/image.ts";

/** A right that a user needs to see something. The name is null for the cluster, or if it is unknown. */
export interface ViewRight {
  readonly operation: "describe" | "describe-configs" | "read";
  readonly type: "cluster" | "topic" | "group" | "transactional-id";
  readonly name: string | null;
}

/** An event of a broker, or one of the console's own. */
type Event = Omit<BrokerEvent, "kind"> & { readonly kind: string };

const on =
  (type: ViewRight["type"]) =>
  (operation: ViewRight["operation"], name: string | null = null): ViewRight => ({ operation, type, name });
const [onCluster, onTopic, onGroup, onTransactionalId] = [
  on("cluster"),
  on("topic"),
  on("group"),
  on("transactional-id"),
];

/** The random ids of the clients of `trace --send`, which tell nothing about an application. */
const TRACING_CLIENT = /^holdfast-(trace|reader)-[\da-f]{8}$/;
const OPERATOR = [onCluster("describe")];

/** The rights that each kind needs besides Describe on every resource that the event names. Other kinds are hidden. */
const RIGHTS_BY_KIND: Readonly<Record<string, readonly ViewRight[]>> = {
  gap: [],
  fenced: [],
  unfenced: [],
  topic: [],
  leader: [],
  isr: [],
  elr: [],
  move: [],
  group: [],
  transaction: [],
  "caught-up": [],
  ...Object.fromEntries([...RECORD_KINDS].map((kind) => [kind, []])),
  // These show what is on the brokers' disks, or name users and their addresses.
  truncated: OPERATOR,
  compacted: OPERATOR,
  damaged: OPERATOR,
  repaired: OPERATOR,
  "set-aside": OPERATOR,
  config: OPERATOR,
  finding: OPERATOR,
  acl: OPERATOR,
  user: OPERATOR,
  quota: [onCluster("describe-configs")],
};

/** Returns the rights that a user needs to see an event, or null if no right suffices. */
export function rightsForEvent({ kind, topic, detail = {} }: Event): ViewRight[] | null {
  if (!Object.hasOwn(RIGHTS_BY_KIND, kind)) return null;
  const { group, transactionalId, partitions, type, name, client } = detail;
  const rights = [...RIGHTS_BY_KIND[kind]];
  if (topic !== undefined) rights.push(onTopic("describe", topic));
  if (typeof group === "string") rights.push(onGroup("describe", group));
  if (typeof transactionalId === "string") rights.push(onTransactionalId("describe", transactionalId));
  if (typeof partitions === "string" && partitions !== "")
    for (const each of new Set(partitions.split(",").map(topicOf))) rights.push(onTopic("describe", each));
  if (kind === "config") rights.push(configRight(Number(type), String(name)));
  if (RECORD_KINDS.has(kind) && typeof client === "string" && !TRACING_CLIENT.test(client)) rights.push(...OPERATOR);
  // The reason for a rejection may quote the record.
  if (kind === "refused" || (kind === "finding" && name === "invalid-records"))
    rights.push(topic === undefined && kind === "refused" ? onCluster("describe") : onTopic("read", topic));
  const isPublic = kind === "gap" || kind === "fenced" || kind === "unfenced";
  return rights.length > 0 || isPublic ? rights : null;
}

function configRight(type: number, name: string): ViewRight {
  if (type === ConfigResource.topic) return onTopic("describe-configs", name);
  return type === ConfigResource.group ? onGroup("describe-configs", name) : onCluster("describe-configs");
}

/** A member's own reason for a rebalance may name any topic. Its group's description does not have it. */
export function withoutClientReason<T extends { readonly cause?: string | null }>(item: T): T {
  return item.cause ? { ...item, cause: item.cause.split("; client reason: ")[0] } : item;
}
