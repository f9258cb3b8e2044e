import { type Conflict, conflict } from "../comparison.ts";
import { Budget, scopeOf } from "../limits.ts";
import { type FieldFeatures, fieldFeatures, isClosedEnum } from "./proto-features.ts";
import { containersOf, type Field, fieldsByOneof, isMapEntry, type ProtoFile, SCALAR_TYPES } from "./proto-tree.ts";
import type { EnumType, MessageType, ProtoTypes } from "./proto-types.ts";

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

export interface EncodedField extends Field, FieldFeatures {
  /** A scalar type, or a message's name without its package, after a dot. */
  readonly encoding: string;
  readonly messageType: MessageType | undefined;
  readonly enumType: EnumType | undefined;
}

export interface MessageFields extends MessageType {
  readonly fields: ReadonlyMap<number, EncodedField>;
}

type Fields = MessageFields["fields"];

/** Yields the reasons why `reader` cannot read the messages of `writer`. Fields are matched by number. */
export function* protoConflicts(reader: ProtoTypes, writer: ProtoTypes): Iterable<Conflict> {
  if (reader.file.package !== writer.file.package) {
    yield conflict(
      `the package is "${reader.file.package}" for the reader, but "${writer.file.package}" for the writer`,
    );
    return;
  }
  for (const [read, written] of messagePairs(reader, writer, new Budget())) {
    if (read === undefined) yield conflict("the reader lacks this message", written.name);
    else
      for (const { reason, path } of fieldConflicts(read.fields, written.fields))
        yield conflict(reason, written.name, ...path);
  }
}

/** Yields each message that `writer` declares or uses, with the one that reads it, if there is one. */
export function* messagePairs(
  reader: ProtoTypes,
  writer: ProtoTypes,
  budget: Budget,
): Iterable<[read: MessageFields | undefined, written: MessageFields]> {
  const declared = containersOf(writer.file).filter(([, each]) => "fields" in each && !isMapEntry(each));
  // The map grows by the imported messages that both schemas use.
  const pairs = new Map(declared.map(([name]) => [`${name} ${name}`, [reader.find(name), writer.find(name)]]));
  for (const [read, written] of pairs.values()) {
    if (read === written || written === undefined || !("message" in written)) continue;
    const fields = fieldsOf(writer, written);
    const partner = read !== undefined && "message" in read ? { ...read, fields: fieldsOf(reader, read) } : undefined;
    budget.spend(1 + (partner?.fields.size ?? 0) + fields.size);
    yield [partner, { ...written, fields }];
    for (const [number, field] of fields) {
      const other = partner?.fields.get(number);
      if (other?.messageType && field.messageType && changeOf(other, field) === null)
        pairs.set(`${other.messageType.name} ${field.messageType.name}`, [other.messageType, field.messageType]);
    }
  }
}

/** Returns the fields and extensions of a message by number. */
function fieldsOf(schema: ProtoTypes, type: MessageType): Fields {
  const encoded = (scope: string, file: ProtoFile, declared: Field): [number, EncodedField] => {
    const field = schema.asMap(scope, declared);
    const target = SCALAR_TYPES.has(field.type) ? undefined : schema.resolve(scope, field.type);
    const [messageType, enumType] =
      target !== undefined && "message" in target ? [target, undefined] : [undefined, target];
    const encoding = messageType ? localName(messageType) : scalarEncoding(enumType ? "int32" : field.type);
    return [field.number, { ...field, ...fieldFeatures(file, field), encoding, messageType, enumType }];
  };
  return new Map([
    ...schema.extensionsOf(type.name).map(({ name, file, field }) => encoded(scopeOf(name), file, field)),
    ...type.message.fields.map((each) => encoded(type.name, type.file, each)),
  ]);
}

/** An imported message may move to another package. A built-in message keeps its full name. */
function localName({ name, file }: MessageType): string {
  return file.package !== "" && !/^(google|confluent)\./.test(name) ? name.slice(file.package.length) : `.${name}`;
}

function* fieldConflicts(reader: Fields, writer: Fields): Iterable<Conflict> {
  for (const [number, written] of writer) {
    const read = reader.get(number);
    if (written.isRequired && (read === undefined || read.oneof !== undefined))
      yield conflict("only the writer requires this field", written.name);
    if (read === undefined) continue;
    const reason = changeOf(read, written);
    if (reason !== null) yield conflict(reason, read.name);
  }
  for (const [number, read] of reader)
    if (read.isRequired && !writer.get(number)?.isRequired)
      yield conflict("only the reader requires this field", read.name);
  yield* oneofConflicts(reader, writer);
}

/** The names of oneofs are not in the data, so their fields are followed by number. */
function* oneofConflicts(reader: Fields, writer: Fields): Iterable<Conflict> {
  const [readOneofs, writtenOneofs] = [reader, writer].map((each) => fieldsByOneof([...each.values()]));
  for (const [oneof, fields] of writtenOneofs) {
    if (oneof === undefined) continue;
    const isKept = readOneofs.has(oneof);
    const lost = fields.find(({ number }) => (isKept ? reader.get(number)?.oneof !== oneof : !reader.has(number)));
    // A oneof may be removed or dissolved. Otherwise, the reader would take a lost field for an unset oneof.
    if (lost !== undefined && (isKept || fields.some(({ number }) => reader.get(number)?.oneof !== undefined)))
      yield conflict(`the reader lacks this field of the oneof ${oneof}`, lost.name);
  }
  for (const [oneof, fields] of readOneofs) {
    const [first, ...others] = fields.flatMap(({ number }) => writer.get(number) ?? []);
    const rival = others.find((each) => each.oneof === undefined || each.oneof !== first.oneof);
    if (oneof !== undefined && rival !== undefined)
      yield conflict(
        `the writer may set it together with ${first.name}, but the reader has both in the oneof ${oneof}`,
        rival.name,
      );
  }
}

/** Returns the reason why a field cannot be read, or null if it can. */
function changeOf(read: EncodedField, written: EncodedField): string | null {
  const shown = ({ keyType, type }: Field): string => (keyType === undefined ? type : `map<${keyType}, ${type}>`);
  if (read.encoding !== written.encoding || scalarEncoding(read.keyType) !== scalarEncoding(written.keyType))
    return `${shown(written)} cannot be read as ${shown(read)}`;
  if (read.encoding.startsWith(".") && read.isDelimited !== written.isDelimited)
    return `it is encoded as a group only for the ${read.isDelimited ? "reader" : "writer"}`;
  if (read.encoding === "string" || read.encoding.startsWith(".")) return null;
  if (written.isPacked && read.label !== "repeated") return "a packed list cannot be read as a single value";
  if (read.isRequired && read.enumType !== undefined && lacksValues(read.enumType, written.enumType))
    return `it is required, and the reader's closed enum ${read.type} lacks values that the writer has`;
  const isRelabelled = read.label !== "" && written.label !== "" && read.label !== written.label;
  return isRelabelled ? `it is ${read.label} for the reader, but ${written.label} for the writer` : null;
}

/** `written` is undefined if the writer's field is a plain number. */
function lacksValues(read: EnumType, written: EnumType | undefined): boolean {
  if (!isClosedEnum(read.file, read)) return false;
  const known = new Set(read.values.map(({ number }) => number));
  return (
    written === undefined ||
    !isClosedEnum(written.file, written) ||
    written.values.some(({ number }) => !known.has(number))
  );
}

function scalarEncoding(type = ""): string {
  return SAME_ENCODING[type] ?? type;
}
