import type { ConsoleEvent } from "../../console/event.ts";
import {
  type Evidence,
  initialRows,
  initialStations,
  initialTracker,
  type Light,
  type Row,
  type Station,
  type TrackerStep,
} from "./parts.ts";

/**
 * The parts of the page that show what has happened: the seven stations on the message's path, a
 * table with five rows, and a tracker that shows the state after each row.
 */
export class Board {
  readonly stations: Station[] = initialStations();
  readonly rows: Row[] = initialRows();
  readonly tracker: TrackerStep[] = initialTracker();

  /**
   * Resets the stations from number `station` onwards, and the rows and tracker steps from number
   * `step` onwards.
   */
  darken(station: number, step: number): void {
    this.stations.splice(station, 7, ...initialStations().slice(station));
    this.rows.splice(step, 5, ...initialRows().slice(step));
    this.tracker.splice(step, 5, ...initialTracker().slice(step));
  }

  setLight(index: number, light: Light, event: ConsoleEvent, note: string): void {
    const station = this.stations[index];
    if (station.light === "lit" && light === "lit") return;
    Object.assign(station, { light, seq: event.seq, note });
  }

  /** Fills a row of the table. `texts` holds the text for each column. */
  fillRow(
    index: number,
    light: Light,
    event: ConsoleEvent,
    texts: Pick<Row, "message" | "brokers" | "result">,
    evidence: Evidence[],
  ): void {
    const row = this.rows[index];
    Object.assign(row, { light, evidence, ...texts });
    if (row.seq === 0 || index === 3) row.seq = event.seq;
  }

  addEvidence(index: number, label: string, value: string): void {
    const row = this.rows[index];
    row.evidence = [...row.evidence.filter((each) => each.label !== label), { label, value }];
  }
}
