import { PartCount } from "../limits.js";
import { ProtoTokens } from "./proto-tokens.js";
import {
  addMember,
  type Container,
  type Enum,
  type Extend,
  emptyContainer,
  emptyMessage,
  entryName,
  type Field,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  type Option,
  type OptionValue,
  type Payload,
  type ProtoFile,
  type Range,
  type Service,
} from "./proto-tree.js";

const LABELS = ["optional", "required", "repeated"] as const;

/**
 * Parses a .proto file. If `isStrict`, editions are rejected, and labels must suit the syntax. Throws
 * a `SchemaError` if the file is invalid.
 */
export function parseProto(text: string, isStrict = false, parts = new PartCount()): ProtoFile {
  return new ProtoParser(new ProtoTokens(text, parts), isStrict).readFile();
}

class ProtoParser {
  private readonly tokens: ProtoTokens;
  private readonly isStrict: boolean;
  private readonly file: ProtoFile = {
    syntax: "",
    package: "",
    imports: [],
    publicImports: [],
    services: [],
    ...emptyContainer(),
  };

  constructor(tokens: ProtoTokens, isStrict: boolean) {
    this.tokens = tokens;
    this.isStrict = isStrict;
  }

  readFile(): ProtoFile {
    const { tokens, file } = this;
    this.readSyntax();
    while (tokens.current !== "") {
      if (file.package === "" && tokens.accept("package")) file.package = this.terminated(tokens.dottedName());
      else if (tokens.accept("import")) {
        tokens.accept("weak");
        (tokens.accept("public") ? file.publicImports : file.imports).push(this.terminated(tokens.string()));
      } else if (tokens.accept("service")) file.services.push(this.readService());
      else if (!tokens.accept(";") && !this.acceptDeclaration(file))
        throw tokens.unexpected("import, option, message, enum, extend or service");
    }
    return file;
  }

  private readSyntax(): void {
    const { tokens } = this;
    if (this.isStrict && tokens.current === "edition") throw tokens.unexpected('the syntax "proto2" or "proto3"');
    if (tokens.accept("edition")) {
      tokens.expect("=");
      tokens.string();
    } else if (tokens.accept("syntax")) {
      tokens.expect("=");
      this.file.syntax = this.terminated(tokens.matching(/^["']proto[23].$/, '"proto2" or "proto3"')).slice(1, -1);
    }
  }

  /** Reads the semicolon after `value`. */
  private terminated<T>(value: T): T {
    this.tokens.expect(";");
    return value;
  }

  private acceptDeclaration(into: Container, compiledOrder: string[] = []): boolean {
    const { tokens } = this;
    if (tokens.accept("message")) {
      compiledOrder.push(tokens.current);
      into.messages.push(this.readMessage(tokens.name()));
    } else if (tokens.accept("enum")) into.enums.push(this.readEnum());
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
        message.extensions.push(tokens.list(() => this.readRange(MAX_FIELD_NUMBER)));
        this.terminated(this.readBracketOptions());
      } else if (tokens.accept("oneof")) {
        const oneof = { name: tokens.name(), options: [] };
        message.oneofs.push(oneof);
        tokens.block(() => this.acceptOption(oneof.options) || fields.push(this.readField(compiledOrder, oneof.name)));
      } else if (!this.acceptDeclaration(message, compiledOrder)) fields.push(this.readField(compiledOrder));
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
    // A group defines a message and a field. The field has the message's name in lower case.
    compiledOrder.push(field.name);
    return { ...field, type: field.name, name: field.name.toLowerCase(), group: this.readMessage(field.name) };
  }

  private readLabel(): Field["label"] {
    const { tokens, isStrict } = this;
    const isProto3 = this.file.syntax === "proto3";
    if (isStrict && isProto3 && tokens.current === "required") throw tokens.unexpected("a field of proto3");
    const label = LABELS.find((each) => tokens.accept(each)) ?? "";
    if (isStrict && !isProto3 && label === "" && tokens.current !== "map")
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
      return !this.isStrict && /^[A-Za-z_]/.test(tokens.current) ? tokens.name() : this.readRange(max);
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
    let name = this.readOptionName("()");
    while (tokens.current.startsWith(".")) {
      const part = tokens.next();
      name += part.endsWith(".") ? part + this.readOptionName("()") : part;
    }
    tokens.expect("=");
    return { name, value: this.readOptionValue() };
  }

  /** Reads a name, which is in brackets if it names an extension. */
  private readOptionName([open, close]: string): string {
    const { tokens } = this;
    if (!tokens.accept(open)) return tokens.dottedName();
    let name = tokens.dottedName();
    if (tokens.accept("/")) name += `/${tokens.dottedName()}`;
    tokens.expect(close);
    return open + name + close;
  }

  private readOptionValue(): OptionValue {
    const { tokens } = this;
    if (tokens.isString) return { text: tokens.string(), isString: true };
    if (tokens.current === "[") {
      const items: OptionValue[] = [];
      tokens.block(() => tokens.accept(",") || items.push(this.readOptionValue()), "[]");
      return items;
    }
    if (tokens.current !== "{") return { text: tokens.matching(/\w/, "a value"), isString: false };
    const members = new Map<string, OptionValue>();
    tokens.block(() => {
      const name = this.readOptionName("[]");
      tokens.accept(":");
      addMember(members, name, this.readOptionValue());
      tokens.accept(",");
    });
    return members;
  }
}
