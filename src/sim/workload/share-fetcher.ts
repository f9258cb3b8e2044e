import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { ShareFetchResponse } from "../../core/protocol/messages/78-share-fetch.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { Delivery, ObservedSession, SharePartitionChecker } from "../checkers/share-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { BrokerLink, ClusterClient } from "./client.ts";
import { readRecords } from "./records.ts";

const VERSION = 2;
const TIMEOUT_MS = 4000;
const [ACCEPT, RELEASE, REJECT, RENEW] = [1, 2, 3, 4];
/** Stands for a record that the member keeps until its lock ends. */
const KEEP = -1;
/** What a member does with a record in the period of faults; one of these at random. */
const CHOICES = [...Array<number>(34).fill(ACCEPT), RELEASE, RELEASE, REJECT, REJECT, RENEW, KEEP];

/** The part of a member that its fetchers use. */
export interface FetchingMember {
  readonly world: CheckedCluster;
  readonly client: ClusterClient;
  readonly groupId: string;
  readonly memberId: string;
  readonly assigned: readonly AssignedPartition[];
}

export interface AssignedPartition {
  readonly topicId: string;
  readonly checker: SharePartitionChecker;
}

interface Acknowledgement {
  readonly place: AssignedPartition;
  readonly delivery: Delivery;
  readonly type: number;
}

/** A member's share session with one broker: fetches the partitions that the broker leads, and acknowledges their records. */
export class ShareFetcher {
  private readonly member: FetchingMember;
  private readonly link: BrokerLink;
  private session: ObservedSession;
  private epoch = 0;
  private inSession: readonly AssignedPartition[] = [];
  private unsent: Acknowledgement[] = [];
  private onClosed: (() => void) | null = null;

  constructor(member: FetchingMember, broker: number) {
    this.member = member;
    this.link = member.client.link(broker) as BrokerLink;
    this.session = { member: member.memberId, broker, confirmedUs: -1 };
  }

  /** Sends the last acknowledgements and closes the session. */
  close(onClosed: () => void): void {
    this.onClosed = onClosed;
  }

  onTimer(): void {
    const { client, assigned } = this.member;
    const led = assigned.filter(({ checker }) => {
      return client.partitionInfo(checker.topic, checker.partition)?.leader === this.session.broker;
    });
    const renews = this.unsent.some(({ type }) => type === RENEW);
    if (this.onClosed !== null && this.epoch === 0) this.onClosed();
    else if (this.onClosed !== null || renews) this.acknowledge();
    else if (this.unsent.length > 0 && (led.length === 0 || client.ports.random.below(4) === 0)) this.acknowledge();
    else if (led.length > 0) this.fetch(led);
    else this.continueAfter(200);
  }

  private acknowledge(): void {
    const isLast = this.onClosed !== null;
    const { sent, request } = this.takeAcknowledgements([]);
    const sentUs = this.member.world.simulation.nowUs;
    this.link.send(
      Apis.ShareAcknowledge,
      VERSION,
      { ...request, isRenewAck: true, ...(isLast && { shareSessionEpoch: -1 }) },
      TIMEOUT_MS,
      ({ errorCode, responses }) => {
        if (!this.continuesSession(errorCode, sentUs)) return;
        for (const { topicId, partitions } of responses)
          for (const each of partitions) this.onAcknowledged(sent, topicId, each.partitionIndex, each.errorCode);
        if (isLast) this.restart();
        else this.continueAfter(0);
      },
      () => this.restart(),
    );
  }

  private fetch(led: readonly AssignedPartition[]): void {
    const { world, client } = this.member;
    const { random } = client.ports;
    const { sent, request } = this.takeAcknowledgements(led);
    const forgotten = this.inSession.filter((place) => !led.includes(place));
    const all = [...led, ...forgotten];
    const tenures = all.map(({ checker }) => checker.tenureOf(this.session.broker));
    const askedUs = world.simulation.nowUs;
    const maxRecords = this.hasFaults ? 1 + random.below(20) : 200;
    const limits = { maxWaitMs: 400, minBytes: 1, maxRecords, batchSize: maxRecords };
    const forgottenTopicsData = forgotten.map(({ topicId, checker }) => ({ topicId, partitions: [checker.partition] }));
    this.inSession = led;
    this.link.send(
      Apis.ShareFetch,
      VERSION,
      { ...request, ...limits, shareAcquireMode: random.below(2), forgottenTopicsData },
      TIMEOUT_MS,
      ({ errorCode, responses }) => {
        if (!this.continuesSession(errorCode, askedUs)) return;
        for (const { topicId, partitions } of responses) {
          for (const result of partitions) {
            this.onAcknowledged(sent, topicId, result.partitionIndex, result.acknowledgeErrorCode);
            if (result.errorCode !== ErrorCode.NONE) client.refresh();
            if (result.acquiredRecords.length === 0) continue;
            const index = all.findIndex((place) => isPlace(place, topicId, result.partitionIndex));
            const isSame = all[index].checker.tenureOf(this.session.broker) === tenures[index];
            this.onAcquired(all[index], result, { askedUs, tenure: isSame ? tenures[index] : null });
          }
        }
        this.continueAfter(random.below(150));
      },
      () => this.restart(),
    );
  }

