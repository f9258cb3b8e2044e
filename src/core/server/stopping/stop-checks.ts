import { nameOf } from "../../base/topic-partition.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { DescribeLogDirsResponse } from "../../protocol/messages/35-describe-log-dirs.ts";
import type { DescribeQuorumResponse } from "../../protocol/messages/55-describe-quorum.ts";
import { portsToBrokers } from "../../security/login/peer-ports.ts";
import { METADATA_TOPIC } from "../../storage/files/file-names.ts";
import { BrokerLinks } from "../../transactions/broker-links.ts";
import { type Finding, ruleOf } from "../health/findings.ts";
import { linkFindings } from "../health/link-findings.ts";
import { reportedFindings } from "../health/reported-findings.ts";
import type { BrokenLink } from "../links/link-table.ts";
import {
  obstacleText,
  type StopEvidence,
  type StopObstacle,
  type StopQuestion,
  stopObstacles,
} from "./stop-obstacles.ts";

type QuorumState = DescribeQuorumResponse["topics"][number]["partitions"][number];

/** The response of each unfenced broker; null if it sent none. */
type Responses = ReadonlyMap<number, DescribeLogDirsResponse | null>;

interface AskedNode {
  readonly image: MetadataImage;
  readonly links: { readonly broken: readonly BrokenLink[] };
}

interface Asker {
  readonly question: StopQuestion;
  readonly done: (obstacles: readonly string[]) => void;
}

/** Time that each node has to respond, and each voter to fetch, in ms. */
const TIMEOUT_MS = 2000;
const POLL_MS = 100;
/** Limit on waiting questions, because anyone who reaches the HTTP port can ask. */
const MAX_WAITING = 1000;
const NO_CONTROLLER = "This node reaches no controller that has a majority.";

/**
 * Decides whether a node can stop without making a partition or the quorum unavailable. The metadata
 * lists a dead broker as in sync for a while, and an isolated node's metadata does so forever. Each
 * check therefore waits for the voters to fetch again, and then contacts every broker.
 */
export class StopChecks {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly channel: ControllerChannel;
  /** Questions of the running check. Later ones wait for the next, whose evidence is newer than they are. */
  private current: Asker[] = [];
  private waiting: Asker[] = [];

  constructor(ports: Ports, config: NodeConfig, channel: ControllerChannel) {
    this.ports = ports;
    this.config = config;
    this.channel = channel;
  }

  /** Calls `done` with the reasons not to stop; with none if it is safe. */
  ask(source: AskedNode, question: StopQuestion, done: Asker["done"]): void {
    if (this.waiting.length >= MAX_WAITING) done(["Too many checks are waiting."]);
    else this.waiting.push({ question, done });
    this.startNext(source);
  }

  private startNext(source: AskedNode): void {
    if (this.current.length > 0 || this.waiting.length === 0) return;
    this.current = this.waiting;
    this.waiting = [];
    this.describeQuorum(source, (first) => this.pollVoters(source, first, TIMEOUT_MS + this.nowMs));
  }

  private get nowMs(): number {
    return this.ports.clock.monotonicMs();
  }

  private describeQuorum(source: AskedNode, next: (state: QuorumState) => void): void {
    const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
    const onNoResponse = (): void => this.finish(source, NO_CONTROLLER);
    const onResponse = ({ errorCode, topics }: DescribeQuorumResponse): void => {
      const state = topics[0]?.partitions[0];
      if (errorCode !== ErrorCode.NONE) this.finish(source, `The controller responds with ${errorName(errorCode)}.`);
      else if (state?.errorCode === ErrorCode.NONE && state.highWatermark >= 0) next(state);
      else onNoResponse();
    };
    this.channel.call(Apis.DescribeQuorum, { topics }, { onResponse, onNoResponse }, { timeoutMs: TIMEOUT_MS });
  }

