import type { Uuid } from "../../base/uuid.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Request, Responder } from "../front/request.ts";

type Envelope = Request<typeof Apis.Envelope>;
type Response = Input<(typeof Apis.Envelope)["response"]>;

/** The requests of one run of a broker. It no longer waits for those below `oldestSequence`. */
interface Sender {
  oldestSequence: number;
  readonly outcomes: Map<number, Outcome>;
}

/**
 * The requests that brokers have forwarded in this controller epoch and may still repeat (see
 * `Forwarder`). A repeat gets the response of the attempt that arrived first.
 */
export class ForwardedRequests {
  private readonly senders = new Map<Uuid, Sender>();
  private epoch = -1;

  /** Returns the envelope to handle, or null if it is a repeat or is rejected. */
  admit(envelope: Envelope, epoch: number): Envelope | null {
    const { identity } = envelope.body;
    if (identity === null) return envelope;
    if (epoch !== this.epoch) this.senders.clear();
    this.epoch = epoch;
    const { forwarderId, controllerEpoch, sequence, oldestSequence } = identity;
    const sender = this.senderOf(forwarderId, oldestSequence);
    const known = sender.outcomes.get(sequence);
    if (controllerEpoch !== epoch) envelope.respond({ errorCode: ErrorCode.NOT_CONTROLLER });
    else if (sequence < sender.oldestSequence) envelope.respond({ errorCode: ErrorCode.REQUEST_TIMED_OUT });
    // A controller that was not active yet has applied nothing, and one that has resigned rejects the repeat too.
    else if (known !== undefined && known.response?.errorCode !== ErrorCode.NOT_CONTROLLER) known.add(envelope);
    else {
      const outcome = new Outcome(envelope);
      sender.outcomes.set(sequence, outcome);
      return envelope.withResponder(outcome);
    }
    return null;
  }

  private senderOf(id: Uuid, oldestSequence: number): Sender {
    const sender = this.senders.get(id) ?? { oldestSequence, outcomes: new Map<number, Outcome>() };
    this.senders.set(id, sender);
    if (oldestSequence <= sender.oldestSequence) return sender;
    sender.oldestSequence = oldestSequence;
    for (const sequence of sender.outcomes.keys()) if (sequence < oldestSequence) sender.outcomes.delete(sequence);
    return sender;
  }
}

/** Sends one response to all attempts of a request. */
class Outcome implements Responder {
  /** The response; null while the request is in progress. */
  response: Response | null = null;
  private readonly first: Envelope;
  private waiting: Envelope[];

  constructor(first: Envelope) {
    this.first = first;
    this.waiting = [first];
  }

  add(attempt: Envelope): void {
    if (this.response === null) this.waiting.push(attempt);
    else attempt.respond(this.response);
  }

  respond(_request: Request, response: unknown): void {
    for (const attempt of this.end(response as Response)) attempt.respond(response as Response);
  }

  finish(): void {
    for (const attempt of this.end(FAILED)) attempt.finish();
  }

  abort(_request: Request, reason: string): void {
    for (const attempt of this.end(FAILED)) attempt.abort(reason);
  }

  onThrown(_request: Request, error: unknown): void {
    if (this.response === null) for (const attempt of this.end(FAILED).slice(1)) attempt.respond(FAILED);
    this.first.fail(error);
  }

  private end(response: Response): readonly Envelope[] {
    const { waiting } = this;
    this.response = response;
    this.waiting = [];
    return waiting;
  }
}

const FAILED: Response = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR };
