// Turns the brokers' counts of failed requests into incidents.

import { counted } from "../../core/base/text.ts";
import { AclResource } from "../../core/metadata/acls.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { DescribeClusterResponse } from "../../core/protocol/messages/60-describe-cluster.ts";
import { CONNECTION_LIMIT, type FailureCause, identityOf } from "../../core/server/applications/failure-series.ts";
import { describeOutdatedClient, OUTDATED_CLIENT_ADVICE } from "../../core/server/applications/outdated-clients.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { type ApplicationIncident, plain } from "./incident.ts";

const TIMEOUT_MS = 3_000;
const FIRST_VERSION = 2;

type BrokerReport = NonNullable<DescribeClusterResponse["applications"]>;
export type Counted = BrokerReport["failures"][number];

/** Returns each broker's report by its id; null if it is silent, Apache Kafka or an earlier release. */
export async function fetchApplicationReports(
  admin: Admin,
  field: "includeApplications" | "includeBriefFailures" = "includeApplications",
): Promise<Map<number, BrokerReport | null>> {
  const ask = async (id: number): Promise<BrokerReport | null> => {
    try {
      const link = await admin.broker(id);
      if ((link.versionOf(Apis.DescribeCluster) ?? 0) < FIRST_VERSION) return null;
      return (await link.call(Apis.DescribeCluster, { [field]: true }, TIMEOUT_MS)).applications;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return null;
    }
  };
  const ids = (await admin.metadata([])).brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  return new Map(await Promise.all(ids.map(async (id) => [id, await ask(id)] as const)));
}

/** Returns a sentence for each right that a client has been denied in the last two minutes, the newest first. */
export async function describeDenials(admin: Admin): Promise<string[]> {
  const reports = await fetchApplicationReports(admin, "includeBriefFailures");
  const incidents = failureIncidents(reports.values(), admin.runtime.wallMs());
  return incidents.flatMap(({ cause, message }) => (cause === "denied" ? message : []));
}

/** Returns one incident for what several brokers report, the newest first. */
export function failureIncidents(reports: Iterable<BrokerReport | null>, nowMs: number): ApplicationIncident[] {
  const merged = new Map<string, Counted>();
  for (const each of [...reports].flatMap((report) => report?.failures ?? [])) {
    const id = identityOf(each).join(" ");
    const known = merged.get(id) ?? { ...each, count: 0 };
    const sums = { count: known.count + each.count, lastedMs: Math.max(known.lastedMs, each.lastedMs) };
    merged.set(id, { ...(known.subject === "Describe" ? each : known), ...sums });
  }
  return Array.from(merged, ([id, each]) => describe(id, each, nowMs)).sort((a, b) => b.since - a.since);
}

const PRODUCERS_CAUSES: readonly string[] = [
  "too-large",
  "invalid-records",
  "schema-rejected",
  "transaction-rejected",
] satisfies FailureCause[];

/** Returns the kind of client that fails like this; null if it may be either. */
export function roleOf({ cause, subject, resourceType }: Counted): "producer" | "consumer" | null {
  if (PRODUCERS_CAUSES.includes(cause) || (cause === "denied" && subject === "Write")) return "producer";
  return resourceType === AclResource.group || (cause === "denied" && subject === "Read") ? "consumer" : null;
}

const RESOURCES: Readonly<Record<number, readonly [field: string, noun: string] | undefined>> = {
  [AclResource.topic]: ["topic", "topic"],
  [AclResource.group]: ["group", "group"],
  [AclResource.transactionalId]: ["transactionalId", "transactional id"],
};

interface Words {
  /** The client, at the start of a sentence. */
  readonly who: string;
  /** The resource with its type, such as "topic orders". */
  readonly what: string;
  readonly subject: string;
  readonly detail: string;
}

const TEXTS: Readonly<
  Record<FailureCause, (words: Words) => readonly [headline: string, cause: string, advice: string]>
