import { BrokerViews } from "../../admin/broker-views.ts";
import { awakeRuntime } from "../../cluster/awake-runtime.ts";
import { bootstrapServersOf } from "../../cluster/plan.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { AccessControl } from "../access-control.ts";
import { HoldfastError } from "../error.ts";
import type { ReadyCluster } from "../options.ts";
import { RemoteAccess } from "../remote-access.ts";
import { applySeed, fitted } from "./apply-seed.ts";
import { readSeedFile, type Seed } from "./seed-file.ts";

const DEFAULT_TIMEOUT_MS = 30_000;

interface StartOptions {
  /** Topics that another option creates. */
  readonly topics: readonly { readonly name: string }[];
  /** Startup timeout, in ms; 0 for the default. */
  readonly readyTimeoutMs: number;
}

/** The seed file of a cluster that this program starts. Its methods throw a `Failure` that names the file. */
export class ClusterSeed {
  readonly users: Seed["users"];
  /** The option and its path, for error messages. */
  private readonly label: string;
  private readonly seed: Seed;
  private readonly timeoutMs: number;

  private constructor(label: string, seed: Seed, timeoutMs: number) {
    this.users = seed.users;
    this.label = label;
    this.seed = seed;
    this.timeoutMs = timeoutMs;
  }

  static async load(source: string, path: string, { topics, readyTimeoutMs }: StartOptions): Promise<ClusterSeed> {
    const seed = await readSeedFile(source, path);
    const label = `${source} ${path}`;
    const repeated = topics.find(({ name }) => seed.topics.some((topic) => topic.name === name));
    if (repeated !== undefined) {
      const text = `${label}: the topic ${repeated.name} is also given as an option.`;
      throw new Failure(text, "Remove one of them.", ExitCode.usage);
    }
    return new ClusterSeed(label, seed, readyTimeoutMs || DEFAULT_TIMEOUT_MS);
  }

  /** Returns a seed that creates only these topics and users. */
  static of(label: string, topics: Seed["topics"], users: Seed["users"]): ClusterSeed {
    return new ClusterSeed(label, { topics, users, acls: [], schemas: [], groups: [] }, DEFAULT_TIMEOUT_MS);
  }

  /** Returns this seed with further users and ACLs. */
  with({ users, acls }: Pick<Seed, "users" | "acls">): ClusterSeed {
    const { label, seed, timeoutMs } = this;
    const access = { users: new Map([...seed.users, ...users]), acls: [...seed.acls, ...acls] };
    return new ClusterSeed(label, { ...seed, ...access }, timeoutMs);
  }

  async applyTo(cluster: ReadyCluster, registryUrl: string, warn: (text: string) => void): Promise<void> {
    const { label, seed, timeoutMs } = this;
    const { plan } = cluster;
    if (!plan.security && !plan.ownLogin && seed.users.size + seed.acls.length > 0) {
      const text = `${label}: users and ACLs require a secured cluster.`;
      throw new Failure(text, "Use --secure, or the option `secure`.", ExitCode.usage);
    }
    const runtime = awakeRuntime(cluster.runtime);
    const access = await RemoteAccess.open(bootstrapServersOf(plan), runtime, registryUrl);
    const views = new BrokerViews({ host: plan.host, brokers: plan.brokers, isUp: () => true, runtime });
    try {
      const accessControl = new AccessControl(plan, await access.admin(), views, timeoutMs);
      await applySeed(fitted(seed, plan.brokers.length), {
        access,
        accessControl,
        timeoutMs,
        now: Math.floor(cluster.now()),
        warn,
      });
    } catch (error) {
      if (error instanceof Failure) throw new Failure(`${label}: ${error.message}`, error.advice, error.exitCode);
      if (!(error instanceof HoldfastError)) throw error;
      const exitCode = error.code === "NOT_READY" ? ExitCode.notReady : ExitCode.failure;
      throw new Failure(`${label}: ${error.message}`, "", exitCode);
    } finally {
      views.close();
      access.close();
    }
  }
}
