import { Budget, PartCount, qualifiedName, SchemaError, scopeOf } from "../limits.js";
import type { Reference } from "../typed-value.js";
import { fromDescriptor, isDescriptor } from "./descriptor-reader.js";
import { parseProto } from "./proto-parser.js";
import {
  type Container,
  type Enum,
  entryName,
  type Field,
  type Message,
  optionText,
  type ProtoFile,
  SCALAR_TYPES,
} from "./proto-tree.js";
import { WELL_KNOWN_TYPES } from "./well-known-types.js";

/** A message with its full name and the file that declares it. */
export interface MessageType {
  readonly name: string;
  readonly file: ProtoFile;
  readonly message: Message;
}

export interface EnumType {
  readonly name: string;
  readonly values: Enum["values"];
}

export type ProtoType = MessageType | EnumType;

/** The declarations of some files, by full name. */
class Symbols {
  readonly types = new Map<string, ProtoType>();
  readonly extensions = new Set<string>();

  constructor(files: readonly ProtoFile[]) {
    for (const file of files) {
      for (const [scope, container] of containersOf(file)) {
        if ("fields" in container) this.types.set(scope, { name: scope, file, message: container });
        for (const { name: own, values } of container.enums) {
          const name = qualifiedName(scope, own);
          this.types.set(name, { name, values });
        }
        for (const { name } of extensionFields(container)) this.extensions.add(qualifiedName(scope, name));
      }
    }
  }
}

let builtIn: Symbols | undefined;

/** A .proto file or base64 descriptor, with the types that it can use. */
export class ProtoSchema {
  readonly file: ProtoFile;
  readonly imported: readonly ProtoFile[];
  private readonly symbols: Symbols;

  /** Throws a `SchemaError` if the text is invalid or, if `isStrict`, uses a type that does not exist. */
  constructor(text: string, references: readonly Reference[], isStrict = false) {
    const parts = new PartCount();
    this.imported = references.map((each) => parseEither(each.text, false, parts));
    this.file = parseEither(text, isStrict, parts);
    this.symbols = new Symbols([...this.imported, this.file]);
    this.check(isStrict);
  }

  /** Returns the type with this full name. A type of the registry hides a built-in type. */
  find(name: string): ProtoType | undefined {
    builtIn ??= new Symbols(WELL_KNOWN_TYPES.map((each) => parseProto(each)));
    return this.symbols.types.get(name) ?? builtIn.types.get(name);
  }

  /** Returns the type that `name` means within `scope`. Throws a `SchemaError` if there is none. */
  resolve(scope: string, name: string): ProtoType {
    for (const candidate of candidateNames(scope, name)) {
      const found = this.find(candidate);
      if (found !== undefined) return found;
    }
    throw new SchemaError(`${scope || "the schema"} references ${name}, which is missing`);
  }

  /** Returns the full name of an extension, or `name` if it is not declared. */
  extensionName(scope: string, name: string): string {
    return [...candidateNames(scope, name)].find((each) => this.symbols.extensions.has(each)) ?? name;
  }

  /**
   * Returns the field as a map if it is a list of map entries, which is how descriptors represent
   * maps. Some registries drop the option `map_entry`, so decoders do not require it.
   */
  asMap(scope: string, field: Field, needsOption = true): Field {
    if (field.label !== "repeated" || !field.type.endsWith(needsOption ? entryName(field.name) : "Entry")) return field;
    const entry = this.resolve(scope, field.type);
    if (!("message" in entry) || scopeOf(entry.name) !== scope) return field;
    const [key, value, other] = entry.message.fields;
    const isPair = key?.name === "key" && key.number === 1 && value?.name === "value" && value.number === 2 && !other;
    if (!isPair || !isKeyType(key.type) || key.label === "repeated" || value.label === "repeated") return field;
    return needsOption && !isMapEntry(entry.message)
      ? field
      : { ...field, label: "", keyType: key.type, type: value.type };
  }

  private check(isStrict: boolean): void {
    const budget = new Budget();
    for (const [scope, container] of containersOf(this.file)) {
      const fields = allFields(container);
      const methods = "services" in container ? container.services.flatMap((each) => each.methods) : [];
      const uses = [...fields, ...container.extends, ...methods.flatMap(({ input, output }) => [input, output])];
      // Looking up a name takes a step for each enclosing scope.
      budget.spend((uses.length + container.options.length) * scope.split(".").length * (1 + (scope.length >> 7)));
      const oneofs = "oneofs" in container ? container.oneofs : [];
      if (new Set(oneofs.map(({ name }) => name)).size < oneofs.length)
        throw new SchemaError(`${scope} has two oneofs with the same name`);
      if (!isStrict) continue;
      for (const { type } of uses) if (!SCALAR_TYPES.has(type)) this.resolve(scope, type);
      for (const { name, keyType } of fields)
        if (keyType !== undefined && !isKeyType(keyType))
          throw new SchemaError(
            `the keys of ${scope}.${name} are ${keyType}; expected an integer type, bool or string`,
          );
    }
  }
}

export function isMapEntry(message: Message): boolean {
  return optionText(message, "map_entry") === "true";
}

/** Returns a file and all its messages, each with its full name. */
export function containersOf(file: ProtoFile): [string, ProtoFile | Message][] {
  const found: [string, ProtoFile | Message][] = [[qualifiedName("", file.package), file]];
  for (const [scope, container] of found)
    for (const each of nestedMessages(container)) found.push([qualifiedName(scope, each.name), each]);
  return found;
}

/** Returns the messages that are declared directly in `container`, including its groups. */
export function nestedMessages(container: ProtoFile | Message): Message[] {
  return [...container.messages, ...allFields(container).flatMap(({ group }) => group ?? [])];
}

function allFields(container: ProtoFile | Message): Field[] {
  return [...("fields" in container ? container.fields : []), ...extensionFields(container)];
}

function extensionFields(container: Container): Field[] {
  return container.extends.flatMap(({ fields }) => fields);
}

function isKeyType(type: string): boolean {
  return SCALAR_TYPES.has(type) && !["float", "double", "bytes"].includes(type);
}

function parseEither(text: string, isStrict: boolean, parts: PartCount): ProtoFile {
  return isDescriptor(text) ? fromDescriptor(text, parts) : parseProto(text, isStrict, parts);
}

function* candidateNames(scope: string, name: string): Iterable<string> {
  if (!name.startsWith(".")) for (let at = scope; at !== ""; at = scopeOf(at)) yield `${at}.${name}`;
  yield name.replace(/^\./, "");
}
