import { type Conflict, conflict } from "../comparison.ts";
import { AvroComparison } from "./avro-compatibility.ts";
import { logicalTypeOf } from "./avro-logical-types.ts";
import type { AvroType } from "./avro-types.ts";
import { decimalOf } from "./avro-values.ts";

/** Finds the values whose logical type changes. Avro's libraries and Confluent's registry ignore such changes. */
export class AvroMeanings extends AvroComparison {
  protected override *conflicts(reader: AvroType, writer: AvroType): Iterable<Conflict> {
    if (writer.kind === "union") {
      for (const branch of writer.branches) yield* this.compare(reader, branch);
    } else if (reader.kind === "union") {
      const candidates = reader.branches.filter((each) => this.matches(each, writer));
      const branch = candidates.find(({ kind }) => kind === writer.kind) ?? candidates[0];
      if (branch !== undefined) yield* this.compare(branch, writer);
    } else if ("element" in reader && "element" in writer) {
      yield* this.compare(reader.element, writer.element);
    } else if (reader.kind === "record" && writer.kind === "record") {
      for (const field of reader.fields.values()) {
        const written = this.writtenField(field, writer);
        if (written !== undefined) yield* this.compareAt(field.name, field.type, written.type);
      }
    } else if (this.matches(reader, writer)) {
      const [now, before] = [reader, writer].map(meaningOf);
      if (now === undefined || before === undefined || now === before) return;
      const scale = decimalOf(reader)?.scale;
      const effect =
        scale !== undefined && scale === decimalOf(writer)?.scale
          ? "a reader with one version may reject records of the other"
          : "a reader with one version gets wrong values from records of the other";
      yield conflict(`changes from ${before} to ${now}, so ${effect}`);
    }
  }
}

function meaningOf(type: AvroType): string | undefined {
  const decimal = decimalOf(type);
  if (decimal !== null) return `decimal(${decimal.precision}, ${decimal.scale})`;
  return type.kind === "union" || !logicalTypeOf(type) ? undefined : String(type.properties.get("logicalType"));
}
