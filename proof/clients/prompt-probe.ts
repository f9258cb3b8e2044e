import { parseBootstrapServers } from "../../src/admin/client/addresses.ts";
import { type Address, BrokerLink } from "../../src/admin/client/broker-link.ts";
import { THIS_PROCESS } from "../../src/admin/client/this-process.ts";
import { topicExists } from "../../src/admin/lookups.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { PromptClient, type PromptLink, type Transport } from "../../test/sim/story/prompt-client.ts";
import { type Kind, type Worker, Workload } from "../../test/sim/story/workload.ts";
import { ledBy, placeReplicas } from "../replicas.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";

/** The name of the probe's columns in the report. */
export const PROBE = "probe";
const CONNECT_TIMEOUT_MS = 1_000;
const REQUEST_TIMEOUT_MS = 30_000;

/** Times how long the cluster interrupts each kind of work, without the timeouts of a client library. */
export class PromptProbe implements Transport {
  readonly brokerIds: readonly number[] = BROKER_IDS;
  /** Longest interruption of each kind of work, in ms, under names like those of a library's clients. Set by `stop`. */
  longestStallMs: Readonly<Record<string, number>> = {};
  private readonly bed: Testbed;
  private readonly addresses: readonly Address[];
  private readonly links: PromptLink[] = [];
  private workers: Record<Kind, Worker>[] = [];
  private isStopped = false;

  constructor(bed: Testbed) {
    this.bed = bed;
    this.addresses = parseBootstrapServers(bed.site.adminServers);
  }

  /** Starts workers for which each broker is a leader, a follower and a coordinator. */
  async start(): Promise<void> {
    const { bed } = this;
    const topicOf = (leader: number): string => `${PROBE}-${leader}`;
    for (const id of BROKER_IDS) {
      const spec = parseTopicSpec(`${topicOf(id)}:1:${BROKER_IDS.length}`);
      await bed.query(`topic ${spec.name}`, async (admin) => {
        if (!(await topicExists(admin, spec.name))) await createTopic(admin, spec, {}, false);
      });
      await placeReplicas(bed, () => ledBy(id), [spec.name]);
    }
    const load = new Workload(new PromptClient(this));
    await bed.until("the probe to find the coordinators", () => load.isReady);
    this.workers = BROKER_IDS.map((id) => ({
      writes: load.writes(topicOf(id)),
      transactions: load.transactions([topicOf(id)], (id % BROKER_IDS.length) + 1),
      commits: load.commits(topicOf(id), id),
    }));
  }

  stop(): void {
    const longest = (kind: Kind): number =>
      Math.round(Math.max(...this.workers.map((each) => each[kind].interruptionMs)));
    this.isStopped = true;
    for (const link of this.links) link.close();
    this.longestStallMs = {
      [`${PROBE}-idempotent`]: longest("writes"),
      [`${PROBE}-transactional`]: longest("transactions"),
      [`${PROBE}-group`]: longest("commits"),
    };
  }

  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  after(ms: number, onTimer: () => void): void {
    setTimeout(() => this.isStopped || onTimer(), ms);
  }

  linkTo(id: number, clientId: string): PromptLink {
    const runtime = this.bed.site.adminRuntime ?? THIS_PROCESS;
    let current: BrokerLink | null = null;
    const link: PromptLink = {
      call: (api, version, body, handler) => {
        if (current?.isOpen !== true)
          current = new BrokerLink(this.addresses[id - 1], CONNECT_TIMEOUT_MS, clientId, runtime);
        current.opened
          .then((opened) => opened.call(api, body, REQUEST_TIMEOUT_MS, version))
          .then(
            (response) => handler.onResponse(response),
            () => handler.onNoResponse(),
          );
      },
      close: () => current?.close(),
    };
    this.links.push(link);
    return link;
  }
}
