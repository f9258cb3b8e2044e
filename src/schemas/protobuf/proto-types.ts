import { qualifiedName, SchemaError, scopeOf } from "../limits.ts";
import { parseProto } from "./proto-parser.ts";
import {
  containersOf,
  type Enum,
  entryName,
  type Field,
  isKeyType,
  isMapEntry,
  type Message,
  type ProtoFile,
} from "./proto-tree.ts";
import { WELL_KNOWN_TYPES } from "./well-known-types.ts";

/** A message with its full name and the file that declares it. */
export interface MessageType {
  readonly name: string;
  readonly file: ProtoFile;
  readonly message: Message;
}

export interface EnumType extends Enum {
  /** The full name. */
  readonly name: string;
  readonly file: ProtoFile;
}

export type ProtoType = MessageType | EnumType;

/** A field that is declared outside of its message. */
export interface Extension {
  /** The full name. */
  readonly name: string;
  readonly file: ProtoFile;
  /** Name of the extended message, relative to the extension's scope. */
  readonly extendee: string;
  readonly field: Field;
}

/** The declarations of some files, by full name. */
class Symbols {
  readonly types = new Map<string, ProtoType>();
  readonly extensions = new Map<string, Extension>();

  constructor(files: readonly ProtoFile[]) {
    for (const file of files) {
      for (const [scope, container] of containersOf(file)) {
        if ("fields" in container) this.types.set(scope, { name: scope, file, message: container });
        for (const each of container.enums) {
          const name = qualifiedName(scope, each.name);
          this.types.set(name, { ...each, name, file });
        }
        for (const { type: extendee, fields } of container.extends)
          for (const field of fields) {
            const name = qualifiedName(scope, field.name);
            this.extensions.set(name, { name, file, extendee, field });
          }
      }
    }
  }
}

let builtInSymbols: Symbols | undefined;

function builtIn(): Symbols {
  builtInSymbols ??= new Symbols(WELL_KNOWN_TYPES.map((each) => parseProto(each)));
  return builtInSymbols;
}

/** A parsed file with the types that it can use: its own, those of its references, and the built-in ones. */
export class ProtoTypes {
  readonly file: ProtoFile;
  readonly imported: readonly ProtoFile[];
  private readonly symbols: Symbols;
  private byExtendee: Map<string | undefined, Extension[]> | undefined;

  constructor(file: ProtoFile, imported: readonly ProtoFile[]) {
    this.file = file;
    this.imported = imported;
    this.symbols = new Symbols([...imported, file]);
  }

  /** Returns the type with this full name. A type of the registry hides a built-in type. */
  find(name: string): ProtoType | undefined {
    return this.symbols.types.get(name) ?? builtIn().types.get(name);
  }

  /** Returns the type that `name` means within `scope`. Throws a `SchemaError` if there is none. */
  resolve(scope: string, name: string): ProtoType {
    const found = search(scope, name, (each) => this.find(each));
    if (found === undefined) throw new SchemaError(`${scope || "the schema"} references ${name}, which is missing`);
    return found;
  }

  /** Returns the full name of the extension that `name` means within `scope`, if it is declared. */
  extensionName(scope: string, name: string): string | undefined {
    return search(scope, name, (each) => this.symbols.extensions.get(each) ?? builtIn().extensions.get(each))?.name;
  }

  /** Returns the extensions of the message with this full name. */
  extensionsOf(message: string): readonly Extension[] {
    if (this.byExtendee === undefined) {
      this.byExtendee = new Map();
      for (const each of new Map([...builtIn().extensions, ...this.symbols.extensions]).values()) {
        const extended = search(scopeOf(each.name), each.extendee, (name) => this.find(name))?.name;
        if (!this.byExtendee.has(extended)) this.byExtendee.set(extended, []);
        this.byExtendee.get(extended)?.push(each);
      }
    }
    return this.byExtendee.get(message) ?? [];
  }

  /**
   * Returns the field as a map if it is a list of map entries, which is how descriptors represent
   * maps. Some registries drop the option `map_entry`, so decoders do not require it.
   */
  asMap(scope: string, field: Field, needsOption = true): Field {
    if (field.label !== "repeated" || !field.type.endsWith("Entry")) return field;
    const entry = this.resolve(scope, field.type);
    if (!("message" in entry) || scopeOf(entry.name) !== scope || !isPair(entry.message)) return field;
    const signs = [entry.message.name === entryName(field.name), isMapEntry(entry.message)];
    if (needsOption ? signs.includes(false) : !signs.includes(true)) return field;
    const [key, value] = entry.message.fields;
    return { ...field, label: "", keyType: key.type, type: value.type };
  }
}

/** Returns whether a message has the fields of a map's entry. */
export function isPair({ fields: [key, value, other] }: Message): boolean {
  const hasNames = key?.name === "key" && key.number === 1 && value?.name === "value" && value.number === 2 && !other;
  return hasNames && isKeyType(key.type) && key.label !== "repeated" && value.label !== "repeated";
}

/** Looks `name` up in `scope`, and then in each scope around it. */
function search<T>(scope: string, name: string, find: (fullName: string) => T | undefined): T | undefined {
  for (let at = name.startsWith(".") ? "" : scope; at !== ""; at = scopeOf(at)) {
    const found = find(`${at}.${name}`);
    if (found !== undefined) return found;
  }
  return find(name.replace(/^\./, ""));
}
