import { onCluster, onGroup, onTopic, onTransactionalId, type Right } from "../../../admin/access/rights.ts";
import { ConfigResource } from "../../../core/metadata/image.ts";
import type { ConsoleEvent } from "../../event.ts";
import { topicOf } from "../../outage.ts";

const OPERATOR = [onCluster("describe")];

/** The rights that each kind needs besides Describe on every resource that the event names. Other kinds are hidden. */
const RIGHTS_BY_KIND: Readonly<Record<string, readonly Right[]>> = {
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

/** Returns the rights that a person needs to see an event, or null if no right suffices. */
export function rightsForEvent({ kind, topic, detail = {} }: ConsoleEvent): Right[] | null {
  if (!Object.hasOwn(RIGHTS_BY_KIND, kind)) return null;
  const { group, transactionalId, partitions, type, name } = detail;
  const rights = [...RIGHTS_BY_KIND[kind]];
  if (topic !== undefined) rights.push(onTopic("describe", topic));
  if (typeof group === "string") rights.push(onGroup("describe", group));
  if (typeof transactionalId === "string") rights.push(onTransactionalId("describe", transactionalId));
  if (typeof partitions === "string" && partitions !== "")
    for (const each of new Set(partitions.split(",").map(topicOf))) rights.push(onTopic("describe", each));
  if (kind === "config") rights.push(configRight(Number(type), String(name)));
  // The reason for a rejection may quote the record.
  if (kind === "finding" && name === "invalid-records") rights.push(onTopic("read", topic ?? null));
  const isPublic = kind === "gap" || kind === "fenced" || kind === "unfenced";
  return rights.length > 0 || isPublic ? rights : null;
}

function configRight(type: number, name: string): Right {
  if (type === ConfigResource.topic) return onTopic("describe-configs", name);
  return type === ConfigResource.group ? onGroup("describe-configs", name) : onCluster("describe-configs");
}