> = {
  denied: ({ who, what, subject }) => [
    `${who} is denied access`,
    `${who} lacks the right ${subject} on ${what}.`,
    "Grant the right with `holdfast acl create`, or stop the application. `holdfast acl list` shows the ACLs.",
  ],
  "login-failed": ({ who, subject, detail }) => [
    `${who} cannot log in`,
    `${who} fails to log in on the listener ${subject}.`,
    detail === CONNECTION_LIMIT
      ? "Check whether the application leaks connections. The broker's log has the limits, and `holdfast quota list` the rates."
      : "Give the application its current password or token, and check that its `security.protocol` and `sasl.mechanism` fit the listener.",
  ],
  "tls-failed": ({ who, subject }) => [
    `${who} fails the TLS handshake`,
    `${who} cannot connect to the listener ${subject}.`,
    "Check that the client uses TLS if and only if the listener does, that its certificate is valid, and that each side trusts the other's authority.",
  ],
  "too-large": ({ who, what }) => [
    `${who} sends too large records`,
    `${who} sends batches that are too large for ${what}.`,
    "Send smaller records or batches, compress them, or raise the topic's `max.message.bytes`.",
  ],
  "invalid-records": ({ who, what, subject }) => [
    `${who} sends invalid records`,
    `${who} sends records that ${what} rejects with ${subject}.`,
    "Correct the producer's schema, keys or timestamps, or change what the topic's configs require.",
  ],
  "schema-rejected": ({ who, what, subject }) => [
    `${who} cannot register its schema`,
    `${who} tries to register an ${subject} schema for ${what}.`,
    "Roll the application back, or correct its schema. Its log has the registry's reason.",
  ],
  "topic-missing": ({ who, what }) => [
    `${who} uses a missing topic`,
    `${who} asks for ${what}, which does not exist.`,
    "Create the topic, or correct its name in the application. If it was deleted, see `holdfast undo`.",
  ],
  throttled: ({ who, subject }) => [
    `${who} is over its quota`,
    `${who} is throttled, so its ${subject} requests wait.`,
    "Raise the quota that `holdfast quota list` shows, or lower the application's load.",
  ],
  "transaction-rejected": ({ who, what, subject }) => [
    `${who} cannot finish its transactions`,
    `${who} gets ${subject} for ${what}.`,
    subject === "INVALID_TRANSACTION_TIMEOUT"
      ? "Lower the producer's `transaction.timeout.ms`, or raise the brokers' `transaction.max.timeout.ms`."
      : "Give each instance its own `transactional.id`, and commit within `transaction.timeout.ms`.",
  ],
  "join-rejected": ({ who, what, subject }) => [
    `${who} cannot join its group`,
    `${who} gets ${subject} from ${what}.`,
    subject === "GROUP_MAX_SIZE_REACHED"
      ? "Run fewer members, or raise the limit. If a heap is full, `holdfast status` says what to clean up."
      : "Give all members a common assignor, an allowed session timeout, and each its own `group.instance.id`.",
  ],
  "outdated-client": ({ who, subject }) => [
    `${who} is too old`,
    describeOutdatedClient(who, subject),
    OUTDATED_CLIENT_ADVICE,
  ],
};

function describe(id: string, failure: Counted, nowMs: number): ApplicationIncident {
  const { cause, user, host, clientId, resourceType, resource, subject, detail, count, lastedMs } = failure;
  const [field, noun] = RESOURCES[resourceType] ?? [];
  const what = noun === undefined ? "the cluster" : resource === "" ? `a ${noun}` : `${noun} ${plain(resource)}`;
  const client = clientId !== "" ? `Client ${clientId}` : host !== "" ? `A client at ${host}` : "A client";
  const who = plain(user === "" || user === "User:ANONYMOUS" ? client : user.replace(/^User:/, "User "));
  // A later release may know more causes.
  const [headline, reason, advice] = Object.hasOwn(TEXTS, cause)
    ? TEXTS[cause as FailureCause]({ who, what, subject, detail })
    : [`${who} is in trouble`, `${who} fails on ${what}: ${cause}.`, "Read the application's log."];
  const origin = host === "" ? "" : `, last from ${clientId === "" ? "" : `${clientId} at `}${host}`;
  const error = detail === "" ? "" : `: ${detail.trim().replace(/\.$/, "")}`;
  return {
    ...{ id, cause, headline, advice, since: Math.round(nowMs - lastedMs) },
    message: `${reason} ${plain(`Seen ${counted(count, "time")}${origin}${error}`)}.`,
    ...(user === "" ? {} : { user }),
    ...(field === undefined || resource === "" ? {} : { [field]: resource }),
  };
}
