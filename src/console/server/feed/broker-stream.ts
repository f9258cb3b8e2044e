import { type ClockReading, probeClock } from "../../../admin/clock-probe.ts";
import {
  EventSource,
  type EventSourceListener,
  type EventSourceOptions,
  type StreamedEvent,
} from "../../../admin/event-source.ts";
import type { HttpEndpoint } from "../../../admin/http-endpoint.ts";
import type { EventScope } from "../../../core/base/events.ts";
import type { ReportedEvent } from "./feed.ts";

const RETRY_MS = 200;

/** A broker whose events the console receives. */
export interface StreamedBroker {
  readonly id: number;
  readonly address: HttpEndpoint;
  /**
   * Returns whether the broker is known to be running. The console does not wait for events from a
   * stopped broker.
   */
  readonly isUp: () => boolean;
  /** Returns the broker's process id, or null if it is unknown. */
  readonly pid: () => number | null;
}

/** Converts times from the brokers' different clocks to a single timeline. */
export interface ClockShifts {
  /**
   * Returns the number of ns to add to times read from `clock`, or undefined if it is not known
   * yet.
   */
  shiftOf(clock: string): number | undefined;
  /**
   * Records a clock reading. Only the first reading of each clock is used, so that the intervals
   * between events on that clock stay correct.
   */
  learn(reading: ClockReading): void;
}

/** Receives the `/events` stream of one broker for the console's feed. */
export class BrokerStream implements EventSourceListener {
  readonly broker: StreamedBroker;
  isConnected = false;
  /** Id of the broker's clock; "" until it is known. */
  clock = "";
  private readonly emit: (event: ReportedEvent) => void;
  private readonly shifts: ClockShifts | null;
  private readonly source: EventSource;

  /** Opens the stream. `shifts` is null if the brokers read the same clock as this process. */
  constructor(
    broker: StreamedBroker,
    shifts: ClockShifts | null,
    emit: (event: ReportedEvent) => void,
    start: Pick<EventSourceOptions, "scope" | "fromBeginning">,
  ) {
    this.broker = broker;
    this.shifts = shifts;
    this.emit = emit;
    const { id, address, pid: getProcessId } = broker;
    const admit = (clock: string): Promise<boolean> => this.ensureClockKnown(clock);
    this.source = new EventSource(id, address, this, {
      retryMs: RETRY_MS,
      keepsProcessAlive: false,
      getProcessId,
      admit,
      ...start,
    });
    this.source.open();
  }

  setScope(scope: EventScope): void {
    this.isConnected = false;
    this.source.setScope(scope);
  }

  close(): void {
    this.source.close();
  }

  onConnected(broker: number, clock: string): void {
    this.isConnected = true;
    this.clock = clock;
    this.emit({ broker, kind: "feed", cause: "connected" });
  }

  onLost(broker: number): void {
    this.isConnected = false;
    this.emit({ broker, kind: "feed", cause: "lost" });
  }

  onEvent(event: StreamedEvent): void {
    const shift = this.shifts?.shiftOf(this.clock) ?? 0;
    this.emit({ ...event, ...(event.tNs === undefined ? {} : { tNs: event.tNs + shift }) } as ReportedEvent);
  }

  /**
   * Returns whether the offset of the broker's clock is known, and measures it if necessary. Events
   * are held back until the offset is known.
   */
  private async ensureClockKnown(clock: string): Promise<boolean> {
    if (this.shifts === null || clock === "" || this.shifts.shiftOf(clock) !== undefined) return true;
    const reading = await probeClock(this.broker.address);
    if (reading !== null) this.shifts.learn(reading);
    return this.shifts.shiftOf(clock) !== undefined;
  }
}
