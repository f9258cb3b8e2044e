// The syntax tree of a .proto file.
import { qualifiedName } from "../limits.ts";

export const MAX_FIELD_NUMBER = 2 ** 29 - 1;
export const MAX_ENUM_NUMBER = 2 ** 31 - 1;
export const SCALAR_TYPES: ReadonlySet<string> = new Set(
  "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes".split(" "),
);

/**
 * How a schema is read. "strict" adds the checks for a new schema. "lossy" drops what is missing from the
 * texts that other registries and earlier releases have stored, so that those can still be found.
 */
export type Reading = "lenient" | "strict" | "lossy";

/** A string (see proto-strings.ts), or a number or identifier as it is written. */
export interface Literal {
  readonly text: string;
  readonly isString: boolean;
}

export type OptionValue = Literal | OptionValue[] | Map<string, OptionValue>;

export interface Option {
  /** Name as it is written, such as `packed` or `(acme.unit).name`. */
  readonly name: string;
  readonly value: OptionValue;
}

/** A range of numbers that includes both ends. */
export type Range = readonly [first: number, last: number];

interface Declaration {
  readonly name: string;
  readonly options: Option[];
}

export interface Field extends Declaration {
  readonly label: "" | "optional" | "required" | "repeated";
  /** A scalar type, or a name relative to the field's scope. For a map, the type of its values. */
  readonly type: string;
  readonly number: number;
  /** Type of the keys; absent unless the field is a map. */
  readonly keyType?: string;
  /** Message that the field defines; absent unless the field is one of proto2's groups. */
  readonly group?: Message;
  /** Name of the oneof that contains the field, if any. */
  readonly oneof?: string | undefined;
}

export interface Extend {
  readonly type: string;
  readonly fields: Field[];
}

/** What both files and messages may contain. */
export interface Container {
  readonly options: Option[];
  readonly messages: Message[];
  readonly enums: Enum[];
  readonly extends: Extend[];
  /** Names of the messages as protoc numbers them, which includes groups and map entries. */
  readonly compiledOrder: string[];
}

interface TypeDeclaration extends Declaration {
  readonly visibility?: "export" | "local" | undefined;
}

/** An `extensions` statement. */
export interface ExtensionRanges {
  readonly ranges: Range[];
  readonly options: Option[];
}

export interface Message extends TypeDeclaration, Container {
  readonly fields: Field[];
  readonly oneofs: Declaration[];
  /** The items of each `reserved` statement. */
  readonly reserved: (Range | string)[][];
  readonly extensions: ExtensionRanges[];
}

export interface Enum extends TypeDeclaration {
  readonly values: (Declaration & { readonly number: number })[];
  readonly reserved: (Range | string)[][];
}

export interface Payload {
  readonly type: string;
  readonly isStream: boolean;
}

export interface Method extends Declaration {
  readonly input: Payload;
  readonly output: Payload;
}

export interface Service extends Declaration {
  readonly methods: Method[];
}

/** The kinds of imports, in the order in which they are printed. */
export const IMPORT_KINDS = ["", "public", "weak", "option"] as const;

export interface Import {
  readonly path: string;
  readonly kind: (typeof IMPORT_KINDS)[number];
}

export interface ProtoFile extends Container {
  /** "proto2" or "proto3"; "" if the file does not say, or has an edition. */
  syntax: string;
  /** Such as "2023"; "" if the file has none. */
  edition: string;
  package: string;
  readonly imports: Import[];
  readonly services: Service[];
}

function emptyContainer(): Container {
  return { options: [], messages: [], enums: [], extends: [], compiledOrder: [] };
}

export function emptyFile(): ProtoFile {
  return { syntax: "", edition: "", package: "", imports: [], services: [], ...emptyContainer() };
}

export function emptyMessage(name: string): Message {
  return { name, fields: [], oneofs: [], reserved: [], extensions: [], ...emptyContainer() };
}

export function isLiteral(value: OptionValue | undefined): value is Literal {
  return value !== undefined && "text" in value;
}

/** Returns the value of a simple option, or undefined if it is not set. */
export function optionText({ options }: { readonly options: readonly Option[] }, name: string): string | undefined {
  const value = options.find((each) => each.name === name)?.value;
  return isLiteral(value) ? value.text : undefined;
}

