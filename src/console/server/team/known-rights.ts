import { hasOperation, OPERATIONS } from "../../../admin/access/acl-operations.ts";
import { fetchClusterOperations, fetchTopicOperations, mayDescribe } from "../../../admin/access/allowed-operations.ts";
import { DeniedFailure, onCluster, onGroup, onTopic, type Right } from "../../../admin/access/rights.ts";
import type { Admin } from "../../../admin/admin.ts";
import { NotAcceptedFailure } from "../../../admin/client/connection-advice.ts";
import { Failure, type FailureCode } from "../../../runtime/failure.ts";
import { dropOldest } from "../feed/committed-changes.ts";
import { listKnownGroups } from "../groups.ts";
import type { Target } from "../target.ts";

const DESCRIBE = 1 << OPERATIONS.describe;
const MAX_PROBES = 2_000;
const NO_TOKEN: readonly FailureCode[] = ["SIGNED_OUT", "ISSUER_UNAVAILABLE"];
export const ALL_TOPICS = onTopic("describe", null);
const ALL_GROUPS: Right = { operation: "describe", type: "group", name: null };

/**
 * The rights that the brokers have confirmed to a person. They come from lists wherever possible, because a question
 * about a forbidden name is a denial in the audit log. During an outage, the last answers stay.
 */
export class KnownRights {
  /** The allowed operations, as bit masks. */
  cluster = 0;
  topics: ReadonlyMap<string, number> = new Map();
  private groups: ReadonlySet<string> = new Set();
  private readonly probes = new Map<string, { readonly right: Right; readonly isAllowed: boolean }>();
  /** The latest lists, which `forget` keeps, so that the next ones show what the person has lost. */
  private readonly previous = { cluster: 0, topics: this.topics, groups: this.groups };
  private readonly target: Target;
  private readonly onLoss: () => void;

  /** `onLoss` is called when the person turns out to have lost a right. */
  constructor(target: Target, onLoss: () => void) {
    this.target = target;
    this.onLoss = onLoss;
  }

  has(right: Right): boolean {
    return hasOperation(this.operationsOn(right), right.operation);
  }

