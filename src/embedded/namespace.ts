import { randomBytes } from "node:crypto";
import type { Admin } from "../admin/admin.js";
import type { BrokerLink } from "../admin/broker-link.js";
import { isDeleted, waitOnEveryBroker } from "../admin/every-broker.js";
import { listGroups, requestDeletion } from "../admin/groups.js";
import { pause } from "../admin/readiness.js";
import { createTopic, deleteTopics } from "../admin/topics.js";
import { ErrorCode, errorName } from "../core/protocol/errors.js";
import { wallMs } from "../runtime/time/real-time.js";
import { formatValue, HoldfastError, withHoldfastErrors } from "./error.js";
import { resolveTopic, type TopicSpec } from "./options.js";

const RESET_TIMEOUT_MS = 15_000;
const POLL_MS = 10;

/** The part of a cluster that a namespace uses. */
export interface NamespaceHost {
  /** Number of brokers. */
  readonly size: number;
  admin(): Promise<Admin>;
  waitUntilInSync(topic: string): Promise<void>;
}

/**
 * Topics and groups with a common prefix, so that test files can share a cluster without affecting
 * each other.
 */
export class Namespace implements AsyncDisposable {
  /** Prefix of all names in this namespace. */
  readonly prefix: string;
  private readonly host: NamespaceHost;

  /** Do not call this constructor directly. Use `Holdfast.namespace` instead. */
  constructor(host: NamespaceHost, prefix: string | undefined) {
    if (prefix !== undefined && (typeof prefix !== "string" || !/^[a-zA-Z0-9._-]{1,100}$/.test(prefix))) {
      throw new HoldfastError(
        "INVALID_ARGUMENT",
        `Invalid prefix: ${formatValue(prefix)}. It must consist of 1 to 100 letters, digits, ".", "_" and "-".`,
      );
    }
    this.host = host;
    this.prefix = `${prefix ?? "test"}-${randomBytes(4).toString("hex")}-`;
  }

  /** Returns the full name of a topic, even if the topic does not exist. */
  topic(name: string): string {
    return this.prefix + name;
  }

  /** Returns the full name of a group. */
  group(name: string): string {
    return this.prefix + name;
  }

  /** Creates a topic. Resolves with its full name once all its replicas are in sync. */
  async createTopic(topic: string | TopicSpec): Promise<string> {
    const spec = resolveTopic("The topic", topic, this.host.size, "INVALID_ARGUMENT");
    const full = { ...spec, name: this.topic(spec.name) };
    await withHoldfastErrors(
      async () => createTopic(await this.host.admin(), full, spec.configs, false),
      "INVALID_ARGUMENT",
    );
    await this.host.waitUntilInSync(full.name);
    return full.name;
  }

  /**
   * Deletes the topics and groups of this namespace. Waits up to 15 s for the groups to become
   * empty.
   */
  async reset(): Promise<void> {
    await withHoldfastErrors(async () => {
      const admin = await this.host.admin();
      await this.deleteGroups(admin);
      await this.deleteTopics(admin);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.reset();
  }

  private async deleteTopics(admin: Admin): Promise<void> {
    const { topics } = await admin.metadata(null);
    const names = topics.map(({ name }) => name ?? "").filter((name) => name.startsWith(this.prefix));
    if (names.length === 0) return;
    await deleteTopics(admin, names);
    const left = await waitOnEveryBroker(admin, names, isDeleted, RESET_TIMEOUT_MS);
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
    const deadline = wallMs() + RESET_TIMEOUT_MS;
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
      if (wallMs() > deadline) {
        throw new HoldfastError("TIMEOUT", `The groups ${left.join(", ")} still have members. Close their consumers.`);
      }
      await pause(POLL_MS);
    }
  }
}

const DELETED_CODES: ReadonlySet<number> = new Set([ErrorCode.NONE, ErrorCode.GROUP_ID_NOT_FOUND]);
