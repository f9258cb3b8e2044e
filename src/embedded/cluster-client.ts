import type { Admin } from "../admin/admin.ts";
import { alterConfigs, type ConfigChange } from "../admin/configs.ts";
import { topicExists } from "../admin/lookups.ts";
import { pause } from "../admin/readiness.ts";
import type { Explanation } from "../admin/reports.ts";
import { internalContents } from "../admin/topics/internal-contents.ts";
import { createTopic, deleteTopicAndWait } from "../admin/topics/topics.ts";
import { Failure, NoResponseFailure } from "../runtime/failure.ts";
import { servedMs } from "../runtime/time/served-time.ts";
import { WAIT_TIMEOUT_MS } from "./default-timeout.ts";
import { HoldfastError, type HoldfastErrorCode } from "./error.ts";
import { TOPIC_WARNING } from "./lifecycle/client-warnings.ts";
import type { ClusterAccess } from "./lifecycle/cluster-access.ts";
import { RestoredFailure } from "./lifecycle/restore-queue.ts";
import { checkOptionNames, checkStrings, type ResolvedTopic, resolveTopic } from "./options.ts";
import { lacksPlacement, notePlacement } from "./placement/placement-note.ts";
import {
  type NewRecord,
  type ProducedRecord,
  type ProduceOptions,
  produceRecords,
  type RecordsOptions,
  readRecords,
  type TopicRecord,
} from "./records.ts";
import { checkField, checkMatch, type WaitMatches, type WaitName, type WaitResults } from "./wait.ts";
import { Deadline } from "./waiting/deadline.ts";
import { beforeTestEnds, explainFailure, faultLines } from "./waiting/explanation.ts";
import { runWait } from "./waiting/run-wait.ts";
import { misspellingOf } from "./waiting/topic-names.ts";

const RETRY_PAUSE_MS = 25;

/** Arguments of `Holdfast.why`: a consumer group and a record that the group has not received. */
export interface WhyQuestion {
  readonly topic: string;
  /** Partition of the record. Default: 0. */
  readonly partition?: number;
  readonly offset: number;
  readonly group: string;
}

/**
 * The calls that need only Kafka's protocol. `Holdfast`, `ConnectedCluster` and `Namespace` offer
 * them, and document them.
 */
export class ClusterClient {
  readonly #access: ClusterAccess;
  readonly #placement: () => Promise<number | null>;
  /** The topics whose names `produce` has checked. */
  readonly #checkedTopics = new Set<string>();

  /** `placement` returns the placement that errors name. */
  constructor(access: ClusterAccess, placement = async (): Promise<number | null> => null) {
    this.#access = access;
    this.#placement = placement;
  }

