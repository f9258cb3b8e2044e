// The syntax tree of a .proto file.

export const MAX_FIELD_NUMBER = 2 ** 29 - 1;
export const MAX_ENUM_NUMBER = 2 ** 31 - 1;
export const SCALAR_TYPES: ReadonlySet<string> = new Set(
  "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes".split(" "),
);

/** A string, or a number or identifier as it is written. */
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
}

export interface Message extends Declaration, Container {
  readonly fields: Field[];
  readonly oneofs: Declaration[];
  /** The items of each `reserved` statement. */
  readonly reserved: (Range | string)[][];
  readonly extensions: Range[][];
  /** Names of the nested messages as protoc numbers them, which includes groups and map entries. */
  readonly compiledOrder: string[];
}

export interface Enum extends Declaration {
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

export interface ProtoFile extends Container {
  /** "proto2" or "proto3"; "" if the file does not say. */
  syntax: string;
  package: string;
  readonly imports: string[];
  readonly publicImports: string[];
  readonly services: Service[];
}

export function emptyContainer(): Container {
  return { options: [], messages: [], enums: [], extends: [] };
}

export function emptyMessage(name: string): Message {
  return { name, fields: [], oneofs: [], reserved: [], extensions: [], compiledOrder: [], ...emptyContainer() };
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
export function entryMessage({ name, type, keyType = "" }: Field): Message {
  return {
    ...emptyMessage(entryName(name)),
    options: [{ name: "map_entry", value: { text: "true", isString: false } }],
    fields: [
      { name: "key", number: 1, type: keyType, label: "", options: [] },
      { name: "value", number: 2, type, label: "", options: [] },
    ],
  };
}

/** Parses a decimal, octal or hexadecimal integer. Returns null if `text` is something else. */
export function parseInteger(text: string): bigint | null {
  const [, sign, digits] = /^(-?)(0x[\da-f]{1,16}|0[0-7]{0,22}|[1-9]\d{0,19})$/i.exec(text) ?? [];
  if (digits === undefined) return null;
  return BigInt(digits.replace(/^0(?=\d)/, "0o")) * (sign === "" ? 1n : -1n);
}
