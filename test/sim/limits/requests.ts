import { SeededRandom } from "../../../src/core/base/random.ts";
import { randomUuid } from "../../../src/core/base/uuid.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { type Field, type Fields, INT64_MAX, type Primitive, versionRange } from "../../../src/core/protocol/schema.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";

// Builds requests from the protocol's schemas. A request is plausible, so that it gets past the first
// checks, except for one field.

export const TOPIC = "name0";

/** What the cluster has handed out, by the name of the field that refers to it. */
export type Known = Readonly<Record<string, unknown>>;

/** Makes one field differ from its plausible value. */
export interface Variation {
  readonly path: string;
  /** The field's value. If it is an array, the number of its entries instead. */
  readonly value: number | string;
  /** Whether an array's entries are all the same. */
  readonly isRepeated?: boolean;
}

const NUMBERS: Readonly<Record<string, number>> = {
  timeoutMs: 5000,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 1000,
  transactionTimeoutMs: 60_000,
  acks: -1,
  numPartitions: 1,
  replicationFactor: 1,
  count: 2,
  resourceType: 2,
  resourceTypeFilter: 2,
  resourcePatternType: 3,
  patternTypeFilter: 3,
  operation: 3,
  permissionType: 3,
  mechanism: 1,
  iterations: 4096,
  partitionMaxBytes: 1000,
  brokerId: 1,
  value: 1,
};
const TEXTS: Readonly<Record<string, string>> = {
  memberId: "",
  protocolType: "consumer",
  principal: "User:someone",
  principalFilter: "User:someone",
  host: "*",
  hostFilter: "*",
  entityType: "client-id",
  key: "producer_byte_rate",
  serverAssignor: "uniform",
  subscribedTopicRegex: "name.*",
  value: "1000000",
};
const SAFE = Number.MAX_SAFE_INTEGER;
/** Extreme values by type, the most dangerous first. */
export const LIMITS: Partial<Record<Primitive, readonly (number | string)[]>> = {
  int8: [127, -128, -1, 0],
  int16: [32767, -32768, -1, 0],
  uint16: [65535, 0],
  int32: [2 ** 31 - 1, -(2 ** 31), -1, 0],
  int64: [INT64_MAX, -SAFE, SAFE, -1, 0],
  float64: [Number.MIN_VALUE, Number.NaN, Number.MAX_VALUE, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, -1, 0],
  string: ["x".repeat(32767), ""],
};

/** Returns the fields of a version, nested ones included, by their paths. */
export function fieldsOf(fields: Fields, version: number, prefix = ""): [path: string, field: Field][] {
  return Object.entries(fields)
    .filter(([, field]) => hasVersion(field, version))
    .flatMap(([name, field]): [string, Field][] => [
      [prefix + name, field],
      ...fieldsOf(field.fields ?? {}, version, `${prefix}${name}.`),
    ]);
}

export function buildRequest(fields: Fields, version: number, known: Known, variation: Variation): object {
  const random = new SeededRandom(1);
  const struct = (own: Fields, prefix: string, index: number): object =>
    Object.fromEntries(
      Object.entries(own)
        .filter(([, field]) => hasVersion(field, version))
        .map(([name, field]) => [name, fieldValue(field, name, prefix + name, index)]),
    );
  const fieldValue = (field: Field, name: string, path: string, index: number): unknown => {
    const isVaried = path === variation.path;
    if (field.type === "struct") return struct(field.fields as Fields, `${path}.`, index);
    if (field.type !== "array") return isVaried ? variation.value : plausible(field.type, name, index, field.default);
    const isOnPath = variation.path.startsWith(`${path}.`) || variation.path === `${path}[]`;
    // These arrays would contradict the other fields of their request.
    const isLeftOut = !isOnPath && /^(assignments|forgottenTopicsData|deletions|topicPartitions)$/.test(name);
    return Array.from({ length: isVaried ? Number(variation.value) : isLeftOut ? 0 : 1 }, (_, own) => {
      const at = isVaried && variation.isRepeated !== true ? own : index;
      if (field.fields !== null) return struct(field.fields, `${path}.`, at);
      return variation.path === `${path}[]`
        ? variation.value
        : plausible(field.element as Primitive, name, at, undefined);
    });
  };
  const plausible = (type: Primitive, name: string, index: number, fallback: unknown): unknown => {
    if (index === 0 && name in known) return known[name];
    if (type === "string") return TEXTS[name] ?? (fallback === null && /Id$|rack/i.test(name) ? null : `name${index}`);
    if (type === "uuid") return index === 0 && fallback !== undefined ? fallback : randomUuid(random);
    if (type === "bytes") return new Uint8Array(32).fill(index);
    if (type === "records")
      return buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: Uint8Array.of(1) }], SIM_CODECS);
    if (type === "bool" || type === "hash64") return fallback;
    if (type === "int32" && (fallback === undefined || /^(index|partition|partitionIndex|partitionId)$/.test(name)))
      return /broker|replica|isr/i.test(name) ? index + 1 : index;
    return NUMBERS[name] ?? fallback ?? 0;
  };
  return struct(fields, "", 0);
}

function hasVersion({ versions }: Field, version: number): boolean {
  const { min, max } = versionRange(versions);
  return version >= min && version <= max;
}
