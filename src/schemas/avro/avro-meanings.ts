import { type Conflict, conflict } from "../comparison.ts";
import type { Json } from "../json-tree.ts";
import { changeOfMeaning, connectMeaning, connectNarrowing, type Meaning } from "../meanings.ts";
import { AvroComparison } from "./avro-compatibility.ts";
import { decimalOf } from "./avro-layout.ts";
import type { AvroFile } from "./avro-parser.ts";
import { type AvroType, type AvroUnion, typeName } from "./avro-types.ts";

/** Finds the values whose logical type, or whose type in Kafka Connect, changes. */
export function avroMeaningChanges(reader: AvroFile, writer: AvroFile, isReaderNewer: boolean): Iterable<Conflict> {
  return new AvroMeanings(isReaderNewer).compare(reader.root, writer.root);
}

class AvroMeanings extends AvroComparison {
  private readonly isReaderNewer: boolean;

  constructor(isReaderNewer: boolean) {
    super();
    this.isReaderNewer = isReaderNewer;
  }

  protected override *conflicts(reader: AvroType, writer: AvroType): Iterable<Conflict> {
    if (writer.kind === "union") {
      for (const branch of writer.branches) yield* this.compare(reader, branch);
    } else if (reader.kind === "union") {
      const candidates = reader.branches.filter((each) => this.matches(each, writer));
      const branch =
        candidates.find((each) => typeName(each) === typeName(writer)) ??
        candidates.find(({ kind }) => kind === writer.kind) ??
        candidates[0];
      if (branch !== undefined) yield* this.compare(branch, writer);
    } else if ("element" in reader && "element" in writer) {
      yield* this.compare(reader.element, writer.element);
    } else if (reader.kind === "record" && writer.kind === "record") {
      for (const field of reader.fields.values()) {
        const written = this.writtenField(field, writer);
        if (written !== undefined) yield* this.compareAt(field.name, field.type, written.type);
      }
    } else if (this.matches(reader, writer)) {
      const change =
        changeOfMeaning(meaningOf(reader), meaningOf(writer), this.isReaderNewer) ??
        connectNarrowing(connectType(reader), connectType(writer));
      if (change !== null) yield conflict(change);
    }
  }
}

/** An unknown logical type counts too, because applications add their own. */
function meaningOf(type: Exclude<AvroType, AvroUnion>): Meaning | undefined {
  const name = type.properties.get("logicalType");
  if (typeof name === "string") return { name, ...decimalOf(type) };
  return connectMeaning(type.properties.get("connect.name"), type.properties);
}

function connectType({ kind, properties }: Exclude<AvroType, AvroUnion>): Json | undefined {
  return properties.get("connect.type") ?? (kind === "int" ? "int32" : undefined);
}
