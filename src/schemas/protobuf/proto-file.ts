import { DecodingError } from "../shown-value.js";

export interface ProtoField {
  readonly name: string;
  readonly number: number;
  /**
   * Type as it is written: a scalar type, or the name of a message or enum relative to the field's
   * scope.
   */
  readonly type: string;
  readonly kind: "single" | "repeated" | "map";
  /** Type of the keys if the field is a map, otherwise "". */
  readonly keyType: string;
  /**
   * Whether an absent value differs from the default value. This is the case for `optional` fields,
   * for fields in a oneof, and for all fields in proto2.
   */
  readonly hasPresence: boolean;
  /** Name of the oneof that contains the field; "" if none does. */
  readonly oneof: string;
  readonly isRequired: boolean;
  /**
   * Whether the field's message is delimited by tags, as in proto2's groups, instead of being
   * prefixed with its length.
   */
  readonly isGroup: boolean;
}

export interface ProtoMessage {
  readonly name: string;
  readonly fields: Map<number, ProtoField>;
  /** Nested messages in declaration order, because serializers refer to them by index. */
  readonly messages: ProtoMessage[];
  /**
   * Indexes of the map entry types among the nested messages of the compiled file; omitted if
   * `messages` includes these entries.
   */
  readonly mapEntryIndexes?: readonly number[];
}

export interface ProtoEnum {
  readonly name: string;
  readonly symbols: Map<number, string>;
}

/** The types of one or more .proto files, by full name. */
export interface ProtoTypes {
  readonly messages: Map<string, ProtoMessage>;
  readonly enums: Map<string, ProtoEnum>;
}

