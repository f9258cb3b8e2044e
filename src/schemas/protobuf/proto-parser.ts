import { PartCount, SchemaError } from "../limits.ts";
import { EDITIONS } from "./proto-features.ts";
import { ProtoTokens } from "./proto-tokens.ts";
import {
  addMember,
  type Container,
  type Enum,
  type Extend,
  emptyFile,
  emptyMessage,
  entryName,
  type Field,
  type Import,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  type Option,
  type OptionValue,
  type Payload,
  type ProtoFile,
  type Range,
  type Reading,
  type Service,
} from "./proto-tree.ts";

const LABELS = ["optional", "required", "repeated"] as const;
const VISIBILITIES = ["export", "local"] as const;

/** Parses a .proto file. Throws a `SchemaError` if it is invalid. */
export function parseProto(text: string, reading: Reading = "lenient", parts = new PartCount()): ProtoFile {
  return new ProtoParser(text, reading, parts).readFile();
}

export function parseOptionValue(text: string, parts: PartCount): OptionValue {
  return new ProtoParser(text, "lenient", parts).readOptionValue();
}

/** Returns `edition`. Throws a `SchemaError` if it is not implemented. */
export function supportedEdition(edition: string): string {
  if (EDITIONS.includes(edition)) return edition;
  throw new SchemaError(`the edition "${edition.slice(0, 40)}" is not supported; expected ${EDITIONS.join(" or ")}`);
}

class ProtoParser {
  private readonly tokens: ProtoTokens;
  private readonly isStrict: boolean;
  private readonly isLossy: boolean;
  private readonly file = emptyFile();

  constructor(text: string, reading: Reading, parts: PartCount) {
    this.isStrict = reading === "strict";
    this.isLossy = reading === "lossy";
    this.tokens = new ProtoTokens(text, parts, this.isLossy);
  }

  readFile(): ProtoFile {
    const { tokens, file } = this;
    if (this.isStrict && tokens.current === "") throw tokens.unexpected("a declaration");
    this.readSyntax();
    while (tokens.current !== "") {
      if (file.package === "" && tokens.accept("package")) file.package = this.terminated(tokens.dottedName());
      else if (tokens.accept("import")) file.imports.push(this.terminated(this.readImport()));
      else if (tokens.accept("service")) file.services.push(this.readService());
      else if (!tokens.accept(";") && !this.acceptDeclaration(file))
        throw tokens.unexpected("import, option, message, enum, extend or service");
    }
    return file;
  }

