// Compares the filter with an evaluation that never sees text or bytes. Each value is a rank within its type, so the
// expected answer is a comparison of two integers. HOLDFAST_CONDITION_SEEDS sets the number of seeds.

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { type Codec, createCodec } from "../../schemas/codec.ts";
import { prependSchemaId } from "../../schemas/schema-id.ts";
import { Matcher } from "./record-filter.ts";
import { isDoubt } from "./verdict.ts";

const SEEDS = Number(process.env.HOLDFAST_CONDITION_SEEDS ?? 500);
/** With these numbers for the answers, && is the minimum, || the maximum, and ! the difference from 1. */
const [NO, CANNOT_TELL, YES] = [0, 0.5, 1];

interface FieldType {
  readonly avro: unknown;
  readonly protobuf: string;
  /** For each rank, the spellings of its value in JSON. Avro and Protobuf are given the first. */
  readonly ranks: readonly (readonly string[])[];
  /** What Avro stores for each rank, if that differs. */
  readonly stored?: readonly bigint[];
  /** A constant of another type. */
  readonly alien: string;
  readonly isUnordered?: true;
}

const quoted = (text: string): string => `"${text}"`;
const logical = (type: string, logicalType: string, more = {}): object => ({ type, logicalType, ...more });

function numbers(avro: unknown, protobuf: string, values: string): FieldType {
  return { avro, protobuf, ranks: values.split(" ").map((n) => [n, quoted(n), `${n}e0`]), alien: "true" };
}

/** `values` are separated by spaces, and their spellings by "=". */
function texts(avro: unknown, protobuf: string, values: string, more: Partial<FieldType> = {}): FieldType {
  return {
    avro,
    protobuf,
    ranks: values.split(" ").map((each) => each.split("=").map(quoted)),
    alien: "true",
    ...more,
  };
}

function timestamps(name: string, perMs: bigint): FieldType {
  const times = [-1, 0, 1_785_816_252_000, 1_785_816_252_231, 1_785_819_600_000];
  const at = (ms: number, hours: number, zone: string): string =>
    quoted(new Date(ms + hours * 3_600_000).toISOString().replace(/(\.000)?Z/, zone));
  const isLocal = name.startsWith("local");
  return {
    avro: logical("long", name),
    protobuf: isLocal ? "string" : "google.protobuf.Timestamp",
    ranks: times.map((ms) =>
      isLocal
        ? [at(ms, 0, ""), at(ms, 0, "").replace("T", " ")]
        : [at(ms, 0, "Z"), at(ms, 5.5, "+05:30"), at(ms, -8, "-0800")],
    ),
    stored: times.map((ms) => BigInt(ms) * perMs),
    alien: isLocal ? '"2026-01-31T12:00Z"' : '"09:30"',
  };
}

const DECIMALS = "-10.25 -9.50 0.00 9.50 100.00 12345678901234567890.01 12345678901234567890.02";
const UUIDS = ["0", "a"].map((digit) => `${digit}23e4567-e89b-12d3-a456-426614174000`).join(" ");
const DAY = "00:00=00:00:00 09:30=09:30:00.000 09:30:00.25=09:30:00.250";
const TYPES: readonly FieldType[] = [
  ...["int32", "sint32", "sfixed32", "google.protobuf.Int32Value"].map((each) =>
    numbers("int", each, "-10 -9 0 9 100"),
  ),
  ...["uint32", "fixed32"].map((each) => numbers("long", each, "0 9 4294967295")),
  ...["int64", "sint64", "sfixed64"].map((each) => numbers("long", each, "-9007199254740993 -9007199254740992 7")),
  ...["uint64", "fixed64"].map((each) => numbers("long", each, "95 9007199254740992 9007199254740993")),
  ...["float", "double"].map((each) => numbers(each, each, "-0.1 0 0.1 9.5 100.25")),
  numbers(logical("bytes", "decimal", { precision: 30, scale: 2 }), "confluent.type.Decimal", DECIMALS),
  numbers(
    logical("fixed", "decimal", { name: "Sum", size: 16, precision: 30, scale: 2 }),
    "confluent.type.Decimal",
    DECIMALS,
  ),
  numbers(logical("bytes", "big-decimal"), "confluent.type.Decimal", DECIMALS),
  {
    avro: "boolean",
    protobuf: "bool",
    ranks: ["false", "true"].map((each) => [each, quoted(each)]),
    alien: "1",
    isUnordered: true,
  },
  texts("string", "string", "Bo a ab köln=k\\u00f6ln", { alien: "5" }),
  texts("bytes", "bytes", "0x 0x00 0x00ff 0x61", { alien: '"a"' }),
  texts({ type: "fixed", name: "Pair", size: 2 }, "bytes", "0x0001 0xff00"),
  texts({ type: "enum", name: "State", symbols: ["DONE", "OPEN"] }, "State", "DONE OPEN", { alien: "1" }),
  texts(logical("string", "uuid"), "string", UUIDS),
  texts(logical("fixed", "uuid", { name: "Id", size: 16 }), "string", UUIDS),
  texts("string", "google.protobuf.Duration", "-0.5s 9.5s=9.500s 100s"),
  texts(logical("int", "date"), "string", "1969-12-31 1970-01-01 2000-01-01", { stored: [-1n, 0n, 10_957n] }),
  texts(logical("int", "time-millis"), "string", DAY, { stored: [0n, 34_200_000n, 34_200_250n] }),
  texts(logical("long", "time-micros"), "string", DAY, { stored: [0n, 34_200_000_000n, 34_200_250_000n] }),
  ...Object.entries({ millis: 1n, micros: 1000n, nanos: 1_000_000n }).flatMap(([unit, perMs]) =>
    ["timestamp", "local-timestamp"].map((name) => timestamps(`${name}-${unit}`, perMs)),
  ),
];