/** Sets a member of an option's value. A repeated name makes a list. */
export function addMember(members: Map<string, OptionValue>, name: string, value: OptionValue): void {
  const earlier = members.get(name);
  if (Array.isArray(earlier)) for (const each of [value].flat()) earlier.push(each);
  else members.set(name, earlier === undefined ? value : [earlier, value].flat());
}

/** Returns a message's fields by the name of their oneof, which is undefined for plain fields. */
export function fieldsByOneof(fields: readonly Field[]): Map<string | undefined, Field[]> {
  const groups = new Map<string | undefined, Field[]>(fields.map(({ oneof }) => [oneof, []]));
  for (const field of fields) groups.get(field.oneof)?.push(field);
  return groups;
}

export function camelCase(name: string): string {
  return name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
}

/** Returns the name of the message that represents an entry of the map `field`. */
export function entryName(field: string): string {
  return `${camelCase(`_${field}`)}Entry`;
}

/** Returns the message that represents an entry of a map. */
export function entryMessage({ name, type, keyType = "", options }: Field): Message {
  const features = options.filter(isFeatureOption);
  return {
    ...emptyMessage(entryName(name)),
    options: [{ name: "map_entry", value: { text: "true", isString: false } }],
    fields: [
      { name: "key", number: 1, type: keyType, label: "", options: features },
      { name: "value", number: 2, type, label: "", options: features },
    ],
  };
}

export function isMapEntry(message: Message): boolean {
  return optionText(message, "map_entry") === "true";
}

export function isKeyType(type: string): boolean {
  return SCALAR_TYPES.has(type) && !["float", "double", "bytes"].includes(type);
}

export function isFeatureOption({ name }: Option): boolean {
  return /^features(\.|$)/.test(name);
}

/** Returns a file and all its messages, each with its full name. */
export function containersOf(file: ProtoFile): [string, ProtoFile | Message][] {
  const found: [string, ProtoFile | Message][] = [[qualifiedName("", file.package), file]];
  for (const [scope, container] of found)
    for (const each of nestedMessages(container)) found.push([qualifiedName(scope, each.name), each]);
  return found;
}

/** Returns the fields and extensions that are declared directly in `container`. */
export function declaredFields(container: ProtoFile | Message): Field[] {
  return [...("fields" in container ? container.fields : []), ...container.extends.flatMap(({ fields }) => fields)];
}

/** Returns the messages that are declared directly in `container`, including its groups. */
export function nestedMessages(container: ProtoFile | Message): Message[] {
  return [...container.messages, ...declaredFields(container).flatMap(({ group }) => group ?? [])];
}

/**
 * Returns the messages in `container` as protoc numbers them. Normalization sorts the fields, so the
 * maps take the places of their entries in the order of the fields.
 */
export function compiledMessages(container: ProtoFile | Message): Message[] {
  const declared = new Map(nestedMessages(container).map((each) => [each.name, each]));
  const maps = declaredFields(container).filter(({ keyType }) => keyType !== undefined);
  const entries = maps.map(entryMessage).reverse();
  return container.compiledOrder.flatMap((name) => declared.get(name) ?? entries.pop() ?? []);
}

/** Parses a floating-point number, an integer, `inf` or `nan`. Returns null if `text` is something else. */
export function parseFloatLiteral(text: string): number | null {
  const [, sign, rest] = /^([+-]?)(.*)$/s.exec(text) as string[];
  const digits = /^((?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)f?$/i.exec(rest)?.[1];
  const word = /^inf(inity)?$/i.test(rest) ? "Infinity" : /^nan$/i.test(rest) ? "NaN" : undefined;
  const value = parseInteger(rest) ?? digits ?? word;
  return value === undefined ? null : Number(value) * (sign === "-" ? -1 : 1);
}

/** Parses a decimal, octal or hexadecimal integer. Returns null if `text` is something else. */
export function parseInteger(text: string): bigint | null {
  const [, sign, digits] = /^(-?)(0x[\da-f]{1,16}|0[0-7]{0,22}|[1-9]\d{0,19})$/i.exec(text) ?? [];
  if (digits === undefined) return null;
  return BigInt(digits.replace(/^0(?=\d)/, "0o")) * (sign === "" ? 1n : -1n);
}
