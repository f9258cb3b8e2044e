import { create, type DescMessage, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { FileOptionsSchema, type UninterpretedOption, UninterpretedOptionSchema } from "@bufbuild/protobuf/wkt";
import { SchemaError } from "../limits.ts";
import { type FieldLayout, isMessage, isWide, ProtoLayouts, rangeOf, type ScalarType } from "./proto-layouts.ts";
import { normalizedOptions, optionPath } from "./proto-options.ts";
import { printValue } from "./proto-printer.ts";
import { bytesOf, textOf } from "./proto-strings.ts";
import {
  addMember,
  isLiteral,
  type Literal,
  type Option,
  type OptionValue,
  optionText,
  parseFloatLiteral,
  parseInteger,
} from "./proto-tree.ts";
import type { EnumType, MessageType, ProtoTypes } from "./proto-types.ts";

const UNINTERPRETED = 999;

/** Thrown if an option is not declared, or its value does not match its type. */
class Mismatch extends SchemaError {}

/** Converts the options of a .proto file to those of a descriptor, as protoc does. */
export class OptionWriter {
  private readonly types: ProtoTypes;
  private readonly layouts: ProtoLayouts;
  private readonly omitsUndeclared: boolean;

  constructor(types: ProtoTypes, omitsUndeclared = false) {
    this.types = types;
    this.layouts = new ProtoLayouts(types);
    this.omitsUndeclared = omitsUndeclared;
  }

  /**
   * Returns the options of a descriptor, or undefined if it needs none. Options that match no
   * declaration are kept as `uninterpreted_option`.
   */
  write<D extends DescMessage>(type: D, scope: string, options: readonly Option[]): MessageShape<D> | undefined {
    if (options.length === 0) return undefined;
    const undeclared = new Set(options.filter((each) => this.mismatch(type, scope, each) !== undefined));
    const writer = this.encode(
      type,
      scope,
      options.filter((each) => !undeclared.has(each)),
    );
    for (const each of this.omitsUndeclared ? [] : undeclared)
      writer
        .tag(UNINTERPRETED, WireType.LengthDelimited)
        .bytes(toBinary(UninterpretedOptionSchema, uninterpreted(each)));
    const bytes = writer.finish();
    try {
      return bytes.length === 0 ? undefined : fromBinary(type, bytes);
    } catch (error) {
      // The schema may have its own version of descriptor.proto.
      throw new SchemaError(`its options are not valid ${type.name} (${(error as Error).message})`);
    }
  }

  /** Throws a `SchemaError` if an option sets an unknown feature or value. */
  checkFeature(scope: string, option: Option): void {
    const problem = this.mismatch(FileOptionsSchema, scope, option);
    if (problem !== undefined) throw new SchemaError(`the option ${option.name} is not supported: ${problem}`);
  }

  private mismatch(type: DescMessage, scope: string, option: Option): string | undefined {
    try {
      this.encode(type, scope, [option]);
      return undefined;
    } catch (error) {
      if (error instanceof Mismatch) return error.message;
      throw error;
    }
  }

  private encode({ typeName }: DescMessage, scope: string, options: readonly Option[]): BinaryWriter {
    const members = new Map<string, OptionValue>();
    for (const { name, value } of normalizedOptions(options, (each) => this.types.extensionName(scope, each)))
      addMember(members, name.replace(/^\((.*)\)$/, "[$1]"), value);
    return this.writeMessage(new BinaryWriter(), scope, this.layouts.builtIn(typeName), members);
  }

  private writeMessage(writer: BinaryWriter, scope: string, type: MessageType, value: OptionValue): BinaryWriter {
    if (!(value instanceof Map)) throw new Mismatch(`${type.name} needs a value in braces`);
    const members = Array.from(this.packed(scope, value), ([name, given]) => ({
      field: this.fieldOf(scope, type, name),
      items: [given].flat(),
    }));
    for (const { field, items } of members.sort((a, b) => a.field.number - b.field.number)) {
      const { number, target, wireType } = field;
      // Such an option is still checked, but only the compiler needs it.
      const to = optionText(field, "retention") === "RETENTION_SOURCE" ? new BinaryWriter() : writer;
      if (isMessage(target)) {
        for (const each of items) {
          const bytes = this.writeMessage(new BinaryWriter(), scope, target, each).finish();
          if (wireType === WireType.StartGroup) to.tag(number, wireType).raw(bytes).tag(number, WireType.EndGroup);
          else to.tag(number, wireType).bytes(bytes);
        }
        continue;
      }
      const values = items.map((each) => encodeSimple(target, each) ?? invalidValue(field, each));
      if (field.isPacked && values.length > 0) to.tag(number, WireType.LengthDelimited).bytes(Buffer.concat(values));
      else
        for (const each of values)
          if (field.kind !== "single" || field.hasPresence || each.some(Boolean)) to.tag(number, wireType).raw(each);
    }
    return writer;
  }

  /** Returns the fields of an `Any` that is written as `[address/type] { … }`, or else `members`. */
  private packed(scope: string, members: Map<string, OptionValue>): Map<string, OptionValue> {
    const [[name, content] = [""]] = members;
    const url = name.slice(1, -1);
    const type = members.size === 1 && url.includes("/") ? this.layouts.messageOfUrl(url) : undefined;
    if (type === undefined || content === undefined) return members;
    const bytes = this.writeMessage(new BinaryWriter(), scope, type, content).finish();
    return new Map([
      ["type_url", { text: url, isString: true }],
      ["value", { text: textOf(bytes), isString: true }],
    ]);
  }

  private fieldOf(scope: string, type: MessageType, name: string): FieldLayout {
    const { byName, problem } = this.layouts.of(type);
    if (problem !== undefined) throw new Mismatch(problem);
    const extension = (within: string): FieldLayout | undefined =>
      byName.get(`[${this.types.extensionName(within, name.slice(1, -1))}]`);
    // A group is written with the name of its message.
    const field = name.startsWith("[")
      ? (byName.get(name) ?? extension(scope) ?? extension(type.name))
      : [name, name.toLowerCase()]
          .map((each) => byName.get(each))
          .find((each) => each?.name === name || each?.wireType === WireType.StartGroup);
    if (field === undefined) throw new Mismatch(`${type.name} has no field ${name}`);
    return field;
  }
}

function invalidValue({ name, type }: FieldLayout, value: OptionValue): never {
  throw new Mismatch(`${name} is ${printValue(value).slice(0, 40)}; expected a value of the type ${type}`);
}

/** Returns undefined if the value does not have the type. */
function encodeSimple(type: ScalarType | EnumType, value: OptionValue): Uint8Array | undefined {
  if (!isLiteral(value) || value.isString !== (type === "string" || type === "bytes")) return undefined;
  return writeLiteral(new BinaryWriter(), type, value)?.finish();
}

function writeLiteral(writer: BinaryWriter, type: ScalarType | EnumType, value: Literal): BinaryWriter | undefined {
  const { text } = value;
  if (typeof type !== "string") {
    const named = type.values.find(({ name }) => name === text);
    return named === undefined ? writeLiteral(writer, "int32", value) : writer.int32(named.number);
  }
  if (type === "string" || type === "bytes") return writer.bytes(bytesOf(text));
  if (type === "bool") return /^([tT]rue|[fF]alse|[tf01])$/.test(text) ? writer.bool(/^[tT1]/.test(text)) : undefined;
  if (type === "float" || type === "double") {
    const number = parseFloatLiteral(text);
    return number === null ? undefined : writer[type](type === "float" ? Math.fround(number) : number);
  }
  const [integer, [min, max]] = [parseInteger(text), rangeOf(type)];
  if (integer === null || integer < min || integer > max) return undefined;
  return isWide(type) ? writer[type](integer) : writer[type](Number(integer));
}

function uninterpreted({ name, value }: Option): UninterpretedOption {
  const parts = optionPath(name).map((each) => ({ namePart: each.replace(/[()]/g, ""), isExtension: each[0] === "(" }));
  const option = create(UninterpretedOptionSchema, { name: parts });
  if (!isLiteral(value)) return { ...option, aggregateValue: printValue(value).replace(/^\{(.*)\}$/s, "$1") };
  if (value.isString) return { ...option, stringValue: bytesOf(value.text) };
  const integer = parseInteger(value.text);
  if (integer !== null && integer >= -(2n ** 63n) && integer < 2n ** 64n)
    return { ...option, [integer < 0n ? "negativeIntValue" : "positiveIntValue"]: integer };
  const number = parseFloatLiteral(value.text);
  return number === null ? { ...option, identifierValue: value.text } : { ...option, doubleValue: number };
}