  /** Like `withHoldfastErrors`, but the error also names the cluster's faults and placement. */
  async reporting<T>(work: () => Promise<T>, usageCode?: HoldfastErrorCode): Promise<T> {
    try {
      return await work();
    } catch (failure) {
      const error = explainFailure(this.#access.history, failure, usageCode);
      throw lacksPlacement(error) ? notePlacement(error, await this.#placement()) : error;
    }
  }

  /** Creates a topic under the name that `fullName` returns, and returns that name. */
  async createTopic(topic: unknown, fullName = (name: string): string => name): Promise<string> {
    this.#access.requireOpen();
    const spec = resolveTopic("The topic", topic, this.#access.size, "INVALID_ARGUMENT");
    const name = fullName(spec.name);
    await this.#call("createTopic", name, () => this.createInSync({ ...spec, name }, false, WAIT_TIMEOUT_MS));
    return name;
  }

  async createInSync(topic: ResolvedTopic, ifNotExists: boolean, timeoutMs: number): Promise<void> {
    // After a lost response, the repetition may find the topic that the first attempt created.
    const create = (admin: Admin, isRetry: boolean) => createTopic(admin, topic, topic.configs, ifNotExists || isRetry);
    await this.reporting(() => this.retry(create, timeoutMs), "INVALID_ARGUMENT");
    await this.reporting(() => this.#access.waitUntilInSync(topic.name, timeoutMs));
  }

  deleteTopic(topic: string): Promise<void> {
    return this.#call("deleteTopic", topic, async () => {
      checkField("topic", topic, "The topic");
      const [contents] = internalContents([topic]);
      if (contents !== undefined) throw new HoldfastError("INVALID_ARGUMENT", `${contents} It was not deleted.`);
      await this.retry(async (admin, isRetry) => {
        // After a lost response, the first attempt may have deleted the topic.
        if (!isRetry || (await topicExists(admin, topic))) await deleteTopicAndWait(admin, topic);
      });
    });
  }

  async configureGroup(group: string, configs: Readonly<Record<string, string>>): Promise<void> {
    this.#access.requireOpen();
    checkField("group", group, "The group");
    const changes = Object.entries(checkStrings("`configs`", configs, "INVALID_ARGUMENT"));
    const change = (): Promise<void> =>
      this.alterGroup(
        group,
        changes.map(([name, value]) => ({ name, value })),
      );
    await this.#call("configureGroup", undefined, change);
  }

  alterGroup(group: string, changes: readonly ConfigChange[], timeoutMs?: number): Promise<void> {
    return this.retry((admin) => alterConfigs(admin, { type: "group", name: group }, changes), timeoutMs);
  }

  produce(
    topic: string,
    records: readonly (string | NewRecord)[],
    options: ProduceOptions,
    transactionalIdPrefix = "",
  ): Promise<ProducedRecord[]> {
    const named = checkOptionNames(options, "transaction", "schema", "keySchema");
    // The producer retries by itself. A second producer could write duplicates.
    return this.#call("produce", topic, async () => {
      checkField("topic", topic, "The topic");
      return this.#withAdmin(async (admin) => {
        await this.#warnIfMisspelt(admin, topic);
        return produceRecords(admin, topic, records, named, transactionalIdPrefix, this.#access.registry);
      });
    });
  }

  /** Warns once if a topic does not exist but a similar one does, because brokers create missing topics silently. */
  async #warnIfMisspelt(admin: Admin, topic: string): Promise<void> {
    if (this.#checkedTopics.has(topic)) return;
    this.#checkedTopics.add(topic);
    let meant: string | null = null;
    try {
      if (!(await topicExists(admin, topic))) meant = misspellingOf(topic, (await admin.metadata(null)).topics);
    } catch (error) {
      // The producer retries for longer, and reports the problem if it lasts.
      if (!(error instanceof Failure)) throw error;
    }
    if (meant === null) return;
    const text = `\`produce\` was called for the topic ${topic}, which did not exist. Did you mean ${meant}? If not, create the topic first.`;
    if (this.#access.warn) this.#access.warn(text, TOPIC_WARNING);
    else process.emitWarning(text, { code: TOPIC_WARNING });
  }

  records(topic: string, options: RecordsOptions): Promise<TopicRecord[]> {
    const named = checkOptionNames(options, "partition", "from", "isolation");
    return this.#call("records", topic, async () => {
      checkField("topic", topic, "The topic");
      return this.#read((admin) => readRecords(admin, topic, named, this.#access.registry));
    });
  }

  why(question: WhyQuestion): Promise<Explanation> {
    const { topic, partition = 0, offset, group } = checkOptionNames(question, "topic", "partition", "offset", "group");
    const complete = { topic, partition, offset, group };
    const { history } = this.#access;
    const deadline = new Deadline(Infinity);
    return this.#run(async () => {
      for (const [field, value] of Object.entries(complete)) checkField(field, value, `\`${field}\``);
      const { WATCH_MS, why } = await import("../admin/why/why.ts");
      const found = await this.#read(async (admin) => {
        const watchMs = Math.min(WATCH_MS, Math.max(0, Math.floor(deadline.leftMs / 500) * 500));
        const formerCoordinator = history?.formerCoordinator(group);
        return why(admin, await admin.runtime.recordPorts(), { ...complete, formerCoordinator }, watchMs);
      });
      return { ...found, message: [found.message, ...faultLines(history, complete)].join("\n") };
    });
  }

  async waitFor<N extends WaitName>(
    event: N,
    match: WaitMatches[N],
    timeoutMs = WAIT_TIMEOUT_MS,
  ): Promise<WaitResults[N]> {
    this.#access.requireOpen();
    const deadline = new Deadline(timeoutMs);
    checkMatch(event, match);
    return (await this.reporting(() => runWait(this.#access, event, match, deadline))) as WaitResults[N];
  }

  /** Runs idempotent `work`, and repeats it for up to `timeoutMs` while running brokers do not respond. */
  async retry<T>(work: (admin: Admin, isRetry: boolean) => Promise<T>, timeoutMs = WAIT_TIMEOUT_MS): Promise<T> {
    const access = this.#access;
    const deadline = servedMs() + timeoutMs;
    for (let isRetry = false; ; isRetry = true) {
      access.requireOpen();
      try {
        return await this.#withAdmin((admin) => work(admin, isRetry));
      } catch (error) {
        if (!(error instanceof NoResponseFailure) || !access.isKnownToRun() || servedMs() > deadline) throw error;
      }
      await pause(RETRY_PAUSE_MS);
    }
  }

  /** Like `retry`, but also starts again after a restore. A write must not, because the restore is meant to undo it. */
  async #read<T>(work: (admin: Admin) => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await this.retry(work);
      } catch (error) {
        if (!(error instanceof RestoredFailure)) throw error;
      }
    }
  }

  /** Runs `work` with the current client. If it fails because that client was closed, throws the cause instead. */
  async #withAdmin<T>(work: (admin: Admin) => Promise<T>): Promise<T> {
    const admin = await this.#access.admin();
    try {
      return await work(admin);
    } catch (error) {
      if (!(error instanceof Failure) || this.#access.isCurrent(admin)) throw error;
      this.#access.requireOpen();
      throw new RestoredFailure();
    }
  }

  /** Like `#run`, but a call that faults hold up fails before its test times out. */
  #call<T>(name: string, topic: string | undefined, work: () => Promise<T>): Promise<T> {
    return this.#run(() => beforeTestEnds(this.#access.history, name, { topic }, work));
  }

  #run<T>(work: () => Promise<T>): Promise<T> {
    this.#access.requireOpen();
    return this.reporting(work);
  }
}
