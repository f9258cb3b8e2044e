import { type BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { qualifiedName, SchemaError, scopeOf } from "../limits.ts";
import { fieldFeatures } from "./proto-features.ts";
import {
  camelCase,
  compiledMessages,
  entryMessage,
  type Field,
  isMapEntry,
  type Message,
  optionText,
  type ProtoFile,
  SCALAR_TYPES,
} from "./proto-tree.ts";
import type { EnumType, MessageType, ProtoTypes } from "./proto-types.ts";

/** Maximum number of messages that are tried for a record's indexes. */
const MAX_CANDIDATES = 8;

export type IntegerType = `${"int" | "uint" | "sint" | "fixed" | "sfixed"}${32 | 64}`;
export type ScalarType = IntegerType | "float" | "double" | "bool" | "string" | "bytes";

/** A field with everything that its encoding depends on. */
export interface FieldLayout extends Field {
  readonly kind: "single" | "list" | "map";
  /** Type of each value. For a map, the message of its entries. */
  readonly target: ScalarType | EnumType | MessageType;
  readonly wireType: WireType;
  readonly isPacked: boolean;
  /** Whether the field's label, oneof or syntax make an absent value differ from the default. */
  readonly hasPresence: boolean;
}

export interface MessageLayout {
  readonly byNumber: ReadonlyMap<number, FieldLayout>;
  /** The message's extensions by number. Their names are like `[acme.unit]`. */
  readonly extensions: ReadonlyMap<number, FieldLayout>;
  /** Fields and extensions by their names in the schema and in Protobuf's JSON. */
  readonly byName: ReadonlyMap<string, FieldLayout>;
  /** The reason why records cannot have this message; undefined if they can. */
  readonly problem: string | undefined;
}

/** The encoding of a schema's messages, which the decoder and the encoder share. */
export class ProtoLayouts {
  private readonly schema: ProtoTypes;
  /** The file whose messages records refer to by index. */
  private readonly file: ProtoFile;
  private readonly layouts = new Map<Message, MessageLayout>();
  private readonly numberings = new Map<ProtoFile | Message, Message[][]>();
  private indexes: ReadonlyMap<string, readonly number[]> | undefined;

  constructor(schema: ProtoTypes) {
    this.schema = schema;
    // A file with a public import but no messages of its own stands for the imported file.
    this.file = schema.file.messages.length > 0 ? schema.file : (schema.imported.at(-1) ?? schema.file);
  }

  of(type: MessageType): MessageLayout {
    let layout = this.layouts.get(type.message);
    if (layout === undefined) {
      const fields = type.message.fields.map((each) => this.fieldLayout(type.name, type.file, each, type.message));
      const extensions = this.extensionLayouts(type);
      const jsonNames = fields.map((each) => [optionText(each, "json_name") ?? camelCase(each.name), each] as const);
      layout = {
        byNumber: new Map(fields.map((each) => [each.number, each])),
        extensions: new Map(extensions.map((each) => [each.number, each])),
        byName: new Map([...jsonNames, ...[...fields, ...extensions].map((each) => [each.name, each] as const)]),
        problem: problemOf(type),
      };
      this.layouts.set(type.message, layout);
    }
    return layout;
  }

  /** Returns the indexes that protoc gives each message, by its name, starting with the first message. */
  indexesByName(): ReadonlyMap<string, readonly number[]> {
    if (this.indexes !== undefined) return this.indexes;
    const found = new Map<string, number[]>();
    const visit = (scope: string, container: ProtoFile | Message, outer: readonly number[]): void => {
      const declared = new Set(container.messages);
      const numbered = [...compiledMessages(container).entries()].filter(([, each]) => !isMapEntry(each));
      for (const [at, message] of numbered.sort(([, a], [, b]) => Number(declared.has(b)) - Number(declared.has(a)))) {
        const name = qualifiedName(scope, message.name);
        found.set(name, [...outer, at]);
        visit(name, message, [...outer, at]);
      }
    };
    visit(this.file.package, this.file, []);
    this.indexes = found;
    return found;
  }

  /** Returns the file's message with this full name, or its first message if `name` is null. */
  messageNamed(name: string | null): MessageType | undefined {
    const all = this.indexesByName();
    const [wanted] = name === null ? all.keys() : [name];
    return all.has(wanted) ? this.findMessage(wanted) : undefined;
  }

  /**
   * Returns the messages that the indexes may refer to, starting with the one that protoc gives them.
   * Serializers disagree on whether map entries and groups count (docs/decisions/0063-number-messages-as-protoc-does.md).
   */
  messagesAt(indexes: readonly number[]): MessageType[] {
    let found: { name: string; message: ProtoFile | Message }[] = [{ name: this.file.package, message: this.file }];
    for (const index of indexes) {
      found = found
        .flatMap((outer) =>
          this.nestedAt(outer.message, index).map((message) => ({
            name: qualifiedName(outer.name, message.name),
            message,
          })),
        )
        .slice(0, MAX_CANDIDATES);
      if (found.length === 0) break;
    }
    return found.flatMap(({ name }) => this.findMessage(name) ?? []);
  }

  /** Returns whether all serializers give these indexes to the same message. */
  isUndisputed(indexes: readonly number[]): boolean {
    let outer: ProtoFile | Message = this.file;
    for (const index of indexes) {
      const [compiled, ...others]: Message[][] = this.numberingsOf(outer);
      const message: Message | undefined = compiled[index];
      if (message === undefined || others.some((each) => each[index] !== message)) return false;
      outer = message;
    }
    return true;
  }

  /** Returns a message of descriptor.proto. */
  builtIn(name: string): MessageType {
    const found = this.findMessage(name);
    if (found === undefined) throw new SchemaError(`${name} is not a message`);
    return found;
  }

  /** Returns the message that the address in an `Any` names, if the schema has it. */
  messageOfUrl(url: string): MessageType | undefined {
    return this.findMessage(url.slice(url.lastIndexOf("/") + 1));
  }

  private numberingsOf(outer: ProtoFile | Message): Message[][] {
    let numberings = this.numberings.get(outer);
    if (numberings === undefined) {
      const compiled = compiledMessages(outer);
      const isOwn = (each: Message): boolean => !isMapEntry(each);
      // These are the numberings of protoc, of Java without and with normalization, and of JavaScript.
      numberings = [compiled, outer.messages, outer.messages.filter(isOwn), compiled.filter(isOwn)];
      this.numberings.set(outer, numberings);
    }
    return numberings;
  }

  private nestedAt(outer: ProtoFile | Message, index: number): Message[] {
    const numberings = this.numberingsOf(outer);
    // Another registry may have moved the maps, any number of which came before the message.
    const uncounted = Math.min(numberings[0].length - outer.messages.length, MAX_CANDIDATES);
    const shifted = outer.messages.slice(Math.max(0, index - uncounted), Math.max(0, index));
    return [...new Set([...numberings.flatMap((each) => each[index] ?? []), ...shifted])].filter(
      (each) => !isMapEntry(each),
    );
  }

  private findMessage(name: string): MessageType | undefined {
    const found = this.schema.find(name);
    return found !== undefined && "message" in found ? found : undefined;
  }

  private extensionLayouts({ name, message }: MessageType): FieldLayout[] {
    // The entries of a map have the name of the message around them.
    return (isMapEntry(message) ? [] : this.schema.extensionsOf(name)).map((each) => ({
      ...this.fieldLayout(scopeOf(each.name), each.file, each.field),
      name: `[${each.name}]`,
      hasPresence: true,
    }));
  }

  private fieldLayout(scope: string, file: ProtoFile, declared: Field, owner?: Message): FieldLayout {
    const field = this.schema.asMap(scope, declared, false);
    const kind = field.keyType !== undefined ? "map" : field.label === "repeated" ? "list" : "single";
    let target: FieldLayout["target"];
    if (kind === "map") target = { name: scope, file, message: entryMessage(field) };
    else target = SCALAR_TYPES.has(field.type) ? (field.type as ScalarType) : this.schema.resolve(scope, field.type);
    const { isRequired, isPacked, isDelimited, hasPresence } = fieldFeatures(file, field);
    const isGroup = isDelimited && isMessage(target) && !(owner !== undefined && isMapEntry(owner));
    const wireType = isGroup ? WireType.StartGroup : wireTypeOf(target);
    return {
      ...field,
      label: isRequired ? "required" : field.label,
      kind,
      target,
      wireType,
      isPacked: isPacked && isPackable(wireType),
      hasPresence,
    };
  }
}

function problemOf({ name, message }: MessageType): string | undefined {
  if (optionText(message, "message_set_wire_format") === "true")
    return `${name} has the option message_set_wire_format, which is not supported`;
  const seen = new Set<string | number>();
  for (const key of message.fields.flatMap((each) => [each.number, each.name])) {
    if (seen.has(key)) return `${name} has two fields with the ${typeof key === "string" ? "name" : "number"} ${key}`;
    seen.add(key);
  }
  return undefined;
}

/** Reads the fields of a group whose start tag has been read, and its end tag. Returns the fields. */
export function readGroup(reader: BinaryReader, number: number): Uint8Array {
  const bytes = reader.skip(WireType.StartGroup, number);
  // A tag has the number's bits and three more, seven in each byte.
  return bytes.subarray(0, bytes.length - Math.ceil((35 - Math.clz32(number)) / 7));
}

export function isWide(type: IntegerType): type is IntegerType & `${string}64` {
  return type.endsWith("64");
}

export function rangeOf(type: IntegerType): [bigint, bigint] {
  const size = isWide(type) ? 2n ** 64n : 2n ** 32n;
  return /^(uint|fixed)/.test(type) ? [0n, size - 1n] : [-size / 2n, size / 2n - 1n];
}

export function isMessage(target: FieldLayout["target"]): target is MessageType {
  return typeof target !== "string" && "message" in target;
}

export function isPackable(wireType: WireType): boolean {
  return wireType !== WireType.LengthDelimited && wireType !== WireType.StartGroup;
}

function wireTypeOf(target: FieldLayout["target"]): WireType {
  if (isMessage(target) || target === "string" || target === "bytes") return WireType.LengthDelimited;
  if (target === "float" || target === "fixed32" || target === "sfixed32") return WireType.Bit32;
  return target === "double" || target === "fixed64" || target === "sfixed64" ? WireType.Bit64 : WireType.Varint;
}
