import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";
import { qualifiedName } from "../limits.ts";
import { descriptorDefault } from "./descriptor-defaults.ts";
import { OptionWriter } from "./option-writer.ts";
import {
  type Container,
  camelCase,
  compiledMessages,
  type Enum,
  entryName,
  type Field,
  type Import,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  optionText,
  type ProtoFile,
  type Range,
  SCALAR_TYPES,
  type Service,
} from "./proto-tree.ts";
import type { ProtoTypes } from "./proto-types.ts";

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;
const LABELS = { "": Label.OPTIONAL, optional: Label.OPTIONAL, required: Label.REQUIRED, repeated: Label.REPEATED };
const VISIBILITIES = { export: wkt.SymbolVisibility.VISIBILITY_EXPORT, local: wkt.SymbolVisibility.VISIBILITY_LOCAL };

/** The name of every descriptor that a registry serves, because it does not store the names of files. */
export const SERVED_NAME = "default";

type FieldInit = Partial<Omit<wkt.FieldDescriptorProto, "$typeName" | "$unknown">>;

/**
 * Returns a schema as the base64 `FileDescriptorProto` that protoc would write. If `isForComparison`,
 * extensions are sorted, and options without a declaration are left out.
 */
export function toDescriptor(types: ProtoTypes, isForComparison = false): string {
  const descriptor = new DescriptorWriter(types, isForComparison).writeFile(types.file);
  return Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, descriptor)).toString("base64");
}

class DescriptorWriter {
  private readonly types: ProtoTypes;
  private readonly options: OptionWriter;
  private readonly isForComparison: boolean;

  constructor(types: ProtoTypes, isForComparison: boolean) {
    this.types = types;
    this.options = new OptionWriter(types, isForComparison);
    this.isForComparison = isForComparison;
  }

  writeFile(file: ProtoFile): wkt.FileDescriptorProto {
    const scope = file.package;
    const imports = file.imports.filter(({ kind }) => kind !== "option");
    const positions = (wanted: Import["kind"]): number[] =>
      imports.flatMap(({ kind }, at) => (kind === wanted ? at : []));
    const syntax = file.edition === "" ? file.syntax : "editions";
    return create(wkt.FileDescriptorProtoSchema, {
      name: SERVED_NAME,
      package: scope || undefined,
      syntax: syntax === "" || syntax === "proto2" ? undefined : syntax,
      edition: wkt.Edition[`EDITION_${file.edition}` as keyof typeof wkt.Edition],
      dependency: imports.map(({ path }) => path),
      publicDependency: positions("public"),
      weakDependency: positions("weak"),
      optionDependency: file.imports.filter(({ kind }) => kind === "option").map(({ path }) => path),
      options: this.options.write(wkt.FileOptionsSchema, scope, file.options),
      messageType: compiledMessages(file).map((each) => this.writeMessage(scope, each)),
      enumType: file.enums.map((each) => this.writeEnum(scope, each)),
      extension: this.writeExtensions(scope, file),
      service: file.services.map((each) => this.writeService(scope, each)),
    });
  }

