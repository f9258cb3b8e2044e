import { OPERATIONS } from "../../../admin/access/acl-operations.js";
import { fetchClusterOperations, fetchTopicOperations, mayDescribe } from "../../../admin/access/allowed-operations.js";
import { DeniedFailure, onCluster, type Right } from "../../../admin/access/rights.js";
import type { Admin } from "../../../admin/admin.js";
import { Failure } from "../../../runtime/failure.js";
import { dropOldest } from "../feed/committed-changes.js";
import { listKnownGroups } from "../groups.js";
import type { Target } from "../target.js";

const DESCRIBE = 1 << OPERATIONS.describe;
const MAX_PROBES = 2_000;

/**
 * The rights that the brokers have confirmed to a person. They come from lists wherever possible, because a question
 * about a forbidden name is a denial in the audit log. During an outage, the last answers stay.
 */
export class KnownRights {
  /** The allowed operations, as bit masks. */
  cluster = 0;
  topics: ReadonlyMap<string, number> = new Map();
  private groups: ReadonlySet<string> = new Set();
  private readonly probes = new Map<string, boolean>();
  private readonly target: Target;

  constructor(target: Target) {
    this.target = target;
  }

  has(right: Right): boolean {
    return (this.operationsOn(right) & (1 << OPERATIONS[right.operation])) !== 0;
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
  confirm(rights: readonly Right[]): Promise<void> {
    return this.target.ask(async (admin) => {
      this.cluster = await fetchClusterOperations(admin);
      if (rights.some(({ type }) => type === "topic")) this.topics = await fetchTopicOperations(admin);
      if (this.has(onCluster("describe"))) {
        // Such an operator gets a list of all groups, and also wants to see what has been deleted.
        this.groups = new Set();
        await this.probeUnlisted(admin, rights);
        return;
      }
      this.probes.clear();
      if (rights.some(({ type }) => type === "group"))
        this.groups = new Set((await listKnownGroups(admin)).groups.map(({ group }) => group));
    });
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

  private operationsOn({ type, name }: Right): number {
    if (type === "cluster") return this.cluster;
    if (name === null) return 0;
    if (type === "topic" && this.topics.has(name)) return this.topics.get(name) as number;
    return (type === "group" && this.groups.has(name)) || this.probes.get(`${type} ${name}`) ? DESCRIBE : 0;
  }

  private async probeUnlisted(admin: Admin, rights: readonly Right[]): Promise<void> {
    for (const [key, { type, name }] of new Map(rights.map((each) => [`${each.type} ${each.name}`, each]))) {
      if (name === null || this.probes.get(key) === false || (type === "topic" && this.topics.has(name))) continue;
      const isAllowed = await mayDescribe(admin, type, name);
      this.probes.delete(key);
      if (isAllowed !== null) this.probes.set(key, isAllowed);
      dropOldest(this.probes, MAX_PROBES);
    }
  }
}
