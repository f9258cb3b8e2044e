import { type Api, Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import type { MetadataResponse } from "../core/protocol/messages/03-metadata.ts";
import type { DescribeQuorumResponse } from "../core/protocol/messages/55-describe-quorum.ts";
import type { Input } from "../core/protocol/schema.ts";
import { Failure, NoResponseFailure } from "../runtime/failure.ts";
import type { Right } from "./access/rights.ts";
import { parseBootstrapServers } from "./client/addresses.ts";
import { type Address, BrokerLink, type ResponseOf } from "./client/broker-link.ts";
import type { ClientRuntime, ScheduledCall } from "./client/client-runtime.ts";
import { unreachableFailure } from "./client/connection-advice.ts";
import { newestMetadata } from "./client/metadata-views.ts";
import { Patience } from "./client/patience.ts";
import { THIS_PROCESS } from "./client/this-process.ts";
import { errorFailure } from "./error-failure.ts";

/**
 * Response timeout, in ms. It is needed because a paused broker accepts connections but never
 * responds.
 */
const RESPONSE_TIMEOUT_MS = 2_000;
const ALL_TOPICS_TIMEOUT_MS = 10_000;
/**
 * Timeout for the other brokers once one broker has responded, in ms. It keeps a paused broker from
 * delaying every request.
 */
const OTHER_BROKERS_TIMEOUT_MS = 500;
/** Maximum number of brokers to which a request is sent in parallel. */
const MAX_PARALLEL_REQUESTS = 5;
const RETRY_LIMIT_MS = 30_000;
/** Time within which a quorum normally elects a new controller, in ms. */
const CONTROLLER_ELECTION_MS = 3_000;
const RETRY_PAUSE_MS = 100;

/** The response of one broker. */
export interface BrokerResponse<R> {
  readonly link: BrokerLink;
  readonly response: R;
}

/**
 * A client that queries a running Holdfast or Apache Kafka cluster. It sends requests to several
 * brokers in parallel and uses the most up-to-date response, because an isolated broker still
 * responds, but with outdated metadata.
 */
export class Admin {
  /**
   * Whether several callers use this client at once. Requests for the controller and for coordinators then get their
   * own connections, because a broker holds them during an outage, and responds in order.
   */
  isShared = false;
  private readonly bootstrap: readonly Address[];
  private readonly links = new Map<string, BrokerLink>();
  /** Addresses of the brokers by id, from the latest metadata. */
  private brokers: ReadonlyMap<number, Address> = new Map();
  /**
   * Address of the broker whose response was used last. This broker stays preferred while it
   * responds and no other broker has newer metadata.
   */
  private preferred = "";
  /**
   * Addresses that did not respond to the last request. They are still queried, but their responses
   * are not awaited.
   */
  private readonly silent = new Set<string>();

  private isClosed = false;

  /** Time limit for connecting and logging in, in ms. It grows if running brokers do not meet it. */
  private connectTimeoutMs: number;

  /** Client id that appears in the brokers' logs and events; undefined for the default. */
  private readonly clientId: string | undefined;

  /** Maximum time to retry while a coordinator or leader is missing, in ms. */
  readonly retryLimitMs: number;

  /** Clock, network and random number generator, shared with this client's callers. */
  readonly runtime: ClientRuntime;

  /**
   * Returns whether the caller knows that a majority of the brokers is running. Silence then means
   * that the machine is busy, so requests for metadata and for the controller are retried for
   * `retryLimitMs`.
   */
  private readonly isKnownToRun: () => boolean;

  private constructor(
    bootstrap: readonly Address[],
    clientId: string | undefined,
    retryLimitMs: number,
    runtime: ClientRuntime,
    isKnownToRun: () => boolean,
  ) {
    this.bootstrap = bootstrap;
    this.clientId = clientId;
    this.retryLimitMs = retryLimitMs;
    this.isKnownToRun = isKnownToRun;
    const hasty = runtime.patience === undefined ? runtime : { ...runtime, patience: undefined };
    const patience =
      runtime.onWait &&
      new Patience(
        hasty,
        { addresses: () => this.addressesToQuery(), open: (to, ms) => new BrokerLink(to, ms, clientId, hasty) },
        runtime.onWait,
      );
    this.runtime = patience === undefined ? runtime : { ...runtime, patience };
    this.connectTimeoutMs = Math.min(RESPONSE_TIMEOUT_MS, patience?.totalMs ?? RESPONSE_TIMEOUT_MS);
  }

  /**
   * Connects to the cluster. Throws a `Failure` if none of the servers responds. `knownBrokers` are those of an earlier
   * client, and are tried in addition to the bootstrap servers.
   */
  static async connect(
    bootstrapServers: string,
    clientId?: string,
    retryLimitMs = RETRY_LIMIT_MS,
    runtime = THIS_PROCESS,
    isKnownToRun = (): boolean => false,
    knownBrokers: ReadonlyMap<number, Address> = new Map(),
  ): Promise<Admin> {
    const admin = new Admin(parseBootstrapServers(bootstrapServers), clientId, retryLimitMs, runtime, isKnownToRun);
    admin.brokers = knownBrokers;
    try {
      // An issuer may take longer than the brokers are given to respond.
      if (runtime.currentToken) await runtime.currentToken();
      await admin.any();
    } catch (error) {
      admin.close();
      throw error;
    }
    return admin;
  }

  get knownBrokers(): ReadonlyMap<number, Address> {
    return this.brokers;
  }

  /** Returns a connection to a broker that responds and is not known to be isolated. */
  async any(): Promise<BrokerLink> {
    return (await this.refreshMetadata([])).link;
  }

  /**
   * Like `any`, but avoids brokers that cannot reach the controller. Such a broker would accept a
   * request that only the controller can handle, but never respond. With ZooKeeper, returns the
   * controller itself, because brokers do not forward requests. Throws a `Failure` if there is no
   * controller for several seconds.
   */
  async anyWithController(): Promise<BrokerLink> {
    for (const startMs = this.runtime.wallMs(); ; await this.runtime.pause(RETRY_PAUSE_MS)) {
      const { hasQuorum, id, link } = await findController(this);
      if (link !== null) return link;
      if (id !== null) return this.broker(id);
      if (this.runtime.wallMs() >= startMs + CONTROLLER_ELECTION_MS && !this.mayRetry(startMs))
        throw new Failure(
          `There is no controller: ${hasQuorum ? "a majority of the voters" : "ZooKeeper"} is not reachable.`,
          hasQuorum
            ? "Start the missing brokers. If `holdfast up` runs the cluster, use `holdfast fault heal all`."
            : "",
        );
    }
  }

  /** Returns a connection to broker `id`. */
  async broker(id: number): Promise<BrokerLink> {
    const address = this.brokers.get(id);
    if (address === undefined) throw new Failure(`Broker ${id} is not in the cluster's metadata.`);
    return this.linkTo(address).opened;
  }

  /** Returns a connection to an address, such as that of a fenced broker, which the metadata omits. */
  async at(address: Address): Promise<BrokerLink> {
    return this.linkTo(address).opened;
  }

  /** Returns the metadata of `topics`, or of all topics if `topics` is null. */
  async metadata(topics: readonly string[] | null, allowAutoTopicCreation = false): Promise<MetadataResponse> {
    if (topics !== null && !allowAutoTopicCreation) return (await this.refreshMetadata(topics)).response;
    // This request goes to only one broker, because a response that lists all topics can be large,
    // and a topic must be created only once.
    const { link } = await this.refreshMetadata([]);
    const request = { topics: topics?.map((name) => ({ name })) ?? null, allowAutoTopicCreation };
    return link.call(Apis.Metadata, request, ALL_TOPICS_TIMEOUT_MS);
  }

  /**
   * Sends a request to several brokers and returns their responses, with the preferred broker
   * first. Waits until a majority of the brokers have responded, so that at least one of them is
   * not isolated. Throws a `Failure` if no broker responds.
   */
  async queryBrokers<A extends Api>(
    api: A,
    request: Input<A["request"]> | ((link: BrokerLink) => Input<A["request"]>),
    limitMs = RESPONSE_TIMEOUT_MS,
  ): Promise<BrokerResponse<ResponseOf<A>>[]> {
    const addresses = this.addressesToQuery();
    const responses: (BrokerResponse<ResponseOf<A>> | null)[] = addresses.map(() => null);
    const expected = addresses.filter((address) => !this.silent.has(keyOf(address))).length;
    // `findController` passes the connection of this request on to all other forwarded requests.
    const isForwarded = this.isShared && api.key === Apis.DescribeQuorum.key;
    const reasons: Failure[] = [];
    const codes: string[] = [];
    let answered = 0;
    let timer: ScheduledCall | null = null;
    await new Promise<void>((resolve, reject) => {
      const onSettled = (): void => {
        const isEnough = responses[0] !== null && answered * 2 > expected;
        if (isEnough || answered + reasons.length === addresses.length) resolve();
        else if (answered > 0) timer ??= this.runtime.later(OTHER_BROKERS_TIMEOUT_MS, resolve);
      };
      addresses.forEach(async (address, index) => {
        let link: BrokerLink | undefined;
        try {
          link = this.linkTo(address, isForwarded);
          await link.opened;
          const body = request instanceof Function ? request(link) : request;
          responses[index] = { link, response: await link.call(api, body, limitMs) };
          answered++;
          this.silent.delete(keyOf(address));
        } catch (error) {
          if (!(error instanceof Failure)) return reject(error);
          reasons.push(error);
          if (link?.endCode) codes.push(link.endCode);
        }
        onSettled();
      });
    });
    (timer as ScheduledCall | null)?.cancel();
    for (const [index, address] of addresses.entries()) if (responses[index] === null) this.silent.add(keyOf(address));
    const given = responses.filter((each) => each !== null);
    if (given.length > 0) return given;
    throw unreachableFailure(reasons, codes);
  }

  /**
   * Closes all connections. Later requests fail, because a new connection would keep the process
   * running.
   */
  close(): void {
    this.isClosed = true;
    this.runtime.patience?.close();
    for (const link of this.links.values()) link.close();
    this.links.clear();
  }

  private async refreshMetadata(topics: readonly string[]): Promise<BrokerResponse<MetadataResponse>> {
    const request = { topics: topics.map((name) => ({ name })), allowAutoTopicCreation: false };
    const found = newestMetadata(await this.retryWhileRunning(() => this.queryBrokers(Apis.Metadata, request)));
    this.preferred = keyOf(found.link.address);
    this.brokers = new Map(found.response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]));
    return found;
  }

  private async retryWhileRunning<R>(query: () => Promise<R>): Promise<R> {
    const patienceMs = (this.runtime.patience?.totalMs ?? 0) - RESPONSE_TIMEOUT_MS;
    for (const startMs = this.runtime.wallMs(); ; await this.runtime.pause(RETRY_PAUSE_MS)) {
      try {
        return await query();
      } catch (error) {
        if (!(error instanceof NoResponseFailure)) throw error;
        // A connection can time out before the client's patience ends. One that was refused is not tried again.
        const isPatient = error.code === "TIMEOUT" && this.runtime.wallMs() < startMs + patienceMs;
        if (!this.mayRetry(startMs) && (this.isClosed || !isPatient)) throw error;
        // On a starved machine, TLS and the login could otherwise time out in every attempt.
        this.connectTimeoutMs = Math.max(this.connectTimeoutMs, 2 * (this.runtime.wallMs() - startMs));
      }
    }
  }

  private mayRetry(startMs: number): boolean {
    return !this.isClosed && this.isKnownToRun() && this.runtime.wallMs() < startMs + this.retryLimitMs;
  }

  /**
   * Returns the addresses to send the next request to, without duplicates and with the preferred
   * broker first.
   */
  private addressesToQuery(): Address[] {
    const all = new Map([...this.bootstrap, ...this.brokers.values()].map((each) => [keyOf(each), each]));
    const first = all.get(this.preferred);
    const others = [...all.values()].filter((each) => each !== first);
    return (first === undefined ? others : [first, ...others]).slice(0, MAX_PARALLEL_REQUESTS);
  }

  private linkTo(address: Address, isForwarded = false): BrokerLink {
    if (this.isClosed) throw new Failure("This cluster client is closed.");
    const key = `${keyOf(address)}${isForwarded ? " forwarded" : ""}`;
    const known = this.links.get(key);
    const link = known?.isOpen ? known : new BrokerLink(address, this.connectTimeoutMs, this.clientId, this.runtime);
    link.isShared = this.isShared;
    this.links.set(key, link);
    return link;
  }
}

