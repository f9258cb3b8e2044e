import type { BrokerViews } from "../../admin/broker-views.js";
import { pause } from "../../admin/readiness.js";
import type { RunningBroker } from "../../cluster/running-cluster.js";
import { Failure } from "../../runtime/failure.js";
import { servedMs } from "../../runtime/time/served-time.js";
import { asHoldfastError, HoldfastError } from "../error.js";
import { RestoredFailure, type RestoreQueue } from "./restore-queue.js";

const POLL_MS = 5;

/** Waits until the brokers and topics of an embedded cluster are ready for clients. */
export class ClusterWaits {
  private readonly views: BrokerViews;
  private readonly restores: RestoreQueue;
  private readonly isMajorityRunning: () => boolean;

  constructor(views: BrokerViews, restores: RestoreQueue, isMajorityRunning: () => boolean) {
    this.views = views;
    this.restores = restores;
    this.isMajorityRunning = isMajorityRunning;
  }

  async waitUntilServing(broker: RunningBroker, when: string, timeoutMs: number): Promise<void> {
    const { id } = broker.plan;
    const deadline = servedMs() + timeoutMs;
    for (;;) {
      const reason = await this.whyNotServing(id);
      if (reason === null) return;
      if (servedMs() > deadline || broker.state !== "running") {
        throw new HoldfastError("NOT_READY", `Broker ${id} is not ready ${when}: ${reason}.`);
      }
      await pause(POLL_MS);
    }
  }

  /**
   * Returns why broker `id` is not serving clients yet, or null if it is. A broker is unfenced once
   * it lists itself in its metadata responses.
   */
  private async whyNotServing(id: number): Promise<string | null> {
    try {
      return (await this.views.isServing(id)) ? null : "it is fenced";
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return error.message.replace(/\.$/, "");
    }
  }

  async waitUntilInSync(topic: string, timeoutMs: number): Promise<void> {
    const deadline = servedMs() + timeoutMs;
    const { begun } = this.restores;
    for (;;) {
      const reason = await this.views.whyNotInSync(topic).catch((error: unknown) => {
        if (this.restores.begun !== begun) throw new RestoredFailure();
        // Running brokers may be silent because the machine is busy.
        if (error instanceof Failure && this.isMajorityRunning()) return error.message.replace(/\.$/, "");
        throw asHoldfastError(error);
      });
      if (reason === null) return;
      if (this.restores.begun !== begun) throw new RestoredFailure();
      if (servedMs() > deadline) {
        throw new HoldfastError("NOT_READY", `The topic ${topic} was not in sync within ${timeoutMs} ms: ${reason}.`);
      }
      await pause(POLL_MS);
    }
  }

  /** Throws a `HoldfastError` if every responding broker reports that the topic does not exist. */
  async requireTopic(topic: string): Promise<void> {
    let names: readonly string[];
    try {
      if (!(await this.views.isUnknown(topic))) return;
      names = await this.views.topicNames();
    } catch (error) {
      if (error instanceof Failure) return;
      throw error;
    }
    const existing = names.length === 0 ? "There are no topics." : `The topics are ${names.join(", ")}.`;
    throw new HoldfastError("TIMEOUT", `Topic ${topic} does not exist. ${existing}`);
  }
}
