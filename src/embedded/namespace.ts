import { randomBytes } from "node:crypto";
import type { Admin } from "../admin/admin.ts";
import type { BrokerLink } from "../admin/client/broker-link.ts";
import { isDeleted, waitOnEveryBroker } from "../admin/every-broker.ts";
import { listGroups, requestDeletion } from "../admin/groups/groups.ts";
import { topicExists } from "../admin/lookups.ts";
import { pause } from "../admin/readiness.ts";
import type { Explanation } from "../admin/reports.ts";
import { protectedTopics, setProtection } from "../admin/topics/protection.ts";
import { deleteTopics } from "../admin/topics/topics.ts";
import { ErrorCode, errorName } from "../core/protocol/errors.ts";
import { servedMs } from "../runtime/time/served-time.ts";
import type { ClusterClient, WhyQuestion } from "./cluster-client.ts";
import { formatValue, HoldfastError } from "./error.ts";
import { isPlainObject, type TopicSpec } from "./options.ts";
import type { NewRecord, ProducedRecord, ProduceOptions, RecordsOptions, TopicRecord } from "./records.ts";
import type { WaitMatches, WaitName, WaitResults } from "./wait.ts";

const RESET_TIMEOUT_MS = 15_000;
const POLL_MS = 10;
const REVIVAL_ADVICE = "`reset` had deleted this topic, so a client has used it since. Close clients before the reset.";

/**
 * Topics and groups with a common prefix, so that test files can share a cluster without affecting
 * each other. The methods accept names with or without the prefix.
 */
export class Namespace implements AsyncDisposable {
  /** Prefix of all names in this namespace. */
  readonly prefix: string;
  private readonly client: ClusterClient;
  /** Names of the configs that were set, by group. Deleting a group does not remove its configs. */
  private readonly groupConfigs = new Map<string, ReadonlySet<string>>();
  /** The topics that `reset` has deleted, and `createTopic` has not created since. */
  private readonly resetTopics = new Set<string>();

  /** Do not call this constructor directly. Use `Holdfast.namespace` instead. */
  constructor(client: ClusterClient, prefix: string | undefined) {
    if (prefix !== undefined && (typeof prefix !== "string" || !/^[a-zA-Z0-9._-]{1,100}$/.test(prefix))) {
      throw new HoldfastError(
        "INVALID_ARGUMENT",
        `Invalid prefix: ${formatValue(prefix)}. It must consist of 1 to 100 letters, digits, ".", "_" and "-".`,
      );
    }
    this.client = client;
    this.prefix = `${prefix ?? "test"}-${randomBytes(4).toString("hex")}-`;
  }

  /** Returns the full name of a topic, even if the topic does not exist. */
  topic(name: string): string {
    return this.fullName(name);
  }

  /** Returns the full name of a group. */
  group(name: string): string {
    return this.fullName(name);
  }

