import { fetchPartition, recordsIn } from "../../admin/records/fetch-records.ts";
import { produceBatch } from "../../admin/records/produce-batch.ts";
import type { Death, Fate, Mark, MomentRuns, Setup, Way } from "../../console/moments.ts";
import type { BrokerEvent } from "../../core/base/events.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { ensureTopic } from "../server/story-actions.ts";
import { ClientWorld } from "./client-world.ts";
import { type Moment, SERVING_US } from "./protocol.ts";

const PARTITION = { topic: "way", partition: 0 };
const VALUE = "Hello!";
/**
 * Virtual time at which each run sends its message. By then, the topic has a leader and the
 * producer is connected.
 */
const SENT_US: Moment = 1_100_000;
/** Maximum time between sending the message and its last event in a fault-free run, in µs. */
const PATH_US = 50_000;
/**
 * Maximum time to wait for the election, in µs. If the other brokers are cut off from the leader,
 * they replace it only after its session timeout.
 */
const ELECTED_MAX_US = 60_000_000;
/** Time that a new leader needs to learn the followers' offsets, in µs. */
const SETTLED_US = 1_000_000;
const STEP_US = 100_000;

/** Kinds of events on a message's path. */
const PATH_EVENTS: ReadonlySet<string> = new Set([
  "produce-received",
  "validated",
  "appended",
  "replica-appended",
  "fetched",
  "replica-fetched",
  "high-watermark",
  "acknowledged",
]);

/**
 * Returns functions that each send one message in a separate simulated cluster. `turn` must resolve
 * in a later iteration of the real event loop.
 */
export function createMomentRuns(turn: () => Promise<void>): MomentRuns {
  return {
    async way(seed): Promise<Way> {
      const marks: Mark[] = [];
      const run = new Run(seed, turn, (mark) => marks.push(mark));
      await run.send({ isCut: false, acks: -1 }, null);
      await run.playTo(SENT_US + PATH_US);
      return { leader: run.leader, brokers: run.brokers, marks };
    },

    async death(seed, setup, mark): Promise<Death> {
      const run = new Run(seed, turn);
      await run.send(setup, mark);
      await run.playTo(SENT_US + mark.us);
      run.kill();
      const { had } = run;
      const leader = await run.nextLeader();
      return { fate: classifyFate(await run.isReadFrom(leader), run.isPromised), had, leader };
    },
  };
}

function classifyFate(exists: boolean, isPromised: boolean): Fate {
  if (exists) return isPromised ? "kept" : "unpromised";
  return isPromised ? "lost" : "gone";
}

/** A run that sends one message, without retries, in its own cluster. */
class Run {
  leader = -1;
  had: readonly number[] = [];
  /** Whether the producer has received the acknowledgement. */
  isPromised = false;
  private readonly world: ClientWorld;
  private readonly onMark: (mark: Mark) => void;
  /** Event at which the leader is killed; null if it is not killed. */
  private killAt: Mark | null = null;
  private isKilled = false;
  /** Leader that was elected after the kill; −1 until then. */
  private electedLeader = -1;
  /** Virtual time of the last broker event. */
  private lastUs: Moment = -1;
  /** Index of the last broker event among those in the same microsecond. */
  private nth = 0;

  constructor(seed: number, turn: () => Promise<void>, onMark: (mark: Mark) => void = () => undefined) {
    this.onMark = onMark;
    this.world = new ClientWorld(seed, turn);
    const { cluster } = this.world;
    cluster.subscribe((broker, event) => this.onEvent(broker, event));
    cluster.startAll();
  }

  get brokers(): number[] {
    return this.world.cluster.brokers.map(({ plan }) => plan.id);
  }

  async playTo(us: Moment): Promise<void> {
    await this.world.play(us, () => false);
  }