  /** Waits until the voters and this node have the metadata that was committed in the state `first`. */
  private pollVoters(source: AskedNode, first: QuorumState, deadlineMs: number): void {
    const onState = (state: QuorumState): void => {
      const voters = votersSince(first, state);
      const fetched = [...voters.values()].filter(Boolean).length;
      const isCurrent = source.image.offset + 1 >= first.highWatermark;
      if (state.leaderEpoch !== first.leaderEpoch) this.finish(source, "The active controller has just changed.");
      else if ((fetched < voters.size || !isCurrent) && this.nowMs < deadlineMs)
        this.pollVoters(source, first, deadlineMs);
      else if (fetched * 2 <= voters.size) this.finish(source, NO_CONTROLLER);
      else if (!isCurrent) this.finish(source, `Node ${this.config.nodeId} is behind the metadata log.`);
      else this.askBrokers(source.image, (responses) => this.finish(source, evidenceOf(source, voters, responses)));
    };
    this.ports.timers.schedule(POLL_MS, { onTimer: () => this.describeQuorum(source, onState) });
  }

  private askBrokers(image: MetadataImage, next: (responses: Responses) => void): void {
    const { config } = this;
    const found = new Map<number, DescribeLogDirsResponse | null>();
    const brokers = [...image.cluster.brokers.values()].filter(({ fenced }) => !fenced);
    if (!config.isBroker || brokers.length === 0) {
      next(new Map());
      return;
    }
    const links = new BrokerLinks(portsToBrokers(this.ports, config), {
      clientId: `broker-${config.nodeId}-stop-check`,
      listener: config.interBrokerListenerName,
      requestTimeoutMs: TIMEOUT_MS,
    });
    for (const { id } of brokers) {
      const onResponse = (response: DescribeLogDirsResponse | null): void => {
        found.set(id, response);
        if (found.size < brokers.length) return;
        links.close();
        next(found);
      };
      const request = { topics: [], includeHealth: true };
      links.call(id, image, Apis.DescribeLogDirs, request, { onResponse, onNoResponse: () => onResponse(null) });
    }
  }

  /** Answers the current questions. A string is the reason why there is no evidence. */
  private finish(source: AskedNode, evidence: StopEvidence | string): void {
    const configs = new ImageConfigs(this.config);
    const answers = new Map<string, StopObstacle[]>();
    for (const { question, done } of this.current.splice(0)) {
      const key = `${question.nodeId} ${question.allowsDowntime}`;
      const obstacles =
        answers.get(key) ??
        (typeof evidence === "string"
          ? [{ problem: evidence, partitions: [] }]
          : stopObstacles(question, evidence, configs));
      answers.set(key, obstacles);
      done(obstacles.map((each) => obstacleText(each, question)));
    }
    this.startNext(source);
  }
}

/** Returns whether each voter has fetched since `first`, and has everything that was committed then. */
function votersSince(first: QuorumState, state: QuorumState): Map<number, boolean> {
  return new Map(
    state.currentVoters.map(({ replicaId, lastFetchTimestamp, logEndOffset }) => {
      const before = first.currentVoters.find((each) => each.replicaId === replicaId);
      const hasFetched = before !== undefined && lastFetchTimestamp > before.lastFetchTimestamp;
      return [replicaId, replicaId === state.leaderId || (hasFetched && logEndOffset >= first.highWatermark)];
    }),
  );
}

function evidenceOf({ image, links }: AskedNode, voters: StopEvidence["voters"], responses: Responses): StopEvidence {
  const findings = [...responses].flatMap(([id, response]) => (response ? reportedFindings(id, response) : []));
  const brokenLinks = [...linkFindings(links.broken), ...findings.filter(({ cause }) => cause === "link-broken")];
  return { image, voters, brokers: brokerEvidence(responses, findings, image), brokenLinks };
}

/** Judges each broker by all responses, because a leader may be the only one to know that a follower holds it up. */
function brokerEvidence(
  responses: Responses,
  findings: readonly Finding[],
  image: MetadataImage,
): StopEvidence["brokers"] {
  const problemOf = (id: number, response: DescribeLogDirsResponse | null): string | null => {
    if (response === null) return "does not respond";
    if (response.errorCode !== ErrorCode.NONE) return `responds with ${errorName(response.errorCode)}`;
    const state = response.health?.state;
    if (state && state.brokerEpoch !== image.cluster.brokers.get(id)?.epoch) return "has just restarted";
    return findings.flatMap(({ node, cause }) => (node === id ? (ruleOf(cause)?.unfit ?? []) : []))[0] ?? null;
  };
  return new Map(
    [...responses].map(([id, response]) => [
      id,
      { problem: problemOf(id, response), damaged: new Set(response?.health?.replicas.map(nameOf)) },
    ]),
  );
}
