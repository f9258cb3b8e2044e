import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Ports, TimerTask } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";

/** Callbacks for a producer id request. Exactly one of them is called, once. */
export interface ProducerIdReceiver {
  onProducerId(producerId: number): void;
  /** Called if no producer id is available now. The client should retry. */
  onNoProducerId(): void;
}

/** The next block is requested when this fraction of the current block is left. */
const PREFETCH_FRACTION = 0.1;
const RETRY_MS = 100;
const CALL_TIMEOUT_MS = 5000;

/**
 * Hands out unused producer ids from blocks that the controller allocates (Kafka:
 * RPCProducerIdManager). The next block is requested before the current one is used up. Requests
 * wait if no id is left.
 */
export class ProducerIdPool implements CallHandler<typeof Apis.AllocateProducerIds>, TimerTask {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly channel: ControllerChannel;
  /** Next unused id. The current block ends at `end - 1`. */
  private next = 0;
  private end = 0;
  private nextBlock: { readonly start: number; readonly length: number } | null = null;
  private prefetchAt = 0;
  private isRequesting = false;
  private waiting: ProducerIdReceiver[] = [];

  constructor(ports: Ports, config: NodeConfig, channel: ControllerChannel) {
    this.ports = ports;
    this.config = config;
    this.channel = channel;
  }

  take(receiver: ProducerIdReceiver): void {
    this.waiting.push(receiver);
    this.serve();
  }

  onResponse(response: ResponseOf<typeof Apis.AllocateProducerIds>): void {
    if (response.errorCode !== ErrorCode.NONE || response.producerIdLen <= 0) {
      this.fail();
      return;
    }
    this.isRequesting = false;
    this.nextBlock = { start: response.producerIdStart, length: response.producerIdLen };
    this.serve();
  }

  onNoResponse(_why: NoResponse): void {
    this.fail();
  }

  onTimer(): void {
    this.isRequesting = false;
    if (this.waiting.length > 0) this.requestBlock();
  }

  private serve(): void {
    const waiting = this.waiting;
    let served = 0;
    while (served < waiting.length) {
      if (this.next === this.end && !this.beginBlock()) break;
      waiting[served++].onProducerId(this.next++);
    }
    this.waiting = waiting.slice(served);
    if (this.nextBlock === null && this.next >= this.prefetchAt) this.requestBlock();
  }

  private beginBlock(): boolean {
    if (this.nextBlock === null) return false;
    const { start, length } = this.nextBlock;
    this.nextBlock = null;
    this.next = start;
    this.end = start + length;
    this.prefetchAt = this.end - Math.floor(length * PREFETCH_FRACTION);
    return true;
  }

  private requestBlock(): void {
    if (this.isRequesting) return;
    this.isRequesting = true;
    const body = { brokerId: this.config.nodeId, brokerEpoch: this.channel.brokerEpoch };
    this.channel.call(Apis.AllocateProducerIds, body, this, { timeoutMs: CALL_TIMEOUT_MS });
  }

  /** Fails all waiting requests. The next block is requested after a short delay. */
  private fail(): void {
    const waiting = this.waiting;
    this.waiting = [];
    this.ports.timers.schedule(RETRY_MS, this);
    for (const receiver of waiting) receiver.onNoProducerId();
  }
}