function keyOf({ host, port }: Address): string {
  return `${host === "localhost" ? "127.0.0.1" : host}:${port}`;
}

export interface QuorumView {
  readonly link: BrokerLink;
  readonly partition: DescribeQuorumResponse["topics"][number]["partitions"][number];
}

const QUORUM_TIMEOUT_MS = 3_000;

/** What a client can find out about the active controller. */
export interface ControllerView {
  /** Whether the cluster uses KRaft rather than ZooKeeper. */
  readonly hasQuorum: boolean;
  readonly exists: boolean;
  /** Whether this user may not describe the quorum. */
  readonly isDenied: boolean;
  /** Id of the controller; null if there is none or `isDenied` is true. */
  readonly id: number | null;
  /** State of the quorum with the highest leader epoch; null if it is unknown or has no leader. */
  readonly quorum: QuorumView["partition"] | null;
  /** Connection to a broker that can forward requests to the controller; null if there is none. */
  readonly link: BrokerLink | null;
}

export async function findController(admin: Admin): Promise<ControllerView> {
  if ((await admin.any()).versionOf(Apis.DescribeQuorum) === null) {
    // Only with ZooKeeper does the metadata name the controller. With KRaft, it names any broker.
    const { controllerId } = await admin.metadata([]);
    const id = controllerId < 0 ? null : controllerId;
    return { hasQuorum: false, exists: id !== null, isDenied: false, id, quorum: null, link: null };
  }
  const responses = await describeQuorum(admin);
  const [view] = quorumViews(responses);
  if (view !== undefined) {
    const { link, partition: quorum } = view;
    return { hasQuorum: true, exists: true, isDenied: false, id: quorum.leaderId, quorum, link };
  }
  // The controller decides on the request, so a denial also shows that there is one.
  const link = responses.find(({ response }) => response.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)?.link;
  const isDenied = link !== undefined;
  return { hasQuorum: true, exists: isDenied, isDenied, id: null, quorum: null, link: link ?? null };
}

