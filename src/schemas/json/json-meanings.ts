import { Comparison, type Conflict, conflict } from "../comparison.ts";
import { describeJson, type Json } from "../json-tree.ts";
import { unlessInvalid } from "../limits.ts";
import { changeOfMeaning, connectMeaning, connectNarrowing, type Meaning } from "../meanings.ts";
import { applying, type SchemaNode, type Subschema } from "./json-nodes.ts";
import { BOUNDS, canonicalText, itemKeywords, type JsonSchemaFile } from "./json-shapes.ts";

/** The schemas that are declared for one value. Equal lists are the same object. */
type Place = readonly Subschema[];

/** The schemas that apply to a value if it takes one of the alternatives. */
interface Variant {
  readonly nodes: readonly SchemaNode[];
  readonly types: readonly Json[];
  readonly properties: ReadonlyMap<string, Subschema[]>;
  /** The schemas of items and of undeclared properties, by index, pattern or keyword. */
  readonly others: ReadonlyMap<string, Subschema[]>;
  /** The properties that have only one value, which tells alternatives apart. */
  readonly tags: ReadonlyMap<string, string>;
  /** Text that is equal for variants with the same types, properties and tags. */
  readonly signature: string;
}

/** Common keywords that neither give a value a meaning, nor contain schemas. */
const PLAIN_KEYWORDS = new Set(["type", "description", "const", "enum", "pattern", ...Object.values(BOUNDS).flat()]);
/** For each format, the formats that read all its values in the same way. */
const WIDER_FORMATS = new Map<string, readonly string[]>(
  Object.entries({
    email: ["idn-email"],
    hostname: ["idn-hostname"],
    uri: ["uri-reference", "iri", "iri-reference"],
    url: ["uri", "uri-reference", "iri", "iri-reference"],
    iri: ["iri-reference"],
    "uri-reference": ["iri-reference"],
    uuid4: ["uuid"],
    int8: ["int16", "int32", "int64"],
    int16: ["int32", "int64"],
    int32: ["int64"],
    float: ["double"],
  }),
);
const EXAMPLES = new Map(
  Object.entries({
    date: '"2026-01-31"',
    "date-time": '"2026-01-31T09:30:00Z"',
    time: '"09:30:00Z"',
    duration: '"P1D"',
    email: '"ada@example.com"',
    ipv4: '"192.0.2.1"',
    ipv6: '"2001:db8::1"',
    uri: '"https://example.com"',
    uuid: '"123e4567-e89b-12d3-a456-426614174000"',
    int64: "5000000000",
    double: "16777217",
  }),
);

/** Finds the values whose format, encoding, default or type in Kafka Connect changes. Validation ignores most of them. */
export function jsonMeaningChanges(
  reader: JsonSchemaFile,
  writer: JsonSchemaFile,
  isReaderNewer: boolean,
): Iterable<Conflict> {
  return new JsonMeanings(isReaderNewer).compare([reader.node], [writer.node]);
}

class JsonMeanings extends Comparison<Place> {
  private readonly isReaderNewer: boolean;
  private readonly ids = new Map<Subschema, number>();
  private readonly places = new Map<string, Place>();
  private readonly variants = new Map<Place, Variant[]>();

  constructor(isReaderNewer: boolean) {
    super();
    this.isReaderNewer = isReaderNewer;
  }

  protected *conflicts(reader: Place, writer: Place): Iterable<Conflict> {
    if (reader.every(isPlain) && writer.every(isPlain)) return;
    const readers = this.variantsOf(reader);
    const bySignature = Map.groupBy(readers, ({ signature }) => signature);
    for (const [at, written] of this.variantsOf(writer).entries()) {
      const reads = (read: Variant): boolean => this.variantConflicts(read, written).next().done === true;
      // Most alternatives keep their position and their properties, which saves the search.
      const same = readers.at(at);
      if (same && mayRead(same, written) && sharedNames(same, written) === written.properties.size && reads(same))
        continue;
      const candidates = bySignature.get(written.signature) ?? this.mostSimilar(readers, written);
      if (candidates.length > 0 && !candidates.some(reads)) return yield* this.variantConflicts(candidates[0], written);
    }
  }

  private *variantConflicts(read: Variant, written: Variant): Generator<Conflict> {
    this.budget.spend(1 + written.others.size + written.properties.size / 4);
    const change =
      changeOfMeaning(meaningOf(read), meaningOf(written), this.isReaderNewer) ??
      connectNarrowing(keywordOf(read.nodes, "connect.type"), keywordOf(written.nodes, "connect.type")) ??
      annotationChange(read.nodes, written.nodes);
    if (change !== null) yield conflict(change);
    const required = new Set(written.nodes.flatMap((node) => node.keywords.get("required") ?? []));
    for (const kind of ["properties", "others"] as const)
      for (const [name, schemas] of written[kind]) {
        const partners = read[kind].get(name);
        if (partners === undefined) continue;
        yield* this.compareAt(name, this.placeOf(partners), this.placeOf(schemas));
        if (kind === "others" || required.has(name)) continue;
        const [now, before] = [partners, schemas].map((each) => keywordOf(applying(each, false), "default"));
        if (now !== undefined && before !== undefined && canonicalText(now) !== canonicalText(before))
          yield conflict(
            `the default changes, so an omitted ${describeJson(before)} becomes ${describeJson(now)}`,
            name,
          );
      }
  }