  private readSyntax(): void {
    const { tokens } = this;
    if (tokens.accept("edition")) {
      tokens.expect("=");
      this.file.edition = supportedEdition(this.terminated(tokens.string()));
    } else if (tokens.accept("syntax")) {
      tokens.expect("=");
      this.file.syntax = this.terminated(tokens.matching(/^["']proto[23].$/, '"proto2" or "proto3"')).slice(1, -1);
    }
  }

  private readImport(): Import {
    const { tokens } = this;
    const kinds = ["public", this.file.edition >= "2024" ? "option" : "weak"] as const;
    const kind = kinds.find((each) => tokens.accept(each)) ?? "";
    return { path: tokens.string(), kind: this.isLossy && kind === "weak" ? "" : kind };
  }

  /** Reads the semicolon after `value`. */
  private terminated<T>(value: T): T {
    this.tokens.expect(";");
    return value;
  }

  private acceptDeclaration(into: Container): boolean {
    const { tokens } = this;
    const { compiledOrder } = into;
    const visibility = this.file.edition >= "2024" ? VISIBILITIES.find((each) => tokens.accept(each)) : undefined;
    if (tokens.accept("message")) {
      compiledOrder.push(tokens.current);
      into.messages.push({ ...this.readMessage(tokens.name()), visibility });
    } else if (tokens.accept("enum")) into.enums.push({ ...this.readEnum(), visibility });
    else if (visibility !== undefined) throw tokens.unexpected("message or enum");
    else if (tokens.accept("extend")) {
      const extend: Extend = { type: tokens.dottedName(), fields: [] };
      tokens.block(() => extend.fields.push(this.readField(compiledOrder)));
      into.extends.push(extend);
    } else return this.acceptOption(into.options);
    return true;
  }

  private readMessage(name: string): Message {
    const { tokens } = this;
    const message = emptyMessage(name);
    const { fields, compiledOrder } = message;
    tokens.block(() => {
      if (tokens.accept("reserved")) message.reserved.push(this.readReserved(MAX_FIELD_NUMBER));
      else if (tokens.accept("extensions")) {
        const ranges = tokens.list(() => this.readRange(MAX_FIELD_NUMBER));
        const options = this.terminated(this.readBracketOptions());
        message.extensions.push({ ranges, options: this.isLossy ? [] : options });
      } else if (tokens.accept("oneof")) {
        const oneof = { name: tokens.name(), options: [] };
        message.oneofs.push(oneof);
        tokens.block(() => this.acceptOption(oneof.options) || fields.push(this.readField(compiledOrder, oneof.name)));
      } else if (!this.acceptDeclaration(message)) fields.push(this.readField(compiledOrder));
    });
    return message;
  }

  private readField(compiledOrder: string[], oneof?: string): Field {
    const { tokens } = this;
    const label = oneof === undefined ? this.readLabel() : "";
    const type = tokens.dottedName();
    if (type === "map" && label === "" && oneof === undefined && tokens.accept("<")) {
      const keyType = tokens.dottedName();
      tokens.expect(",");
      const valueType = tokens.dottedName();
      tokens.expect(">");
      compiledOrder.push(entryName(tokens.current));
      return this.terminated({ label, keyType, type: valueType, ...this.readNumbered() });
    }
    const field: Field = { label, type, oneof, ...this.readNumbered() };
    if (type !== "group" || tokens.current !== "{") return this.terminated(field);
    if (this.file.edition !== "" || (this.isStrict && this.file.syntax === "proto3"))
      throw new SchemaError(`${field.name} is a group, which only proto2 has`);
    // A group defines a message and a field. The field has the message's name in lower case.
    compiledOrder.push(field.name);
    const options = this.isLossy ? [] : field.options;
    return { ...field, type: field.name, name: field.name.toLowerCase(), options, group: this.readMessage(field.name) };
  }

  private readLabel(): Field["label"] {
    const { tokens, isStrict } = this;
    const { syntax, edition } = this.file;
    if (edition !== "" && (tokens.current === "optional" || tokens.current === "required"))
      throw tokens.unexpected("a type, because editions use features.field_presence instead of this label,");
    if (isStrict && syntax === "proto3" && tokens.current === "required") throw tokens.unexpected("a field of proto3");
    const label = LABELS.find((each) => tokens.accept(each)) ?? "";
    if (isStrict && syntax !== "proto3" && edition === "" && label === "" && tokens.current !== "map")
      throw tokens.unexpected("optional, required or repeated");
    return label;
  }

  private readNumbered(): Enum["values"][number] {
    const name = this.tokens.name();
    this.tokens.expect("=");
    return { name, number: this.tokens.integer(), options: this.readBracketOptions() };
  }

  private readEnum(): Enum {
    const { tokens } = this;
    const found: Enum = { name: tokens.name(), options: [], values: [], reserved: [] };
    tokens.block(() => {
      if (tokens.accept("reserved")) found.reserved.push(this.readReserved(MAX_ENUM_NUMBER));
      else if (!this.acceptOption(found.options)) found.values.push(this.terminated(this.readNumbered()));
    });
    return found;
  }

  private readReserved(max: number): (Range | string)[] {
    const { tokens } = this;
    const readItem = (): Range | string => {
      if (tokens.isString) return tokens.string();
      // Editions write reserved names without quotes.
      const allowsName = !this.isStrict || this.file.edition !== "";
      return allowsName && /^[A-Za-z_]/.test(tokens.current) ? tokens.name() : this.readRange(max);
    };
    return this.terminated(tokens.list(readItem));
  }

  private readRange(max: number): Range {
    const { tokens } = this;
    const first = tokens.integer();
    if (!tokens.accept("to")) return [first, first];
    return [first, tokens.accept("max") ? max : tokens.integer()];
  }

  private readService(): Service {
    const service: Service = { name: this.tokens.name(), options: [], methods: [] };
    this.tokens.block(() => this.acceptOption(service.options) || service.methods.push(this.readMethod()));
    return service;
  }

  private readMethod(): Method {
    const { tokens } = this;
    tokens.expect("rpc");
    const [name, input] = [tokens.name(), this.readPayload()];
    tokens.expect("returns");
    const method: Method = { name, input, output: this.readPayload(), options: [] };
    if (!tokens.accept(";")) tokens.block(() => this.acceptOption(method.options) || tokens.expect("}"));
    return method;
  }

  private readPayload(): Payload {
    const { tokens } = this;
    tokens.expect("(");
    const payload = { isStream: tokens.accept("stream"), type: tokens.dottedName() };
    tokens.expect(")");
    return payload;
  }

  private acceptOption(into: Option[]): boolean {
    if (!this.tokens.accept("option")) return false;
    into.push(this.terminated(this.readOption()));
    return true;
  }

  private readBracketOptions(): Option[] {
    if (!this.tokens.accept("[")) return [];
    const options = this.tokens.list(() => this.readOption());
    this.tokens.expect("]");
    return options;
  }

  private readOption(): Option {
    const { tokens } = this;
    let name = "";
    let part = this.readOptionName("()");
    while (part.endsWith(".") || tokens.current.startsWith(".")) {
      name += part;
      part = part.endsWith(".") ? this.readOptionName("()") : tokens.next();
    }
    name += part;
    tokens.expect("=");
    return { name, value: this.readOptionValue() };
  }

  /** Reads a name, which is in brackets if it names an extension. */
  private readOptionName([open, close]: string): string {
    const { tokens } = this;
    if (!tokens.accept(open)) return tokens.matching(/^[A-Za-z_]/, "a name");
    let name = tokens.dottedName();
    if (tokens.accept("/")) name += `/${tokens.dottedName()}`;
    tokens.expect(close);
    return open + name + close;
  }

  readOptionValue(): OptionValue {
    const { tokens } = this;
    if (tokens.isString) return { text: tokens.string(), isString: true };
    if (tokens.current === "[") {
      const items: OptionValue[] = [];
      tokens.block(() => tokens.accept(",") || items.push(this.readOptionValue()), "[]");
      return items;
    }
    const brackets = tokens.current === "<" ? "<>" : "{}";
    if (tokens.current !== brackets[0]) return { text: tokens.signed("a value"), isString: false };
    const members = new Map<string, OptionValue>();
    tokens.block(() => {
      const name = this.readOptionName("[]");
      tokens.accept(":");
      addMember(members, name, this.readOptionValue());
      tokens.accept(",");
    }, brackets);
    return members;
  }
}
