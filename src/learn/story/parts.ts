/** The page parts that show what happened to a record, and functions that format their values. */

/**
 * Colour of a part: `dark` if the event has not occurred yet, `lit` if the result was as expected,
 * `amber` if the guarantees were weaker than expected, and `red` if the operation failed.
 */
export type Light = "dark" | "lit" | "amber" | "red";

export interface Station {
  readonly title: string;
  light: Light;
  /** Sequence number of the event that last changed the light; 0 if there was none. */
  seq: number;
  note: string;
}

export interface Evidence {
  readonly label: string;
  readonly value: string;
}

export interface Row {
  readonly step: number;
  readonly action: string;
  light: Light;
  message: string;
  brokers: string;
  result: string;
  evidence: Evidence[];
  seq: number;
}

/** A replica of the partition and the broker process that stores it. */
export interface Lane {
  readonly id: number;
  /** State of the process, as reported by the supervisor; "unknown" if there is no supervisor. */
  state: string;
  pid: number | null;
  fenced: boolean;
  /** Description of the current fault, such as "cut off" or "slow disk"; "" if there is none. */
  faultLabel: string;
  /** Log end offset; −1 if unknown. */
  end: number;
  /** High watermark as known to this replica; −1 if unknown. */
  hw: number;
  /** First offset of the latest append, which the page highlights. */
  appendedFrom: number;
  appendedSeq: number;
}

export interface Run {
  readonly id: string;
  readonly client: string;
  readonly acks: number;
  readonly value: string;
  readonly bytes: number;
  readonly crc: number;
  readonly seq: number;
  readonly tNs: number;
  /** Offset of the record in the leader's log; null until it is known. */
  offset: number | null;
  leader: number;
}

export interface Fault {
  readonly broker: number;
  readonly seq: number;
  readonly tNs: number;
  readonly signal: string;
  readonly isrBefore: readonly number[];
  readonly epochBefore: number;
  readonly leaderBefore: number;
  /** Whether the broker was already down when the record was sent. */
  readonly isEarlier: boolean;
  /** Whether the broker has come back. */
  isOver: boolean;
}

export interface TrackerStep {
  readonly when: string;
  readonly expectedMessage: string;
  readonly expectedBrokers: string;
  message: string;
  brokers: string;
  /** Colour that shows whether `message` is as expected. */
  light: Light;
  /** Colour that shows whether `brokers` is as expected. */
  brokersLight: Light;
}

/** The period after the last fault during which the partition accepted no writes. */
export interface WriteOutage {
  readonly fromNs: number;
  /** Time at which another broker became leader; null until then. */
  leaderNs: number | null;
  /** Time at which the next record was acknowledged; null until then. */
  writeNs: number | null;
}

const STATIONS = [
  "Client sends message",
  "Sent to the brokers",
  "Each stores a copy",
  "A broker fails",
  "Others still have it",
  "Client reads it",
  "Reliable delivery",
];

const ACTIONS = [
  "Client sends message",
  "Message replicated",
  "Broker failure occurs",
  "Client reads message",
  "All brokers operational",
];

/**
 * Steps of the tracker: name, expected state of the message, expected state of the brokers, and the
 * maximum number of brokers that are expected to be down.
 */
export const TRACKER_STEPS = [
  ["Start", "Created", "All up", 0],
  ["After step 2", "Replicated", "All up", 0],
  ["After step 3", "Partially stored", "One down", 1],
  ["After step 4", "Available", "Some down", Number.POSITIVE_INFINITY],
  ["Final", "Delivered", "All up", 0],
] as const;

export function initialStations(): Station[] {
  return STATIONS.map((title) => ({ title, light: "dark", seq: 0, note: "" }));
}

export function initialRows(): Row[] {
  const nothing = { light: "dark", message: "", brokers: "", result: "", evidence: [], seq: 0 } as const;
  return ACTIONS.map((action, index) => ({ step: index + 1, action, ...nothing, evidence: [] }));
}

export function initialTracker(): TrackerStep[] {
  return TRACKER_STEPS.map(([when, expectedMessage, expectedBrokers]) => {
    const nothing = { message: "", brokers: "", light: "dark", brokersLight: "dark" } as const;
    return { when, expectedMessage, expectedBrokers, ...nothing };
  });
}

export function formatIds(lanes: readonly Lane[]): string {
  return listIds(lanes.map((lane) => lane.id));
}

/** Lists numbers in ascending order, such as "1, 2 and 3". */
export function listIds(ids: readonly number[]): string {
  const all = ids.toSorted((a, b) => a - b);
  return all.length < 2 ? all.join("") : `${all.slice(0, -1).join(", ")} and ${all.at(-1)}`;
}

export function brokerNames(lanes: readonly Lane[]): string {
  return `${lanes.length === 1 ? "Broker" : "Brokers"} ${formatIds(lanes)}`;
}

export function formatBrokerIds(numbers: readonly number[]): string {
  return numbers.length === 0 ? "nobody" : [...numbers].sort((a, b) => a - b).join(", ");
}

export function formatMs(ns: number): string {
  const value = ns / 1e6;
  return value < 10 ? value.toFixed(2) : value < 100 ? value.toFixed(1) : Math.round(value).toString();
}

export function formatCrc(crc: number): string {
  return (crc >>> 0).toString(16).padStart(8, "0");
}
