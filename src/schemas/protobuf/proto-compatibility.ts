import { type Conflict, conflict } from "../comparison.js";
import { containersOf, isMapEntry, type MessageType, type ProtoSchema } from "./proto-schema.js";
import { type Field, fieldsByOneof, SCALAR_TYPES } from "./proto-tree.js";

/** For each scalar type that shares its encoding with another, the first type of that group. */
const SAME_ENCODING: Readonly<Record<string, string>> = {
  int64: "int32",
  uint32: "int32",
  uint64: "int32",
  bool: "int32",
  sint64: "sint32",
  sfixed32: "fixed32",
  sfixed64: "fixed64",
  bytes: "string",
};

/** A field and its encoding: a scalar type, or the absolute name of a message. */
type EncodedField = Field & { readonly encoding: string };

/** Yields the reasons why `reader` cannot read the messages of `writer`. Fields are matched by number. */
export function* protoConflicts(reader: ProtoSchema, writer: ProtoSchema): Iterable<Conflict> {
  if (reader.file.package !== writer.file.package) {
    yield conflict(
      `the package is "${reader.file.package}" for the reader, but "${writer.file.package}" for the writer`,
    );
    return;
  }
  const declared = containersOf(writer.file).filter(([, each]) => "fields" in each && !isMapEntry(each));
  // The set grows by the imported messages that both schemas use.
  const names = new Set(declared.map(([name]) => name));
  for (const name of names) {
    const [read, written] = [reader.find(name), writer.find(name)];
    if (read === written || written === undefined || !("message" in written)) continue;
    if (read === undefined || !("message" in read)) yield conflict("the reader lacks this message", name);
    else
      for (const { reason, path } of fieldConflicts(fieldsOf(reader, read), fieldsOf(writer, written), names))
        yield conflict(reason, name, ...path);
  }
}

function fieldsOf(schema: ProtoSchema, { name, message }: MessageType): Map<number, EncodedField> {
  const encodingOf = (type: string): string => {
    if (SCALAR_TYPES.has(type)) return scalarEncoding(type);
    const found = schema.resolve(name, type);
    return "message" in found ? `.${found.name}` : "int32";
  };
  const fields = message.fields.map((each) => schema.asMap(name, each));
  return new Map(fields.map((each) => [each.number, { ...each, encoding: encodingOf(each.type) }]));
}

function* fieldConflicts(
  reader: ReadonlyMap<number, EncodedField>,
  writer: ReadonlyMap<number, EncodedField>,
  usedMessages: Set<string>,
): Iterable<Conflict> {
  const [readOneofs, writtenOneofs] = [reader, writer].map((each) => fieldsByOneof([...each.values()]));
  for (const [number, written] of writer) {
    const read = reader.get(number);
    if (read !== undefined && read.oneof === written.oneof) {
      const reason = changeOf(read, written);
      if (reason !== null) yield conflict(reason, read.name);
      else if (read.encoding.startsWith(".")) usedMessages.add(read.encoding.slice(1));
    } else if (written.label === "required") yield conflict("only the writer requires this field", written.name);
    else if (written.oneof !== undefined && readOneofs.has(written.oneof))
      yield conflict(`the reader's oneof ${written.oneof} lacks this field`, written.name);
  }
  const wasPlain = ({ number }: Field): boolean => writer.has(number) && writer.get(number)?.oneof === undefined;
  for (const read of reader.values())
    if (read.label === "required" && !wasPlain(read)) yield conflict("only the reader requires this field", read.name);
  for (const [oneof, fields] of readOneofs) {
    const moved = fields.filter(wasPlain);
    if (oneof !== undefined && moved.length > (writtenOneofs.has(oneof) ? 0 : 1))
      yield conflict(`the writer may set it together with another field of the reader's oneof ${oneof}`, moved[0].name);
  }
}

/** Returns the reason why a field cannot be read, or null if it can. */
function changeOf(read: EncodedField, written: EncodedField): string | null {
  const shown = ({ keyType, type }: Field): string => (keyType === undefined ? type : `map<${keyType}, ${type}>`);
  if (read.encoding !== written.encoding || scalarEncoding(read.keyType) !== scalarEncoding(written.keyType))
    return `${shown(written)} cannot be read as ${shown(read)}`;
  const isNumeric = read.encoding !== "string" && !read.encoding.startsWith(".");
  const isRelabelled = read.label !== "" && written.label !== "" && read.label !== written.label;
  return isNumeric && isRelabelled ? `it is ${read.label} for the reader, but ${written.label} for the writer` : null;
}

function scalarEncoding(type = ""): string {
  return SAME_ENCODING[type] ?? type;
}