function codecsOf({ avro, protobuf }: FieldType): Record<string, Codec | null> {
  const again = Object(avro).name ?? avro;
  const fields = [
    { name: "one", type: ["null", avro] },
    { name: "list", type: { type: "array", items: again } },
    {
      name: "inner",
      type: ["null", { type: "record", name: "Inner", fields: [{ name: "by", type: { type: "map", values: again } }] }],
    },
  ];
  const files = [
    "confluent/type/decimal",
    ...["timestamp", "duration", "wrappers"].map((each) => `google/protobuf/${each}`),
  ];
  const proto = `syntax = "proto3"; ${files.map((each) => `import "${each}.proto";`).join(" ")}
    message Row { optional ${protobuf} one = 1; repeated ${protobuf} list = 2; Inner inner = 3; }
    message Inner { map<string, ${protobuf}> by = 1; } enum State { DONE = 0; OPEN = 1; }`;
  return {
    plain: null,
    json: createCodec("JSON", "{}"),
    avro: createCodec("AVRO", JSON.stringify({ type: "record", name: "Row", fields })),
    protobuf: createCodec("PROTOBUF", proto),
  };
}

/** The ranks at each path of a record; null if the record cannot be read. */
type Ranks = Readonly<Record<string, readonly number[]>> | null;

function randomCondition(
  random: SeededRandom,
  type: FieldType,
  ranks: Ranks,
  depth = 2,
): [text: string, answer: number] {
  if (depth > 0 && random.chance(0.4)) {
    const [[a, x], [b, y]] = [0, 1].map(() => randomCondition(random, type, ranks, depth - 1));
    return random.pick<[string, number]>([
      [`(${a} && ${b})`, Math.min(x, y)],
      [`(${a} || ${b})`, Math.max(x, y)],
      [`!(${a})`, 1 - x],
    ]);
  }
  if (random.chance(0.1))
    return random.pick<[string, number]>([
      ["offset == 0", YES],
      ["offset > 0", NO],
    ]);
  const path = random.pick(["one", "list[*]", "list[1]", "inner.by.k"]);
  const isAlien = random.chance(0.15);
  const operator = random.pick(isAlien || type.isUnordered ? ["==", "!="] : ["==", "!=", "<", "<=", ">", ">="]);
  const rank = random.below(type.ranks.length);
  const text = `json.${path} ${operator} ${isAlien ? type.alien : random.pick(type.ranks[rank])}`;
  if (ranks === null || (isAlien && ranks[path].length > 0)) return [text, CANNOT_TELL];
  const holds = ranks[path].some(
    (own) => ({ "<": own < rank, "<=": own <= rank, ">": own > rank, ">=": own >= rank })[operator] ?? own === rank,
  );
  return [text, holds === (operator !== "!=") ? YES : NO];
}

function check(random: SeededRandom, type: FieldType, format: string, codec: Codec | null): number {
  const draw = (bound: number): number[] =>
    Array.from({ length: random.below(bound) }, () => random.below(type.ranks.length));
  const [one, list, inMap] = [draw(2), draw(4), draw(2)];
  const write = (rank: number): string =>
    format === "avro"
      ? String(type.stored?.[rank] ?? type.ranks[rank][0])
      : format === "protobuf"
        ? type.ranks[rank][0]
        : random.pick(type.ranks[rank]);
  const json = `{"one":${one.map(write)[0] ?? null},"list":[${list.map(write)}],"inner":{"by":{${inMap.map((each) => `"k":${write(each)}`)}}}}`;
  const isReadable = random.chance(0.9);
  const body = codec?.encode(json) ?? Buffer.from(isReadable ? json : json.slice(0, -1));
  const decoded =
    codec && isReadable
      ? {
          value: format === "json" ? json : JSON.stringify(codec.decode(body).value),
          logicalValues: () => codec.logicalValues?.(body),
        }
      : undefined;
  const ranks = { one, "list[*]": list, "list[1]": list.slice(1, 2), "inner.by.k": inMap };
  const [condition, expected] = randomCondition(random, type, isReadable ? ranks : null);
  const record = {
    partition: 0,
    offset: 0,
    timestamp: 0,
    key: null,
    value: codec ? prependSchemaId(1, body) : body,
    headers: [],
  };
  const verdict = new Matcher({ where: [condition] }, () => decoded).verdictOn(record);
  assert.equal(
    isDoubt(verdict) ? CANNOT_TELL : Number(verdict),
    expected,
    `${condition} on ${format} ${json}: ${JSON.stringify(verdict)}`,
  );
  return expected;
}

test("conditions on JSON, Avro and Protobuf values of every type have the answers of their ranks", () => {
  for (const [index, type] of TYPES.entries()) {
    for (const [format, codec] of Object.entries(codecsOf(type))) {
      const random = new SeededRandom(index + 1);
      const answers = new Set(Array.from({ length: SEEDS / 10 }, () => check(random, type, format, codec)));
      assert.equal(answers.size, 3);
    }
  }
});

test("a map entry without its message has the message's defaults, as other Protobuf libraries read it", () => {
  const codec = createCodec(
    "PROTOBUF",
    'syntax = "proto3"; message M { map<string, L> at = 1; } message L { int32 n = 1; }',
  );
  // The first byte chooses the message. The entry has only its key, "b".
  const { value } = codec.decode(Uint8Array.of(0, 0x0a, 3, 0x0a, 1, 0x62));
  assert.equal(JSON.stringify(value), '{"at":{"b":{"n":0}}}');
});