  /** Returns the variants that may read the values of `written`, and share the most properties with it. */
  private mostSimilar(readers: readonly Variant[], written: Variant): Variant[] {
    this.budget.spend((readers.length * (1 + written.properties.size)) / 8);
    const possible = readers.filter((each) => mayRead(each, written));
    const byShared = Map.groupBy(possible, (each) => sharedNames(each, written));
    return byShared.get(Math.max(...byShared.keys())) ?? [];
  }

  private placeOf(schemas: Place): Place {
    const key = schemas.map((each) => this.ids.getOrInsert(each, this.ids.size)).join();
    return this.places.getOrInsert(key, schemas);
  }

  private variantsOf(place: Place): Variant[] {
    const expand = (schemas: Place, inherited: readonly SchemaNode[], outer: readonly SchemaNode[]): Variant[] => {
      const own = applying(schemas, false).filter((node) => !outer.includes(node));
      const [nodes, seen] = [inherited, outer].map((each) => [...own, ...each]);
      this.budget.spend(1 + seen.length / 8);
      const choices = own.flatMap((node) => unlessInvalid(() => [...node.schemas("anyOf"), ...node.schemas("oneOf")]));
      const branches = own.flatMap((node) =>
        unlessInvalid(() => ["then", "else"].filter((key) => node.has(key)).map((key) => node.schema(key))),
      );
      const expandAll = (all: Place, base: readonly SchemaNode[]): Variant[] =>
        all.flatMap((each) => this.budget.descend(() => expand([each], base, seen)));
      // A condition's branch only adds to the schemas around it, which are compared on their own.
      const inner = [...expandAll(choices, nodes), ...expandAll(branches, [])];
      if (choices.length > 0) return inner;
      const variant = toVariant(nodes);
      this.budget.spend(variant.others.size + variant.properties.size / 4);
      return [variant, ...inner];
    };
    return this.variants.getOrInsertComputed(place, () => expand(place, [], []));
  }
}

function isPlain(schema: Subschema): boolean {
  return typeof schema === "boolean" || PLAIN_KEYWORDS.isSupersetOf(schema.keywords);
}

function mayRead({ types, tags }: Variant, written: Variant): boolean {
  return (
    (types.length === 0 || written.types.length === 0 || types.some((each) => written.types.includes(each))) &&
    written.tags.entries().every(([name, value]) => (tags.get(name) ?? value) === value)
  );
}

function sharedNames(read: Variant, written: Variant): number {
  return written.properties.keys().reduce((count, name) => count + Number(read.properties.has(name)), 0);
}

function toVariant(nodes: readonly SchemaNode[]): Variant {
  const collect = (of: (node: SchemaNode) => [string, Subschema][]): Map<string, Subschema[]> => {
    const found = new Map<string, Subschema[]>();
    for (const node of nodes)
      for (const [name, each] of unlessInvalid(() => of(node))) found.getOrInsert(name, []).push(each);
    return found;
  };
  const properties = collect((node) => node.namedSchemas("properties"));
  const others = collect((node) => {
    const [tuple, rest] = itemKeywords(node);
    const keywords = [rest, "additionalProperties", "unevaluatedProperties", "unevaluatedItems"];
    return [
      ...node.namedSchemas("patternProperties"),
      ...node.schemas(tuple).map((each, at): [string, Subschema] => [String(at), each]),
      ...keywords.filter((key) => node.has(key)).map((key): [string, Subschema] => [key, node.schema(key)]),
    ];
  });
  const tags = new Map<string, string>();
  for (const [name, schemas] of properties) {
    const declared = applying(schemas, false);
    const values = [keywordOf(declared, "enum") ?? []].flat();
    const tag = keywordOf(declared, "const") ?? (values.length === 1 ? values[0] : undefined);
    if (tag !== undefined) tags.set(name, canonicalText(tag));
  }
  const types = [keywordOf(nodes, "type") ?? []].flat().map((type) => (type === "integer" ? "number" : type));
  const signature = JSON.stringify([types.toSorted(), [...properties.keys()].sort(), [...tags].sort()]);
  return { nodes, types, properties, others, tags, signature };
}

/** Kafka Connect's converter puts the name of a logical type into the title. */
function meaningOf({ nodes }: Variant): Meaning | undefined {
  return nodes.map(({ keywords }) => connectMeaning(keywords.get("title"), keywords)).find(Boolean);
}

/** A new version may name a format that the values have always had, or drop one, because the text stays the same. */
function annotationChange(reader: readonly SchemaNode[], writer: readonly SchemaNode[]): string | null {
  for (const keyword of ["format", "contentMediaType", "contentEncoding"]) {
    const [read, written] = [reader, writer].map((nodes) => keywordOf(nodes, keyword));
    const [now, before] = [read, written].map((each) => (typeof each === "string" ? each : undefined));
    if (now === before) continue;
    if (keyword === "contentEncoding")
      return `contentEncoding ${before ?? "none"} is read as ${now ?? "none"}, so "cafe" stands for other bytes`;
    if (now === undefined || before === undefined || WIDER_FORMATS.get(before)?.includes(now)) continue;
    const example = EXAMPLES.get(before) ?? `a value in ${before}`;
    return `${keyword} ${before} is read as ${now}, so ${example} gets another meaning, or none`;
  }
  return null;
}

function keywordOf(nodes: readonly SchemaNode[], keyword: string): Json | undefined {
  return nodes.find((node) => node.has(keyword))?.keywords.get(keyword);
}