  /** Asks the brokers about these rights, unless none responds. */
  async learn(rights: readonly Right[]): Promise<void> {
    try {
      await this.confirm(rights);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }

  /** Like `learn`, but throws a `Failure` if no broker responds. A right without a name stands for its whole type. */
  async confirm(rights: readonly Right[]): Promise<void> {
    try {
      // Apache Kafka keeps serving a connection whose token has expired.
      await this.target.runtime.currentToken?.();
      await this.target.ask((admin) => this.fetch(admin, rights));
    } catch (error) {
      const isShutOut =
        error instanceof Failure && (error instanceof NotAcceptedFailure || NO_TOKEN.includes(error.code));
      if (isShutOut) this.forget();
      throw error;
    }
  }

  /** Like `confirm`, for every known right, and for `used`, with which the session has read what it remembers. */
  async confirmAll(used: readonly Right[]): Promise<void> {
    const probed = [...this.probes.values()].filter(({ isAllowed }) => isAllowed).map(({ right }) => right);
    await this.confirm([ALL_TOPICS, ALL_GROUPS, ...probed]);
    const unconfirmed = used.filter((right) => !this.has(right));
    if (await this.target.ask((admin) => isAnyDenied(admin, unconfirmed))) this.onLoss();
  }

  /** Takes away a right that the brokers have denied. Without Describe, no other right on the resource remains. */
  onDenied(right: Right): void {
    if (!this.has(right)) return;
    const { operation, type, name } = right;
    const rest = this.operationsOn(right) & ~(1 << OPERATIONS[operation]);
    if (type === "cluster") this.cluster = rest;
    else if (operation !== "describe") this.topics = new Map(this.topics).set(name as string, rest);
    else if (type === "topic") this.topics = new Map([...this.topics].filter(([each]) => each !== name));
    else if (type === "group") this.groups = new Set([...this.groups].filter((each) => each !== name));
    if (operation === "describe") this.probes.delete(keyOf(right));
    // The next list must not report the same loss again.
    if (type === "cluster") this.previous.cluster = this.cluster;
    else if (type === "topic") this.previous.topics = this.topics;
    else if (type === "group") this.previous.groups = this.groups;
    this.onLoss();
  }

  /** Throws a `Failure` that begins with `what`, unless the brokers confirm the right now. */
  async require(right: Right, what: string): Promise<void> {
    await this.confirm([right]);
    if (!this.has(right)) throw new DeniedFailure(what, right);
  }

  forget(): void {
    this.cluster = 0;
    this.topics = new Map();
    this.groups = new Set();
    this.probes.clear();
  }

  private operationsOn(right: Right): number {
    const { type, name } = right;
    if (type === "cluster") return this.cluster;
    if (name === null) return 0;
    if (type === "topic" && this.topics.has(name)) return this.topics.get(name) as number;
    return (type === "group" && this.groups.has(name)) || this.probes.get(keyOf(right))?.isAllowed ? DESCRIBE : 0;
  }

  private async fetch(admin: Admin, rights: readonly Right[]): Promise<void> {
    const { previous } = this;
    this.cluster = await fetchClusterOperations(admin);
    const lost = previous.cluster & ~this.cluster;
    previous.cluster = this.cluster;
    if (lost !== 0) this.onLoss();
    if (rights.some(({ type }) => type === "topic")) await this.fetchTopics(admin);
    if (this.has(onCluster("describe"))) {
      // Such an operator gets a list of all groups, and also wants to see what has been deleted.
      this.groups = new Set();
      await this.probeUnlisted(admin, rights);
      return;
    }
    this.probes.clear();
    if (rights.some(({ type }) => type === "group")) await this.fetchGroups(admin);
  }

  private async fetchTopics(admin: Admin): Promise<void> {
    const topics = await fetchTopicOperations(admin);
    const before = [...this.previous.topics];
    this.topics = this.previous.topics = topics;
    const hasFewer = before.some(([name, operations]) => (operations & ~(topics.get(name) ?? operations)) !== 0);
    const gone = before.filter(([name]) => !topics.has(name)).map(([name]) => onTopic("describe", name));
    if (hasFewer || (await isAnyDenied(admin, gone))) this.onLoss();
  }

  private async fetchGroups(admin: Admin): Promise<void> {
    const groups = new Set((await listKnownGroups(admin)).groups.map(({ group }) => group));
    const gone = [...this.previous.groups].filter((name) => !groups.has(name)).map((name) => onGroup("describe", name));
    this.groups = this.previous.groups = groups;
    if (await isAnyDenied(admin, gone)) this.onLoss();
  }

  private async probeUnlisted(admin: Admin, rights: readonly Right[]): Promise<void> {
    for (const [key, right] of new Map(rights.map((each) => [keyOf(each), each]))) {
      const { type, name } = right;
      const wasAllowed = this.probes.get(key)?.isAllowed;
      if (name === null || wasAllowed === false || (type === "topic" && this.topics.has(name))) continue;
      const isAllowed = await mayDescribe(admin, type, name);
      this.probes.delete(key);
      if (isAllowed !== null) this.probes.set(key, { right, isAllowed });
      dropOldest(this.probes, MAX_PROBES);
      if (wasAllowed === true && isAllowed === false) this.onLoss();
    }
  }
}

function keyOf({ type, name }: Right): string {
  return `${type} ${name}`;
}

/**
 * Returns whether Describe is denied on one of these resources, or may be. A list also lacks those that were deleted or
 * whose coordinator is down.
 */
async function isAnyDenied(admin: Admin, resources: readonly Right[]): Promise<boolean> {
  if (resources.length > MAX_PROBES) return true;
  try {
    for (const { type, name } of resources) if ((await mayDescribe(admin, type, name ?? "")) === false) return true;
    return false;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return true;
  }
}