  private writeMessage(outer: string, message: Message): MessageInitShape<typeof wkt.DescriptorProtoSchema> {
    const scope = qualifiedName(outer, message.name);
    const oneofs = [...message.oneofs];
    const oneofIndexes = new Map(oneofs.map(({ name }, at) => [name, at]));
    const taken = new Set([...message.fields, ...oneofs].map(({ name }) => name));
    const fields = message.fields.map((each): FieldInit => {
      const field = this.writeField(scope, each);
      if (each.oneof !== undefined) return { ...field, oneofIndex: oneofIndexes.get(each.oneof) };
      if (!field.proto3Optional) return field;
      let name = each.name.replace(/^_?/, "_");
      // A repeated field name is invalid, and must not make this loop quadratic.
      for (let tries = 0; taken.has(name) && tries < 10; tries++) name = `X${name}`;
      taken.add(name);
      return { ...field, oneofIndex: oneofs.push({ name, options: [] }) - 1 };
    });
    const isMessageSet = optionText(message, "message_set_wire_format") === "true";
    const range = ([start, last]: Range) => ({
      start,
      end: isMessageSet && last === MAX_FIELD_NUMBER ? MAX_ENUM_NUMBER : Math.min(last + 1, MAX_ENUM_NUMBER),
    });
    const reserved = message.reserved.flat();
    return {
      name: message.name,
      visibility: message.visibility && VISIBILITIES[message.visibility],
      options: this.options.write(wkt.MessageOptionsSchema, outer, message.options),
      field: fields,
      oneofDecl: oneofs.map(({ name, options }) => ({
        name,
        options: this.options.write(wkt.OneofOptionsSchema, scope, options),
      })),
      nestedType: compiledMessages(message).map((each) => this.writeMessage(scope, each)),
      enumType: message.enums.map((each) => this.writeEnum(scope, each)),
      extension: this.writeExtensions(scope, message),
      extensionRange: message.extensions.flatMap(({ ranges, options }) => {
        const written = this.options.write(wkt.ExtensionRangeOptionsSchema, outer, options);
        return ranges.map((each) => ({ ...range(each), options: written }));
      }),
      reservedRange: reserved.filter((each) => typeof each !== "string").map(range),
      reservedName: reserved.filter((each) => typeof each === "string"),
    };
  }

  private writeField(scope: string, field: Field): FieldInit {
    const { name, number, type } = field;
    const defaultText = optionText(field, "default");
    const options = field.options.filter((each) => each.name !== "default" && each.name !== "json_name");
    const common = {
      name,
      number,
      label: LABELS[field.label],
      proto3Optional: (field.label === "optional" && this.types.file.syntax === "proto3") || undefined,
      defaultValue: defaultText === undefined ? undefined : descriptorDefault(type, defaultText),
      jsonName: optionText(field, "json_name") ?? camelCase(name),
      options: this.options.write(wkt.FieldOptionsSchema, scope, options),
    };
    if (field.keyType !== undefined)
      return { ...common, label: Label.REPEATED, type: Type.MESSAGE, typeName: `.${scope}.${entryName(name)}` };
    if (SCALAR_TYPES.has(type)) return { ...common, type: Type[type.toUpperCase() as keyof typeof Type] };
    const target = this.types.resolve(scope, type);
    const kind = field.group !== undefined ? Type.GROUP : "message" in target ? Type.MESSAGE : Type.ENUM;
    return { ...common, type: kind, typeName: `.${target.name}` };
  }

  private writeExtensions(scope: string, container: Container): FieldInit[] {
    const all = container.extends.flatMap(({ type, fields }) =>
      fields.map((each) => ({
        ...this.writeField(scope, each),
        name: each.name,
        extendee: this.absolute(scope, type),
      })),
    );
    return this.isForComparison ? all.sort((a, b) => (a.name < b.name ? -1 : 1)) : all;
  }

  private writeEnum(scope: string, from: Enum): MessageInitShape<typeof wkt.EnumDescriptorProtoSchema> {
    const reserved = from.reserved.flat();
    return {
      name: from.name,
      visibility: from.visibility && VISIBILITIES[from.visibility],
      options: this.options.write(wkt.EnumOptionsSchema, scope, from.options),
      value: from.values.map((each) => ({
        ...each,
        options: this.options.write(wkt.EnumValueOptionsSchema, scope, each.options),
      })),
      reservedRange: reserved.filter((each) => typeof each !== "string").map(([start, end]) => ({ start, end })),
      reservedName: reserved.filter((each) => typeof each === "string"),
    };
  }

  private writeService(scope: string, from: Service): MessageInitShape<typeof wkt.ServiceDescriptorProtoSchema> {
    return {
      name: from.name,
      options: this.options.write(wkt.ServiceOptionsSchema, scope, from.options),
      method: from.methods.map(({ name, input, output, options }) => ({
        name,
        inputType: this.absolute(scope, input.type),
        outputType: this.absolute(scope, output.type),
        clientStreaming: input.isStream || undefined,
        serverStreaming: output.isStream || undefined,
        options: this.options.write(wkt.MethodOptionsSchema, scope, options),
      })),
    };
  }

  private absolute(scope: string, type: string): string {
    return `.${this.types.resolve(scope, type).name}`;
  }
}
