import { SeededRandom } from "../../src/core/base/random.ts";

/** The file `units.proto`, which declares custom options for the generated files. */
export const UNITS_PROTO = `syntax = "proto2"; package acme;
import "google/protobuf/any.proto"; import "google/protobuf/descriptor.proto";
enum Level { LOW = 0; HIGH = 5; }
message Rule { optional string name = 1; repeated sint64 limits = 2 [packed = true]; optional Rule inner = 3; optional Level level = 4;
  optional bytes raw = 5; optional float ratio = 6; map<string, int32> counts = 7; optional google.protobuf.Any any = 8;
  optional group Part = 9 { optional bool on = 1; } extensions 100 to 199; }
extend Rule { optional fixed64 mask = 100; }
${"File Message Field Oneof Enum EnumValue Service Method ExtensionRange"
  .split(" ")
  .map((kind) => {
    const fields = `optional Rule #_rule = 50001; repeated string #_tags = 50002; optional double #_scale = 50003;
      optional Level #_level = 50004; optional int32 #_draft = 50005 [retention = RETENTION_SOURCE];`;
    return `extend google.protobuf.${kind}Options { ${fields.replaceAll("#", kind.toLowerCase())} }`;
  })
  .join("\n")}`;

const KEYS = "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split(" ");
const SCALARS = [...KEYS, "float", "double", "bytes"];
const BUILT_IN = "Timestamp Duration BytesValue Int64Value FieldMask Struct Any".split(" ");
const IMPORTS = "timestamp duration wrappers field_mask struct any".split(" ");
const STRINGS = [
  '""',
  '"ab"',
  '"é😀"',
  `'a"b' "\\n\\x41"`,
  '"\\303\\251\\0"',
  '"\\u00e9\\U0001F600"',
  '"0x10"',
  '"//\\\\"',
];
const BYTES = [...STRINGS, '"\\377\\001a"'];
const FLOATS = [
  "1.50",
  "-0.0",
  ".5",
  "1e-7",
  "1e22",
  "0.1",
  "3",
  "- 2.5e+3",
  "inf",
  "-inf",
  "nan",
  "0.30000000000000004",
];
const GAPS = [" ", " ", "\n", "\r\n", "\t", " /* } */ ", " // message X {\n"];

interface Type {
  readonly name: string;
  /** Full name, with a leading dot. */
  readonly path: string;
  /** Null for an enum. */
  readonly nested: Type[] | null;
}

/** Returns a random valid .proto file in the package `seedN`, which imports `units.proto`. */
export function generateProto(seed: number): string {
  return new Generator(seed).file();
}

class Generator {
  private readonly random: SeededRandom;
  private readonly dialect: string;
  private readonly hasEdition: boolean;
  private readonly scope: string;
  private readonly types: Type[] = [];
  private readonly extendable: Type[] = [];
  private count = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.dialect = ["proto2", "proto3", "2023", "2024"][seed % 4];
    this.hasEdition = !this.dialect.startsWith("proto");
    this.scope = `.seed${seed}${this.random.pick(["", ".v1"])}`;
  }

  file(): string {
    const { random, dialect, hasEdition, scope } = this;
    const features = hasEdition
      ? [
          ...this.some(0.4, "features.field_presence = IMPLICIT", "features.repeated_field_encoding = EXPANDED"),
          ...this.some(0.3, "features.message_encoding = DELIMITED", "features.(pb.cpp).legacy_closed_enum = false"),
        ]
      : [];
    const options = [
      ...features,
      ...this.some(0.3, 'java_package = "a.b"', "optimize_for = CODE_SIZE"),
      ...this.custom("file"),
    ];
    const declarations = this.declareTypes(scope, 2).map((each) => this.type(each));
    const [input, output] = [0, 1].map(
      () => `(${random.pick(["", "stream "])}${this.reference(scope, this.pickMessage())})`,
    );
    const method = `rpc Get${input} returns ${output} { ${this.statements(["deprecated = true", ...this.custom("method")])} }`;
    const text = [
      hasEdition ? `edition = "${dialect}";` : `syntax = '${dialect}';`,
      `package ${scope.slice(1)};`,
      `import ${random.pick(["", "public", dialect === "2024" ? "" : "weak"])} "units.proto";`,
      ...[...IMPORTS, "cpp_features"].map((name) => `import "google/protobuf/${name}.proto";`),
      ...random.shuffle([
        this.statements(options),
        ...declarations,
        ...this.extend(scope),
        ...this.some(0.3, `service Shop { ${this.statements(this.custom("service"))} ${method} }`),
      ]),
    ].join("\n");
    return random.pick(["", "\ufeff"]) + text.replace(/(?<=[;{]) /g, () => random.pick(GAPS));
  }

  /** Invents the types of a scope. Their names recur in other scopes, so that they hide each other. */
  private declareTypes(scope: string, depth: number): Type[] {
    const { random } = this;
    const names = random.shuffle(["Item", "Order", "Line", "Kind"]).slice(0, random.below(4) + Number(depth === 2));
    return names.map((name, at) => {
      const path = `${scope}.${name}`;
      const isEnum = at > 0 && random.chance(0.3);
      const type = { name, path, nested: isEnum ? null : depth > 0 ? this.declareTypes(path, depth - 1) : [] };
      this.types.push(type);
      return type;
    });
  }

  private type(type: Type): string {
    const { random } = this;
    const visibility = this.dialect === "2024" ? random.pick(["", "export ", "local "]) : "";
    if (type.nested === null) return `${visibility}enum ${type.name} { ${this.enumBody()} }`;
    const parts = [
      ...type.nested.map((each) => this.type(each)),
      ...this.times(5, () => this.field(type.path, "message")),
      ...this.times(2, () => this.map(type.path)),
      ...this.times(1, () => {
        const members = [this.field(type.path, "oneof"), ...this.times(2, () => this.field(type.path, "oneof"))];
        return `oneof choice${++this.count} { ${this.statements(this.custom("oneof"))} ${members.join(" ")} }`;
      }),
      this.statements([...this.some(0.1, "deprecated = true"), ...this.custom("message")]),
      ...this.some(
        0.2,
        "reserved 9000, 0x2400 to 9300;",
        `reserved ${this.hasEdition ? "old, older" : '"old", "older"'};`,
      ),
      ...this.extend(type.path),
    ];
    if (this.dialect !== "proto3" && random.chance(0.3)) {
      parts.push(`extensions 20000 to 29999, 30005 to max ${this.brackets(this.custom("extensionrange"))};`);
      this.extendable.push(type);
    }
    return `${visibility}message ${type.name} { ${random.shuffle(parts).join(" ")} }`;
  }

  private enumBody(): string {
    const value = (number: string): string =>
      `V${++this.count}X = ${number} ${this.brackets(this.custom("enumvalue"))};`;
    const alias = this.random.chance(0.2) ? `option allow_alias = true; ${value("7")}` : "";
    const reserved = this.some(0.2, "reserved -5 to -3, 100 to max;");
    return `${value("0")} ${value("7")} ${value("-1")} ${alias} ${reserved} ${this.statements(this.custom("enum"))}`;
  }

  private extend(scope: string): string[] {
    if (this.extendable.length === 0 || this.random.chance(0.7)) return [];
    const fields = [this.field(scope, "extend"), ...this.times(1, () => this.field(scope, "extend"))];
    return [`extend ${this.reference(scope, this.random.pick(this.extendable))} { ${fields.join(" ")} }`];
  }

  private field(scope: string, within: "message" | "oneof" | "extend"): string {
    const { random, dialect, hasEdition } = this;
    const labels = dialect === "proto2" ? ["optional", "optional"] : ["", hasEdition ? "" : "optional"];
    let label = within === "oneof" ? "" : random.pick([...labels, "repeated"]);
    const isPlain = within === "message" && label !== "repeated";
    const number = ++this.count + (within === "extend" ? 20000 : 0);
    const options = [...this.some(0.1, "deprecated = true"), ...this.custom("field")];
    if (dialect === "proto2" && random.chance(0.15))
      return `${label} group Part${number} = ${number} ${this.brackets(options)} { ${this.field(scope, "message")} }`;
    const [type, kind] = this.valueType(scope);
    if (within !== "extend") options.push(...this.some(0.1, `json_name = "named${number}"`));
    if (label === "repeated" && kind !== "message" && type !== "string" && type !== "bytes" && random.chance(0.4))
      options.push(
        hasEdition
          ? `features.repeated_field_encoding = ${random.pick(["PACKED", "EXPANDED"])}`
          : `packed = ${random.chance(0.5)}`,
      );
    if (hasEdition && kind === "message" && random.chance(0.3))
      options.push(`features = { message_encoding: ${random.pick(["DELIMITED", "LENGTH_PREFIXED"])} }`);
    if (isPlain && kind === "scalar" && dialect !== "proto3" && random.chance(0.5)) {
      const presence = random.pick(["EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"]);
      if (hasEdition) options.push(`features.field_presence = ${presence}`);
      else if (presence === "LEGACY_REQUIRED") label = "required";
      if (presence !== "IMPLICIT") options.push(`default = ${this.literal(type)}`);
    }
    return `${label} ${type} ${this.fieldName(number)} = ${number} ${this.brackets(options)};`;
  }

  private map(scope: string): string {
    const [key, [value], number] = [this.random.pick(KEYS), this.valueType(scope), ++this.count];
    const features = this.hasEdition && key === "string" ? this.some(0.5, "features.utf8_validation = NONE") : [];
    const options = this.brackets([...features, ...this.custom("field")]);
    return `map<${key}, ${value}> ${this.fieldName(number)} = ${number} ${options};`;
  }

  private fieldName(number: number): string {
    const odd = this.dialect === "2024" ? [] : ["camelCase#", "_lead#", "two__gaps_#_"];
    return this.random.pick(["by_id#", "message#", ...odd]).replace("#", String(number));
  }

  private valueType(scope: string): [name: string, kind: "scalar" | "enum" | "message"] {
    const { random } = this;
    if (random.chance(0.5)) return [random.pick(SCALARS), "scalar"];
    if (random.chance(0.25)) return [`google.protobuf${random.pick([".", " .\n"])}${random.pick(BUILT_IN)}`, "message"];
    const type = random.pick(this.types);
    return [this.reference(scope, type), type.nested === null ? "enum" : "message"];
  }

  private pickMessage(): Type {
    return this.random.pick(this.types.filter(({ nested }) => nested !== null));
  }

  /** Returns one of the names by which `scope` can refer to a type. */
  private reference(scope: string, { path }: Type): string {
    const parts = path.slice(this.scope.length + 1).split(".");
    const relative = parts.slice(this.random.below(parts.length));
    const outer = (at: string): string => at.slice(0, at.lastIndexOf("."));
    for (let at = scope; at.length >= this.scope.length; at = outer(at))
      if (this.types.some((each) => each.path === `${at}.${relative[0]}`))
        return [at, ...relative].join(".") === path ? relative.join(".") : path;
    return path.slice(1);
  }

  private literal(type: string): string {
    const { random } = this;
    if (type === "string" || type === "bytes") return random.pick(type === "string" ? STRINGS : BYTES);
    if (type === "float" || type === "double") return random.pick(FLOATS);
    if (type === "bool") return String(random.chance(0.5));
    return random.pick([
      "0",
      "017",
      "0x7F",
      type.endsWith("64") ? "9007199254740993" : "1",
      /^[uf]/.test(type) ? "3" : "-3",
    ]);
  }

  private custom(kind: string): string[] {
    const { random } = this;
    if (random.chance(0.8)) return [];
    const name = (suffix: string): string => `(${random.pick(["acme", ".acme"])}.${kind}_${suffix})`;
    const rule = random.chance(0.5)
      ? [`${name("rule")} = ${this.rule(1)}`]
      : [`${name("rule")}.inner.raw = ${this.literal("bytes")}`, `${name("rule")}.(acme.mask) = 0xFFFFFFFFFFFFFFFF`];
    return [
      ...(random.chance(0.5) ? rule : []),
      ...this.times(2, () => `${name("tags")} = ${this.literal("string")}`),
      ...this.some(
        0.3,
        `${name("scale")} = ${this.literal("double")}`,
        `${name("level")} = HIGH`,
        `${name("draft")} = 1`,
      ),
    ];
  }

  private rule(depth: number): string {
    const { random } = this;
    const members = this.some(
      0.4,
      `name: ${this.literal("string")}`,
      "limits: [1, -2] limits: 0x10",
      "level: HIGH",
      `ratio: ${this.literal("float")}`,
      'counts { key: "a" value: 1 }',
      "Part < on: t >",
      "[acme.mask]: 7",
      'any { [type.googleapis.com/acme.Rule] { name: "packed" } }',
      ...(depth > 0 ? [`inner ${this.rule(depth - 1)}`] : []),
    );
    return `{ ${random.shuffle(members).join(random.pick([" ", ", ", "; "]))} }`;
  }

  private statements(options: readonly string[]): string {
    return options.map((each) => `option ${each};`).join(" ");
  }

  private brackets(options: readonly string[]): string {
    return options.length === 0 ? "" : `[${options.join(", ")}]`;
  }

  private some(probability: number, ...items: string[]): string[] {
    return items.filter(() => this.random.chance(probability));
  }

  private times(most: number, item: () => string): string[] {
    return Array.from({ length: this.random.below(most + 1) }, item);
  }
}
