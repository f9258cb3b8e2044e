import { EMPTY_BYTES } from "../base/bytes.ts";
import type { Uuid } from "../base/uuid.ts";
import { Apis, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { Input } from "../protocol/schema.ts";
import type { Attempts, ControllerLink } from "./controller-link.ts";
import type { CallHandler, NoResponse } from "./peer-link.ts";

type EnvelopeApi = typeof Apis.Envelope;
type Envelope = Input<EnvelopeApi["request"]>;

/** Returns whether a batch of the metadata log may be the effect of a request. A control batch has no records. */
export type EffectTest = (records: readonly MetadataRecord[]) => boolean;

/** Receives the outcome of a forwarded change. */
export interface ChangeHandler extends CallHandler<EnvelopeApi> {
  /** Whether the client has disconnected. It may have made this change and its opposite through another broker since. */
  readonly isAbandoned?: boolean;
}

/** Age at which the controller rejects an attempt, in ms. It is repeated only if the client still waits. */
const MAX_ATTEMPT_AGE_MS = 10_000;

/**
 * Forwards clients' changes so that each is applied at most once.
 *
 * An envelope names the controller epoch that may apply it. Within that epoch, the controller
 * recognizes a repeat (`ForwardedRequests`). A later controller gets the request only after the
 * metadata log has shown that the earlier one did not apply it. Otherwise the call times out.
 */
export class Forwarder {
  readonly id: Uuid;
  readonly quorum: { readonly epoch: number };
  /** Epoch of the last committed batch. No batch of an earlier epoch can follow. */
  committedEpoch = -1;
  /** Unfinished calls, oldest first. */
  readonly calls = new Set<ForwardedChange>();
  private readonly link: ControllerLink;
  private nextSequence = 0;

  constructor(link: ControllerLink, quorum: { readonly epoch: number }, id: Uuid) {
    this.link = link;
    this.quorum = quorum;
    this.id = id;
  }

  call(envelope: Envelope, isEffect: EffectTest, handler: ChangeHandler, timeoutMs: number): void {
    const call = new ForwardedChange(this, this.nextSequence++, envelope, isEffect, handler);
    this.calls.add(call);
    this.link.callWith(Apis.Envelope, call, timeoutMs);
  }

  onCommit(epoch: number, records: readonly MetadataRecord[]): void {
    this.committedEpoch = epoch;
    for (const call of this.calls) call.mayBeApplied ||= epoch === call.epoch && call.isEffect(records);
  }

  /** Called for a snapshot, which hides the batches that it replaces. */
  onLoadSnapshot(epoch: number): void {
    this.committedEpoch = epoch;
    for (const call of this.calls) call.mayBeApplied ||= call.epoch !== null && epoch >= call.epoch;
  }
}

class ForwardedChange implements Attempts<EnvelopeApi> {
  readonly maxAgeMs: number = MAX_ATTEMPT_AGE_MS;
  readonly sequence: number;
  readonly isEffect: EffectTest;
  /** Controller epoch of the last attempt; null before the first. */
  epoch: number | null = null;
  /** Whether the controller of `epoch` has committed something that this request would write. */
  mayBeApplied = false;
  private readonly forwarder: Forwarder;
  private readonly envelope: Envelope;
  private readonly handler: ChangeHandler;
  /** Whether the controller of `epoch` may have received an attempt whose response was lost. */
  private isRepeat = false;

  constructor(
    forwarder: Forwarder,
    sequence: number,
    envelope: Envelope,
    isEffect: EffectTest,
    handler: ChangeHandler,
  ) {
    this.forwarder = forwarder;
    this.sequence = sequence;
    this.envelope = envelope;
    this.isEffect = isEffect;
    this.handler = handler;
  }

  nextAttempt(): Envelope | "wait" | "give up" {
    const { forwarder, envelope, sequence } = this;
    const { epoch } = forwarder.quorum;
    if (this.handler.isAbandoned === true) return "give up";
    if (this.epoch !== null && this.epoch !== epoch) {
      if (this.mayBeApplied) return "give up";
      if (forwarder.committedEpoch <= this.epoch) return "wait";
      this.isRepeat = false;
    }
    this.epoch = epoch;
    const [oldest] = forwarder.calls;
    const identity = { forwarderId: forwarder.id, controllerEpoch: epoch, sequence, oldestSequence: oldest.sequence };
    // A controller that cannot recognize repeats finds no request in the envelope, and so applies nothing.
    if (this.isRepeat) return { ...envelope, identity, requestData: EMPTY_BYTES, repeatedData: envelope.requestData };
    return { ...envelope, identity };
  }

  onAttemptLost(why: NoResponse): void {
    if (why !== "refused") this.isRepeat = true;
  }

  onResponse(response: ResponseOf<EnvelopeApi>, version: number): void {
    this.forwarder.calls.delete(this);
    if (this.isRepeat && response.errorCode !== ErrorCode.NONE) this.handler.onNoResponse("timeout");
    else this.handler.onResponse(response, version);
  }

  onNoResponse(why: NoResponse): void {
    this.forwarder.calls.delete(this);
    this.handler.onNoResponse(why);
  }
}