  private onAcquired(
    place: AssignedPartition,
    { records, acquiredRecords }: ShareFetchResponse["responses"][number]["partitions"][number],
    fetch: Pick<Delivery, "askedUs" | "tenure">,
  ): void {
    const { world, client } = this.member;
    const { checker } = place;
    const values = new Map(readRecords(records ?? new Uint8Array(0), []).map((record) => [record.offset, record]));
    for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
      if (deliveryCount > 1) world.count("share record delivered again");
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        const record = values.get(offset);
        if (record !== undefined) {
          world.checker.checkerNamed(checker.topic, checker.partition)?.onServed(this.session.broker, offset);
          world.judge.onRead({ partition: `${checker.topic}-${checker.partition}`, ...record });
        } else if (fetch.tenure !== null && !checker.mayBeCompacted(offset))
          throw new Violation(38, `${checker.topic}-${checker.partition}: offset ${offset} is acquired, but not sent`);
        const delivery = { ...fetch, session: this.session, offset, isGivenUp: false };
        checker.onDelivered(delivery);
        const type = this.hasFaults && deliveryCount < 3 ? CHOICES[client.ports.random.below(CHOICES.length)] : ACCEPT;
        if (type !== KEEP) this.unsent.push({ place, delivery, type });
      }
    }
  }

  /** Returns the fields that both requests have, for the partitions in `fetched` and those with acknowledgements. */
  private takeAcknowledgements(fetched: readonly AssignedPartition[]) {
    const sent = this.unsent;
    this.unsent = [];
    for (const { place, delivery, type } of sent) {
      delivery.isGivenUp = type !== RENEW;
      if (type === ACCEPT || type === REJECT) place.checker.onSettling(delivery.offset);
    }
    const topics = [...new Set([...fetched, ...sent.map(({ place }) => place)])].map((place) => {
      const acknowledgementBatches = toBatches(sent.filter((each) => each.place === place));
      const partitions = [{ partitionIndex: place.checker.partition, acknowledgementBatches }];
      return { topicId: place.topicId, partitions };
    });
    const { groupId, memberId } = this.member;
    return { sent, request: { groupId, memberId, shareSessionEpoch: this.epoch, topics } };
  }

  private onAcknowledged(sent: readonly Acknowledgement[], topicId: string, index: number, errorCode: number): void {
    const own = sent.filter(({ place }) => isPlace(place, topicId, index));
    if (own.length === 0) return;
    this.member.world.count(`share acknowledgement: ${errorName(errorCode)}`);
    if (errorCode !== ErrorCode.NONE) return;
    for (const { place, delivery, type } of own)
      if (type === ACCEPT || type === REJECT) place.checker.onSettled(delivery.offset);
  }

  /** Returns whether a response has kept the session. If not, starts a new one. */
  private continuesSession(errorCode: number, sentUs: number): boolean {
    if (errorCode !== ErrorCode.NONE) {
      this.restart();
      return false;
    }
    this.epoch++;
    this.session.confirmedUs = sentUs;
    for (const { checker } of this.member.assigned) checker.checkOverlaps();
    return true;
  }

  private restart(): void {
    this.session = { ...this.session, confirmedUs: -1 };
    this.epoch = 0;
    this.inSession = [];
    this.unsent = [];
    this.member.client.refresh();
    this.continueAfter(100);
  }

  private continueAfter(ms: number): void {
    this.member.client.ports.timers.schedule(ms, this);
  }

  private get hasFaults(): boolean {
    const { simulation, scenario } = this.member.world;
    return simulation.nowUs < scenario.chaosToMs * 1000;
  }
}

function isPlace({ topicId, checker }: AssignedPartition, id: string, index: number): boolean {
  return topicId === id && checker.partition === index;
}

/** Joins the acknowledgements of consecutive offsets. */
function toBatches(acknowledgements: readonly Acknowledgement[]) {
  const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = [];
  for (const { delivery, type } of acknowledgements) {
    const { offset } = delivery;
    const last = batches.at(-1);
    if (last?.lastOffset === offset - 1) {
      last.lastOffset = offset;
      last.acknowledgeTypes.push(type);
    } else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] });
  }
  return batches;
}
