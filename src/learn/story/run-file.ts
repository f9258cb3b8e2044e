import type { ConsoleEvent, StoryBase } from "../../console/event.ts";
import { Story } from "./story.ts";

/**
 * The contents of a saved run: all events that the page received. Anyone can open the file to
 * replay the run.
 */
export interface SavedRun {
  readonly format: "holdfast-run";
  readonly version: 1;
  readonly topic: string;
  readonly partition: number;
  readonly base: StoryBase;
  readonly events: readonly ConsoleEvent[];
}

type Check = (value: unknown) => boolean;

const isString: Check = (value) => typeof value === "string";
const isBoolean: Check = (value) => typeof value === "boolean";
const isFiniteNumber: Check = (value) => typeof value === "number" && Number.isFinite(value);
const isScalar: Check = (value) => value === null || isString(value) || isFiniteNumber(value) || isBoolean(value);
const areNumbers: Check = (value) => Array.isArray(value) && value.every(isFiniteNumber);
const areStrings: Check = (value) => Array.isArray(value) && value.every(isString);
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const orNull =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const recordOf =
  (check: Check): Check =>
  (value) =>
    isObject(value) && Object.values(value).every(check);
const objectWith =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    isObject(value) && Object.entries(fields).every(([name, check]) => check(value[name]));

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const isView = objectWith({
  topic: isString,
  partition: isFiniteNumber,
  leader: orNull(isFiniteNumber),
  epoch: isFiniteNumber,
  replicas: areNumbers,
  isr: areNumbers,
  elr: areNumbers,
  start: isFiniteNumber,
  highWatermark: isFiniteNumber,
  ends: recordOf(isFiniteNumber),
  minInsync: isFiniteNumber,
});

const isBase = objectWith({
  view: orNull(isView),
  processes: listOf(objectWith({ broker: isFiniteNumber, pid: orNull(isFiniteNumber), state: isString })),
  brokers: areNumbers,
  clusterId: isString,
  source: isString,
  noFaults: orNull(isString),
  inProcess: isBoolean,
  scratch: orNull(isString),
  ephemeral: isBoolean,
  readOnly: isBoolean,
  verbs: areStrings,
  fsync: isBoolean,
  seq: isFiniteNumber,
});

const areEvents = listOf(
  objectWith({
    seq: isFiniteNumber,
    tNs: isFiniteNumber,
    broker: isFiniteNumber,
    kind: isString,
    topic: optional(isString),
    partition: optional(isFiniteNumber),
    offset: optional(isFiniteNumber),
    epoch: optional(isFiniteNumber),
    leader: optional(isFiniteNumber),
    isr: optional(areNumbers),
    hw: optional(isFiniteNumber),
    peer: optional(isFiniteNumber),
    cause: optional(isString),
    detail: optional(recordOf(isScalar)),
  }),
);

/**
 * Parses the file of a saved run. Throws an Error that explains the problem if the file is invalid.
 */
export function parseRun(file: string): SavedRun {
  let parsed: unknown;
  try {
    parsed = JSON.parse(file);
  } catch {
    throw new Error("This file is not a saved run: it is not JSON.");
  }
  if (!isObject(parsed) || parsed.format !== "holdfast-run")
    throw new Error("This file is not a saved run of Holdfast.");
  if (parsed.version !== 1)
    throw new Error(`This run was saved by another version of Holdfast (format ${String(parsed.version)}).`);
  const { base, events, topic, partition } = parsed;
  if (!isString(topic) || !isFiniteNumber(partition) || !isBase(base))
    throw new Error("This saved run is damaged: the description of its cluster is incomplete.");
  if (!areEvents(events)) throw new Error("This saved run is damaged: some of its events are incomplete.");
  const run = parsed as unknown as SavedRun;
  const story = new Story(run.base, run.topic, run.partition);
  for (const event of run.events) story.apply(event);
  return run;
}