const TOKEN =
  /\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\/|("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\.?[A-Za-z_][\w.]*|[+-]?[\d.][\w.]*|[^\s\w])/y;
const LABELS = new Set(["optional", "required", "repeated"]);

/**
 * Parses a .proto file into `types` and returns its top-level messages. Throws a `DecodingError` if
 * the file is invalid.
 */
export function readProto(text: string, types: ProtoTypes): readonly ProtoMessage[] {
  return new ProtoReader(text, types).readFile();
}

class ProtoReader {
  private readonly tokens: readonly string[];
  private readonly types: ProtoTypes;
  private at = 0;
  /** Whether the file uses proto3, in which fields without a label have no presence. */
  private isProto3 = false;

  constructor(text: string, types: ProtoTypes) {
    this.tokens = tokenize(text);
    this.types = types;
  }

  readFile(): readonly ProtoMessage[] {
    const messages: ProtoMessage[] = [];
    let scope = "";
    while (this.at < this.tokens.length) {
      const word = this.next();
      if (word === "syntax") {
        this.expect("=");
        this.isProto3 = this.next().slice(1, -1) === "proto3";
        this.expect(";");
      } else if (word === "package") {
        scope = this.next();
        this.expect(";");
      } else if (word === "message") messages.push(this.readMessage(scope, this.next()));
      else if (word === "enum") this.readEnum(scope);
      else if (word !== ";") this.skipStatement();
    }
    return messages;
  }

  private readMessage(scope: string, own: string): ProtoMessage {
    const name = qualifiedName(scope, own);
    const mapEntryIndexes: number[] = [];
    const message: ProtoMessage = { name, fields: new Map(), messages: [], mapEntryIndexes };
    this.types.messages.set(name, message);
    this.expect("{");
    for (let word = this.next(); word !== "}"; word = this.next()) {
      if (word === "message") message.messages.push(this.readMessage(name, this.next()));
      else if (word === "enum") this.readEnum(name);
      else if (word === "oneof") this.readOneof(message);
      else if (word === "map" && this.tokens[this.at] === "<") {
        mapEntryIndexes.push(message.messages.length + mapEntryIndexes.length);
        this.readMap(message);
      } else if (word === "option" || word === "reserved" || word === "extensions" || word === "extend")
        this.skipStatement();
      else if (word !== ";") this.readField(message, word, !this.isProto3);
    }
    return message;
  }

  private readOneof(message: ProtoMessage): void {
    const name = this.next();
    this.expect("{");
    for (let word = this.next(); word !== "}"; word = this.next()) {
      if (word === "option") this.skipStatement();
      else if (word !== ";") this.readField(message, word, true, name);
    }
  }

  private readMap(message: ProtoMessage): void {
    this.expect("<");
    const keyType = this.next();
    this.expect(",");
    const type = this.next();
    this.expect(">");
    const name = this.next();
    const number = this.readFieldNumber();
    this.expectFieldEnd();
    const usual = { hasPresence: true, oneof: "", isRequired: false, isGroup: false };
    message.fields.set(number, { name, number, type, kind: "map", keyType, ...usual });
  }

  private readField(message: ProtoMessage, first: string, hasPresence: boolean, oneof = ""): void {
    const label = LABELS.has(first) ? first : "";
    let type = label === "" ? first : this.next();
    let name = this.next();
    const number = this.readFieldNumber();
    const isGroup = type === "group";
    if (isGroup) {
      // A group defines a message and a field. The field has the message's name in lower case.
      if (this.tokens[this.at] === "[") this.skipBrackets();
      message.messages.push(this.readMessage(message.name, name));
      type = name;
      name = name.toLowerCase();
    } else this.expectFieldEnd();
    message.fields.set(number, {
      name,
      number,
      type,
      kind: label === "repeated" ? "repeated" : "single",
      keyType: "",
      hasPresence: hasPresence || label === "optional",
      oneof,
      isRequired: label === "required",
      isGroup,
    });
  }

  private readFieldNumber(): number {
    this.expect("=");
    const text = this.next();
    const number = Number(text);
    if (!Number.isSafeInteger(number) || number < 1)
      throw new DecodingError(`the schema has an invalid field number: ${text}`);
    return number;
  }

  private expectFieldEnd(): void {
    if (this.tokens[this.at] === "[") this.skipBrackets();
    this.expect(";");
  }

  private readEnum(scope: string): void {
    const name = qualifiedName(scope, this.next());
    const symbols = new Map<number, string>();
    this.types.enums.set(name, { name, symbols });
    this.expect("{");
    for (let word = this.next(); word !== "}"; word = this.next()) {
      if (word === "option" || word === "reserved") this.skipStatement();
      else if (word !== ";") {
        this.expect("=");
        const number = Number(this.next());
        // An enum number may have several names. Show the first name.
        if (!symbols.has(number)) symbols.set(number, word);
        this.expectFieldEnd();
      }
    }
  }

  /** Skips a statement, which ends with a semicolon or a block. */
  private skipStatement(): void {
    for (let depth = 0; ; ) {
      const word = this.next();
      if (word === "{" || word === "[") depth++;
      else if (word === "]") depth--;
      else if (word === "}" && --depth === 0) {
        // An option with a block as its value also ends with a semicolon.
        if (this.tokens[this.at] === ";") this.at++;
        return;
      } else if (word === ";" && depth === 0) return;
    }
  }

  private skipBrackets(): void {
    for (let depth = 0; ; ) {
      const word = this.next();
      if (word === "[") depth++;
      else if (word === "]" && --depth === 0) return;
    }
  }

  private next(): string {
    if (this.at >= this.tokens.length) throw new DecodingError("the schema ends too early");
    return this.tokens[this.at++];
  }

  private expect(word: string): void {
    const found = this.next();
    if (found !== word) throw new DecodingError(`the schema has ${found} instead of ${word}`);
  }
}

function tokenize(text: string): string[] {
  const tokens: string[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < text.length) {
    const { lastIndex } = TOKEN;
    const found = TOKEN.exec(text);
    if (found === null)
      throw new DecodingError(`the schema cannot be read at ${text.slice(lastIndex, lastIndex + 20)}`);
    if (found[1] !== undefined) tokens.push(found[1]);
  }
  return tokens;
}

function qualifiedName(scope: string, name: string): string {
  return scope === "" ? name : `${scope}.${name}`;
}
