import { Comparison, type Conflict, conflict } from "../comparison.ts";
import { type AvroEnum, type AvroField, type AvroRecord, type AvroType, shortName, typeName } from "./avro-types.ts";

/** The other types that a reader of each type accepts. */
const PROMOTED_FROM: Partial<Record<AvroType["kind"], readonly string[]>> = {
  long: ["int"],
  float: ["int", "long"],
  double: ["int", "long", "float"],
  string: ["bytes"],
  bytes: ["string"],
};

/** Applies the rules of schema resolution in Avro's specification. */
export class AvroComparison extends Comparison<AvroType> {
  protected *conflicts(reader: AvroType, writer: AvroType): Iterable<Conflict> {
    if (writer.kind === "union") {
      for (const branch of writer.branches) yield* this.compare(reader, branch);
    } else if (reader.kind === "union") {
      const candidates = reader.branches.filter((branch) => this.matches(branch, writer));
      if (candidates.length === 0) yield conflict(`the reader's union has no branch for ${typeName(writer)}`);
      else if (!candidates.some((branch) => this.reads(branch, writer))) yield* this.compare(candidates[0], writer);
    } else if (!this.matches(reader, writer)) {
      yield conflict(`${typeName(writer)} cannot be read as ${typeName(reader)}`);
    } else if ("element" in reader && "element" in writer) {
      yield* this.compare(reader.element, writer.element);
    } else if (reader.kind === "fixed" && writer.kind === "fixed") {
      if (reader.size !== writer.size) yield conflict(`${writer.size} bytes cannot be read as ${reader.size} bytes`);
    } else if (reader.kind === "enum") yield* this.symbolConflicts(reader, writer as AvroEnum);
    else if (reader.kind === "record") yield* this.fieldConflicts(reader, writer as AvroRecord);
  }

  /** Returns whether the kinds and names of two types match, whatever they contain. */
  protected matches(reader: AvroType, writer: AvroType): boolean {
    this.budget.spend("aliases" in reader ? 1 + reader.aliases.length : 1);
    if (reader.kind !== writer.kind) return PROMOTED_FROM[reader.kind]?.includes(writer.kind) ?? false;
    if (!("name" in reader && "name" in writer)) return true;
    return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name);
  }

  /** Returns the writer's field from which a reader's field gets its value. */
  protected writtenField(field: AvroField, writer: AvroRecord): AvroField | undefined {
    this.budget.spend(1 + field.aliases.length);
    return [field.name, ...field.aliases].map((name) => writer.fields.get(name)).find(Boolean);
  }

  private *symbolConflicts(reader: AvroEnum, writer: AvroEnum): Iterable<Conflict> {
    if (reader.default !== undefined) return;
    this.budget.spend(reader.symbols.length + writer.symbols.length);
    const known = new Set(reader.symbols);
    for (const symbol of writer.symbols)
      if (!known.has(symbol)) yield conflict(`the reader's enum ${reader.name} lacks ${symbol} and has no default`);
  }

  private *fieldConflicts(reader: AvroRecord, writer: AvroRecord): Iterable<Conflict> {
    for (const field of reader.fields.values()) {
      const written = this.writtenField(field, writer);
      if (written !== undefined) yield* this.compareAt(field.name, field.type, written.type);
      else if (field.default === undefined)
        yield conflict("the writer lacks this field, and the reader has no default for it", field.name);
    }
  }
}
