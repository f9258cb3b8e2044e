import { WireType } from "@bufbuild/protobuf/wire";
import { qualifiedName } from "../limits.js";
import { type EnumType, isMapEntry, type MessageType, type ProtoSchema } from "./proto-schema.js";
import {
  camelCase,
  entryMessage,
  type Field,
  type Message,
  optionText,
  type ProtoFile,
  SCALAR_TYPES,
} from "./proto-tree.js";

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
  /** Fields by their names in the schema and in Protobuf's JSON. */
  readonly byName: ReadonlyMap<string, FieldLayout>;
}

/** The encoding of a schema's messages, which the decoder and the encoder share. */
export class ProtoLayouts {
  private readonly schema: ProtoSchema;
  /** The file whose messages records refer to by index. */
  private readonly file: ProtoFile;
  private readonly layouts = new Map<Message, MessageLayout>();
  private indexes: ReadonlyMap<string, readonly number[]> | undefined;

  constructor(schema: ProtoSchema) {
    this.schema = schema;
    // A file with a public import but no messages of its own stands for the imported file.
    this.file = schema.file.messages.length > 0 ? schema.file : (schema.imported.at(-1) ?? schema.file);
  }

  of(type: MessageType): MessageLayout {
    let layout = this.layouts.get(type.message);
    if (layout === undefined) {
      const fields = type.message.fields.map((each) => this.fieldLayout(type, each));
      const jsonNames = fields.map((each) => [optionText(each, "json_name") ?? camelCase(each.name), each] as const);
      layout = {
        byNumber: new Map(fields.map((each) => [each.number, each])),
        byName: new Map([...jsonNames, ...fields.map((each) => [each.name, each] as const)]),
      };
      this.layouts.set(type.message, layout);
    }
    return layout;
  }

  /** Returns the indexes of each message by its name, starting with the first message. */
  indexesByName(): ReadonlyMap<string, readonly number[]> {
    if (this.indexes !== undefined) return this.indexes;
    const found = new Map<string, number[]>();
    const visit = (scope: string, messages: readonly Message[], outer: readonly number[]): void => {
      for (const [at, message] of messages.entries()) {
        const name = qualifiedName(scope, message.name);
        if (!isMapEntry(message)) found.set(name, [...outer, at]);
        visit(name, message.messages, [...outer, at]);
      }
    };
    visit(this.file.package, this.file.messages, []);
    this.indexes = found;
    return found;
  }

  /**
   * Returns the message that the indexes refer to. Java's serializer counts only the messages in the
   * schema's text. Python's also counts map entries, so its numbering is tried second.
   */
  messageAt([first, ...nested]: readonly number[]): MessageType | undefined {
    const { package: scope, messages } = this.file;
    const follow = (nameAt: (outer: Message, index: number) => string | undefined): MessageType | undefined =>
      nested.reduce<MessageType | undefined>(
        (outer, index) => outer && this.findMessage(outer.name, nameAt(outer.message, index)),
        this.findMessage(scope, messages[first]?.name),
      );
    return (
      follow((outer, index) => outer.messages[index]?.name) ?? follow((outer, index) => outer.compiledOrder[index])
    );
  }

  /** Returns the message that the address in an `Any` names, if the schema has it. */
  messageOfUrl(url: string): MessageType | undefined {
    return this.findMessage("", url.slice(url.lastIndexOf("/") + 1));
  }

  private findMessage(scope: string, name: string | undefined): MessageType | undefined {
    const found = name === undefined ? undefined : this.schema.find(qualifiedName(scope, name));
    return found !== undefined && "message" in found ? found : undefined;
  }

  private fieldLayout({ name: scope, file }: MessageType, declared: Field): FieldLayout {
    const field = this.schema.asMap(scope, declared, false);
    const kind = field.keyType !== undefined ? "map" : field.label === "repeated" ? "list" : "single";
    let target: FieldLayout["target"];
    if (kind === "map") target = { name: scope, file, message: entryMessage(field) };
    else target = SCALAR_TYPES.has(field.type) ? (field.type as ScalarType) : this.schema.resolve(scope, field.type);
    const wireType = field.group === undefined ? wireTypeOf(target) : WireType.StartGroup;
    const isProto3 = file.syntax === "proto3";
    const isPacked =
      kind === "list" && isPackable(wireType) && (optionText(field, "packed") ?? String(isProto3)) === "true";
    return {
      ...field,
      kind,
      target,
      wireType,
      isPacked,
      hasPresence: !isProto3 || field.label !== "" || field.oneof !== undefined,
    };
  }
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