  /** Creates a topic. Resolves with its full name once all its replicas are in sync. */
  async createTopic(topic: string | TopicSpec): Promise<string> {
    let name = "";
    const fullName = (given: string): string => {
      name = this.fullName(given);
      return name;
    };
    try {
      await this.client.createTopic(topic, fullName);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== "FAILED" || !this.resetTopics.has(name)) throw error;
      if (!(await this.client.reporting(() => this.client.retry((admin) => topicExists(admin, name))))) throw error;
      throw new HoldfastError(error.code, `${error.message}\n${REVIVAL_ADVICE}`);
    }
    this.resetTopics.delete(name);
    return name;
  }

  /** Like `Holdfast.deleteTopic`, for a topic of this namespace. */
  async deleteTopic(topic: string): Promise<void> {
    await this.client.deleteTopic(this.fullName(topic));
  }

  /** Like `Holdfast.configureGroup`, for a group of this namespace. */
  async configureGroup(group: string, configs: Readonly<Record<string, string>>): Promise<void> {
    const name = this.fullName(group);
    await this.client.configureGroup(name, configs);
    this.groupConfigs.set(name, new Set([...(this.groupConfigs.get(name) ?? []), ...Object.keys(configs)]));
  }

  /** Like `Holdfast.produce`, for a topic of this namespace. */
  produce(
    topic: string,
    records: readonly (string | NewRecord)[],
    options: ProduceOptions = {},
  ): Promise<readonly ProducedRecord[]> {
    return this.client.produce(this.fullName(topic), records, options, this.prefix);
  }

  /** Like `Holdfast.records`, for a topic of this namespace. */
  records(topic: string, options: RecordsOptions = {}): Promise<readonly TopicRecord[]> {
    return this.client.records(this.fullName(topic), options);
  }

  /** Like `Holdfast.waitFor`, for the topics and groups of this namespace. */
  waitFor<N extends WaitName>(event: N, match: WaitMatches[N], timeoutMs?: number): Promise<WaitResults[N]> {
    return this.client.waitFor(event, this.withFullNames(match), timeoutMs);
  }

  /** Like `Holdfast.why`, for a topic and a group of this namespace. */
  why(question: WhyQuestion): Promise<Explanation> {
    return this.client.why(this.withFullNames(question));
  }

  /**
   * Deletes the topics and groups of this namespace, including protected topics. Waits up to 15 s for the groups to
   * become empty.
   */
  async reset(): Promise<void> {
    await this.client.reporting(async () => {
      await this.client.retry((admin) => this.deleteGroups(admin));
      await this.client.retry((admin) => this.deleteTopics(admin));
      for (const [group, names] of this.groupConfigs) {
        await this.client.alterGroup(
          group,
          Array.from(names, (name) => ({ name, value: null })),
        );
      }
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.reset();
  }

  /** Adds the prefix to a name that lacks it. Invalid names stay unchanged, so that they are reported as given. */
  private fullName(name: string): string {
    return typeof name !== "string" || name === "" || name.startsWith(this.prefix) ? name : this.prefix + name;
  }

  private withFullNames<T>(fields: T): T {
    if (!isPlainObject(fields)) return fields;
    const entries = Object.entries(fields).map(([field, value]) => {
      return [field, field === "topic" || field === "group" ? this.fullName(value as string) : value];
    });
    // The first part keeps the fields whose keys are symbols.
    return { ...fields, ...Object.fromEntries(entries) };
  }

  private async deleteTopics(admin: Admin): Promise<void> {
    const { topics } = await admin.metadata(null);
    const names = topics.map(({ name }) => name ?? "").filter((name) => name.startsWith(this.prefix));
    if (names.length === 0) return;
    for (const name of await protectedTopics(admin, names)) await setProtection(admin, name, false);
    await deleteTopics(admin, names);
    for (const name of names) this.resetTopics.add(name);
    // A client that is still connected may create a topic again at once, under another id.
    const oldIds = new Set(topics.map(({ topicId }) => topicId));
    const isGone = (topic: (typeof topics)[number]): boolean => isDeleted(topic) || !oldIds.has(topic.topicId);
    const left = await waitOnEveryBroker(admin, names, isGone, RESET_TIMEOUT_MS);
    if (left.length > 0)
      throw new HoldfastError("TIMEOUT", `Timed out waiting for these topics to be deleted: ${left.join(", ")}.`);
  }

  private async deleteGroups(admin: Admin): Promise<void> {
    const ownGroups = (await listGroups(admin)).filter(({ group }) => group.startsWith(this.prefix));
    for (const id of new Set(ownGroups.map(({ coordinator }) => coordinator))) {
      const names = ownGroups.filter(({ coordinator }) => coordinator === id).map(({ group }) => group);
      await this.deleteGroupsAt(await admin.broker(id), names);
    }
  }

  /**
   * Deletes groups on their coordinator. Retries non-empty groups, because consumers that were just
   * closed may not have left yet.
   */
  private async deleteGroupsAt(link: BrokerLink, names: readonly string[]): Promise<void> {
    const deadline = servedMs() + RESET_TIMEOUT_MS;
    let left = names;
    while (left.length > 0) {
      const results = [...(await requestDeletion(link, left))];
      left = results.filter(([, code]) => code === ErrorCode.NON_EMPTY_GROUP).map(([group]) => group);
      const failed = results.find(([, code]) => !DELETED_CODES.has(code) && code !== ErrorCode.NON_EMPTY_GROUP);
      if (failed !== undefined) {
        const text = `Group ${formatValue(failed[0])} could not be deleted: ${errorName(failed[1])}.`;
        throw new HoldfastError("FAILED", text);
      }
      if (left.length === 0) return;
      if (servedMs() > deadline) {
        const groups = await Promise.all(left.map((group) => withClients(link, group)));
        throw new HoldfastError(
          "TIMEOUT",
          `The groups ${groups.join(", ")} still have members. Close their consumers.`,
        );
      }
      await pause(POLL_MS);
    }
  }
}

/** Returns the name of a group, followed by the client ids of its members. */
async function withClients(link: BrokerLink, group: string): Promise<string> {
  const { fetchMembers } = await import("../admin/groups/group-description.ts");
  const members = (await fetchMembers(link, group)).found?.members ?? [];
  const ids = new Set(members.map(({ clientId }) => formatValue(clientId)));
  return ids.size === 0 ? group : `${group} (client ${[...ids].join(", ")})`;
}

const DELETED_CODES: ReadonlySet<number> = new Set([ErrorCode.NONE, ErrorCode.GROUP_ID_NOT_FOUND]);
