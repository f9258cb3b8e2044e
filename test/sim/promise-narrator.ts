import { PeerLink } from "../../src/core/client/peer-link.ts";
import type { HostPort } from "../../src/core/config/node-config.ts";
import { NO_LEADER } from "../../src/core/metadata/image.ts";
import { Apis, type RequestOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { batchBytes, partitionLeaderEpoch } from "../../src/core/protocol/records/batch.ts";
import { SegmentScan } from "../../src/core/storage/log-scan.ts";
import { readRecords } from "../../src/sim/workload/records.ts";
import { StoryCluster } from "./story/cluster.ts";
import { produceRequest } from "./story/records.ts";

/** Long enough for every response that can come, but too short for a silent broker to be fenced, in ms. */
const SETTLE_MS = 50;

/** Acts on three simulated brokers with one partition, and writes down each action and what it observes. */
export class Narrator {
  readonly steps: string[] = [];
  private readonly cluster: StoryCluster;
  private isPending = false;
  private heal = (): void => {};

  constructor(seed: number) {
    this.cluster = new StoryCluster({ seed }).open([1, 2, 3], { "min.insync.replicas": "2" });
    this.cluster.run(1000);
  }

  step(title: string): void {
    this.steps.push(`${title}\n`);
  }

  pause(id: number): void {
    this.cluster.pause(id);
    this.say(`broker ${id} is paused`);
  }

  resume(id: number): void {
    this.cluster.resume(id);
    this.say(`broker ${id} resumes`);
  }

  /** Cuts a broker's links to the other nodes until it is killed. */
  isolate(id: number): void {
    this.heal = this.cluster.isolate(id);
    this.say(`broker ${id} is cut off`);
  }

  kill(id: number): void {
    this.cluster.kill(id);
    // The kernel would still deliver what the process has sent.
    for (const other of this.cluster.running()) this.cluster.reset(id, other);
    this.heal();
    this.heal = () => {};
    this.say(`broker ${id} is killed`);
  }

  cutPower(): void {
    this.cluster.cutPower();
    this.say("the power fails everywhere");
  }

  start(...ids: number[]): void {
    for (const id of ids) this.cluster.start(id);
    this.say(ids.length === 1 ? `broker ${ids[0]} starts` : `brokers ${ids.join(" and ")} start`);
  }

  wait(seconds: number): void {
    this.cluster.run(seconds * 1000);
    this.say(`${seconds} s pass`);
  }

  /** Sends a record to the leader with acks=all, without waiting for the response. */
  send(value: string): void {
    const leader = this.cluster.leaderOf();
    const { ports, brokers } = this.cluster.createClient();
    const link = new PeerLink(ports, { ...(brokers.get(leader) as HostPort), clientId: value, requestTimeoutMs: 9000 });
    const finish = (outcome: string): void => {
      this.isPending = false;
      this.say(`"${value}" ${outcome}`);
    };
    this.isPending = true;
    link.call(Apis.Produce, 9, produceRequest(value) as RequestOf<typeof Apis.Produce>, {
      onResponse: ({ responses }) => {
        const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
        finish(errorCode === 0 ? `is acknowledged at offset ${baseOffset}` : `fails with ${errorName(errorCode)}`);
      },
      onNoResponse: () => finish("gets no response"),
    });
    this.say(`a producer sends "${value}" to broker ${leader}`);
  }

  awaitOutcome(): void {
    this.cluster.until(() => !this.isPending, 5000, "the producer's request ends");
  }

  awaitIsr(...ids: number[]): void {
    const isKnownTo = (id: number): boolean => `${this.cluster.partitions("t", id)[0]?.isr.toSorted()}` === `${ids}`;
    this.cluster.until(() => this.cluster.running().every(isKnownTo), 30_000, `the ISR is ${ids}`);
  }

  /** Writes down the partition's metadata, and each running replica's log with its high watermark. */
  show(): void {
    this.cluster.run(SETTLE_MS);
    const { leader, leaderEpoch, isr, elr } = this.cluster.partition();
    const lists = Object.entries({ ISR: isr, ELR: elr }).filter(([, ids]) => ids.length > 0);
    const members = lists.map(([name, ids]) => `${name} ${ids.toSorted()}`);
    const head = leader === NO_LEADER ? "no leader" : `leader ${leader}`;
    this.say(`    ${head}, epoch ${leaderEpoch}, ${members.join(", ")}`);
    for (const id of this.cluster.running()) this.say(`    log ${id}: ${this.logText(id)}`);
  }

  consume(): string[] {
    const { values } = this.cluster.read();
    this.say(`a consumer reads from broker ${this.cluster.leaderOf()}: ${values.join(", ")}`);
    return values;
  }

  /** Returns the records in a replica's file, each as its value and leader epoch, with a bar at the high watermark. */
  private logText(id: number): string {
    const { segments, context, highWatermark } = this.cluster.log(id);
    const records: string[] = [];
    this.cluster.runOn(id, () => {
      for (const scan = new SegmentScan(context, segments.first, 0, segments.first.size); scan.next();) {
        const batch = scan.bytes.subarray(scan.at, scan.at + batchBytes(scan.bytes, scan.at));
        records.push(...readRecords(batch, []).map(({ value }) => `${value}/${partitionLeaderEpoch(batch, 0)}`));
      }
    });
    return records.toSpliced(highWatermark, 0, "|").join(" ");
  }

  private say(line: string): void {
    this.steps[this.steps.length - 1] += `${line}\n`;
  }
}