function quorumViews(responses: readonly BrokerResponse<DescribeQuorumResponse>[]): QuorumView[] {
  return responses
    .flatMap(({ link, response }) =>
      (response.errorCode === ErrorCode.NONE ? (response.topics[0]?.partitions ?? []) : []).map((partition) => ({
        link,
        partition,
      })),
    )
    .filter(({ partition }) => partition.errorCode === ErrorCode.NONE && partition.leaderId >= 0)
    .sort((a, b) => b.partition.leaderEpoch - a.partition.leaderEpoch);
}

async function describeQuorum(admin: Admin): Promise<BrokerResponse<DescribeQuorumResponse>[]> {
  const request = { topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }] };
  try {
    return await admin.queryBrokers(Apis.DescribeQuorum, request, QUORUM_TIMEOUT_MS);
  } catch (error) {
    // Without a controller, a broker cannot respond to this request, although it responds to other
    // requests.
    if (!(error instanceof NoResponseFailure)) throw error;
    return [];
  }
}

/** Returns a connection to a broker, at its address in the current metadata. */
export async function connectToBroker(admin: Admin, id: number): Promise<BrokerLink> {
  await admin.metadata([]);
  return admin.broker(id);
}

/** Throws the result of `errorFailure` if `errorCode` indicates an error. */
export function throwIfError(
  errorCode: number,
  message: string | null | undefined,
  what: string,
  ...needs: readonly Right[]
): void {
  if (errorCode !== ErrorCode.NONE) throw errorFailure(errorCode, message, what, ...needs);
}
