import type { SeededRandom } from "../../core/base/random.ts";

/** A schema, and a function that returns the JSON text of its values. */
export interface RandomType {
  readonly schema: unknown;
  /** Name of the type within a union. */
  readonly name: string;
  value(): string;
}

const FIELD_NAMES = ["a", "b", "c", "string", "int", "__proto__", "constructor", "toString", "length"];
const TEXTS = ["", "a", "A", "12", "0x00", "é€😀", 'a"\\\n', "__proto__", "\uFEFFx", "x".repeat(63), "ü".repeat(200)];
const UUID = '"123e4567-e89b-12d3-a456-426614174000"';
const INTS = ["0", "-0", "-1", "63", "64", '"7"', "1e3", "2.0", "2147483647", "-2147483648"];
const LONGS = [
  ...["2147483648", "1790000000000", "999999999999999", "4503599627370496", "-4503599627370497", "9007199254740991"],
  ...["-9007199254740992", '"9007199254740993"', "9223372036854775807", "-9223372036854775808"],
];
const FLOATS = ["0.1", "1.50", "-0", "3", "1e-7", "16777217", "0.10000000000000001", '"NaN"', '"-Infinity"', '"2.5"'];
const WRONG = [
  ...["null", "true", "[]", "[1]", "{}", '{"z":1}', '{"a":1,"a":2}', '"\\ud800"', '{"\\ud800":1}', '"text"', "1.5"],
  ...["9223372036854775808", "1e400", "1e39", "-1", "86400000000", '"0x0"', "[1,", "01"],
];

/** Returns a random type. Each part of a value is replaced by arbitrary JSON with the probability `faults`. */
export function randomAvro(random: SeededRandom, faults: number): RandomType {
  let names = 0;
  const some = <T>(max: number, make: () => T): T[] => Array.from({ length: random.below(max + 1) }, make);
  const text = (): string => JSON.stringify(random.pick(TEXTS));
  const type = (schema: unknown, name: string, value: () => string): RandomType => ({
    schema,
    name,
    value: () => (random.chance(faults) ? random.pick(WRONG) : value()),
  });
  const simple = (kind: string, values: readonly string[], more?: object): RandomType => {
    const name = kind === "fixed" || kind === "enum" ? `N${names++}` : kind;
    return type({ type: kind, ...(name !== kind && { name }), ...more }, name, () => random.pick(values));
  };
  const float = (): string => String((random.fraction() - 0.5) * 10 ** random.between(-8, 9));
  const decimal = { logicalType: "decimal", precision: 4, scale: 2 };
  const leaves = [
    () => simple("null", ["null"]),
    () => simple("boolean", ["true", "false"]),
    () => simple("int", INTS),
    () => simple("long", [...INTS, ...LONGS]),
    () => simple(random.pick(["float", "double"]), [...FLOATS, ...some(20, float)]),
    () => type("string", "string", text),
    () => simple("bytes", ['"0x"', '"0x00ff"', `"0x${"ab".repeat(70)}"`]),
    () => simple("fixed", ['"0x00ff"'], { size: 2 }),
    () => simple("enum", ['"A"', '"a"'], { symbols: ["a", "A", "NaN"] }),
    () => simple(random.pick(["bytes", "fixed"]), ["1.5", '"-99.99"', "0"], { ...decimal, size: 2 }),
    () => simple("bytes", ["1.5", '"-12e3"'], { logicalType: "big-decimal" }),
    () => simple("string", [UUID], { logicalType: "uuid" }),
    () => simple("int", ['"2026-01-31"', "-1"], { logicalType: "date" }),
    () => simple("int", ['"09:30:00"', "5"], { logicalType: "time-millis" }),
    () => simple("long", ['"2026-01-31T09:30:00Z"', ...LONGS], { logicalType: "timestamp-nanos" }),
  ];

  function record(depth: number): RandomType {
    const name = `N${names++}`;
    const fields = [...new Set(some(4, () => random.pick(FIELD_NAMES)))].map((field) => {
      const inner = any(depth - 1);
      const [first] = [inner.schema].flat() as { type?: string; logicalType?: string }[];
      const kind = first.logicalType ?? first.type ?? String(first);
      const fallback = { null: null, int: 1, string: "", double: 0.5, bytes: "ÿ", array: [], map: {} }[kind];
      return { name: field, inner, default: random.chance(0.5) ? fallback : undefined };
    });
    const schema = {
      type: "record",
      name,
      fields: fields.map(({ inner, ...rest }) => ({ ...rest, type: inner.schema })),
    };
    return type(schema, name, () => {
      const given = fields.filter((each) => !random.chance(each.default === undefined ? faults : 0.5));
      return `{${random.shuffle(given).map((each) => `"${each.name}": ${each.inner.value()}`)}}`;
    });
  }

  function union(depth: number): RandomType {
    const all = [single(depth), ...some(3, () => (random.chance(0.3) ? leaves[0]() : single(depth)))];
    const branches = [...new Map(all.map((each) => [each.name, each])).values()];
    const schemas = branches.map(({ schema }) => schema);
    return type(schemas, "union", () => {
      const { name, value } = random.pick(branches);
      return random.chance(0.2) ? `{"${name}":${value()}}` : value();
    });
  }

  function single(depth: number): RandomType {
    const kind = depth <= 0 ? "leaf" : random.pick(["leaf", "leaf", "record", "record", "array", "map"]);
    if (kind === "leaf") return random.pick(leaves)();
    if (kind === "record") return record(depth);
    const { schema, value } = any(depth - 1);
    if (kind === "array") return type({ type: kind, items: schema }, kind, () => `[${some(3, value)}]`);
    const key = (): string => (random.chance(0.5) ? text() : `"${random.pick(FIELD_NAMES)}"`);
    return type({ type: kind, values: schema }, kind, () => `{${some(3, () => `${key()}:${value()}`)}}`);
  }

  const any = (depth: number): RandomType => (random.chance(0.35) ? union(depth) : single(depth));
  return any(3);
}

/** Returns a copy in which a byte is changed, added or missing. */
export function damaged(random: SeededRandom, bytes: Uint8Array): Uint8Array {
  const copy = [...bytes];
  const added = random.pick([[], [random.below(256)], [random.below(8)], Array(random.between(1, 10)).fill(0xff)]);
  copy.splice(random.below(bytes.length + 1), random.below(2), ...added);
  return Uint8Array.from(copy);
}