  /** Sends the message and resolves without waiting for a response. */
  async send({ isCut, acks }: Setup, end: Mark | null): Promise<void> {
    const { target, cluster } = this.world;
    await this.playTo(SERVING_US);
    await this.runUntilSettled(ensureTopic(target, PARTITION.topic, cluster.brokers.length));
    const admin = await this.runUntilSettled(target.ask((each) => Promise.resolve(each)));
    const { topics } = await this.runUntilSettled(admin.metadata([PARTITION.topic]));
    this.leader = topics[0].partitions[0].leaderId;
    const connection = await this.runUntilSettled(admin.broker(this.leader));
    const options = { timestamp: target.runtime.wallMs(), producerId: -1, producerEpoch: -1, baseSequence: -1 };
    const record = { key: null, value: new TextEncoder().encode(VALUE) };
    const batch = buildBatch(options, [record], await target.recordPorts());
    await this.playTo(SENT_US);
    if (isCut) {
      const copies = this.brokers.filter((id) => id !== this.leader);
      await cluster.faults.add({ kind: "partition", a: [this.leader], b: copies, oneWay: false });
    }
    this.killAt = end;
    this.addMark("sent", -1);
    void produceBatch(connection, PARTITION, batch, acks).then(
      ({ errorCode }) => {
        if (errorCode !== ErrorCode.NONE) return;
        this.isPromised = true;
        this.addMark("answered", -1);
      },
      // Without a response, the message counts as not acknowledged.
      () => undefined,
    );
    this.world.hasNews = true;
  }

  kill(): void {
    if (this.isKilled) return;
    this.isKilled = true;
    this.world.cluster.broker(this.leader).kill();
  }

  /** Waits until the remaining brokers have elected a leader, and returns its id. */
  async nextLeader(): Promise<number> {
    await this.world.play(this.world.us + ELECTED_MAX_US, () => this.electedLeader >= 0);
    if (this.electedLeader < 0) throw new Failure("The remaining brokers have not elected a leader.");
    await this.playTo(this.world.us + SETTLED_US);
    return this.electedLeader;
  }

  /** Returns whether a consumer can read the message from this leader. */
  async isReadFrom(leader: number): Promise<boolean> {
    const { target } = this.world;
    const found = await this.runUntilSettled(
      target.as("reader", async (admin) => {
        await admin.metadata([PARTITION.topic]);
        return fetchPartition(admin, leader, { ...PARTITION, offset: 0 }, { bytes: 64 * 1024, waitMs: 0 });
      }),
    );
    return recordsIn(found.records, 0, 1, await target.recordPorts()).records.length > 0;
  }

  /** Runs the simulation until the client's promise settles. */
  private async runUntilSettled<Value>(work: Promise<Value>): Promise<Value> {
    let isDone = false;
    const settle = (): void => {
      isDone = true;
    };
    work.then(settle, settle);
    this.world.hasNews = true;
    while (!isDone) await this.world.play(this.world.us + STEP_US, () => isDone);
    return work;
  }

  private onEvent(broker: number, { kind, topic, peer = -1, leader = -1 }: BrokerEvent): void {
    if (topic !== PARTITION.topic) return;
    if (this.isKilled) {
      if (kind === "leader" && leader !== this.leader) this.electedLeader = leader;
      return;
    }
    const { us } = this.world;
    if (us < SENT_US || !PATH_EVENTS.has(kind)) return;
    if (kind === "appended" || kind === "replica-appended") this.had = [...this.had, broker];
    this.nth = us === this.lastUs ? this.nth + 1 : 1;
    this.lastUs = us;
    this.addMark(kind, broker, peer, this.nth);
    // Kill the leader during this event, so that it cannot send anything else.
    if (this.killAt !== null && us - SENT_US === this.killAt.us && this.nth === this.killAt.nth) this.kill();
  }

  private addMark(kind: string, broker: number, peer = -1, nth = 0): void {
    const { had, isPromised } = this;
    this.onMark({ us: this.world.us - SENT_US, nth, kind, broker, peer, had, isPromised });
  }
}
