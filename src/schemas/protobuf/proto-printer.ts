import {
  type Container,
  type Enum,
  type Extend,
  type Field,
  fieldsByOneof,
  isLiteral,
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

/** Lines of text. A nested list is indented by one more level. */
type Lines = (string | Lines)[];

const ESCAPES: Readonly<Record<string, string>> = {
  "\x07": "a",
  "\b": "b",
  "\f": "f",
  "\n": "n",
  "\r": "r",
  "\t": "t",
  "\v": "v",
  '"': '"',
  "'": "'",
  "\\": "\\",
};
/** Options of a field that are printed after all others. */
const LAST_OPTIONS = ["default", "json_name"];

/** Prints a file in the layout that Confluent's registry stores. */
export function printProto(file: ProtoFile): string {
  const imports = [...file.imports.map(quoted), ...file.publicImports.map((each) => `public ${quoted(each)}`)];
  const lines = [
    ...(file.syntax === "" ? [] : [`syntax = "${file.syntax}";`]),
    ...(file.package === "" ? [] : [`package ${file.package};`]),
    ...[
      imports.map((each) => `import ${each};`),
      file.options.flatMap(optionStatement),
      typeLines(file),
      file.extends.flatMap(extendLines),
      file.services.flatMap(serviceLines),
    ].flatMap((section) => (section.length === 0 ? [] : ["", ...section])),
  ];
  return render(lines, "");
}

function render(lines: Lines, indent: string): string {
  let text = "";
  for (const each of lines) text += typeof each === "string" ? `${indent}${each}\n` : render(each, `${indent}  `);
  return text;
}

/** Returns a block whose sections are separated by empty lines. */
function block(head: string, ...sections: Lines[]): Lines {
  const body = sections.flatMap((section): Lines => (section.length === 0 ? [] : ["", section])).slice(1);
  return body.length === 0 ? [`${head} {}`] : [`${head} {`, ...body, "}"];
}

/** Adds text before the first line and after the last. */
function surround(before: string, lines: Lines, after = ""): Lines {
  const opened = lines.with(0, `${before}${lines[0]}`);
  return opened.with(-1, `${opened.at(-1)}${after}`);
}

function commaSeparated([open, close]: string, items: readonly Lines[]): Lines {
  return [open, items.flatMap((each, at) => surround("", each, at < items.length - 1 ? "," : "")), close];
}

function typeLines({ messages, enums }: Container): Lines {
  return [...messages.flatMap((each) => messageLines(`message ${each.name}`, each)), ...enums.flatMap(enumLines)];
}

function messageLines(head: string, message: Message): Lines {
  const byOneof = fieldsByOneof(message.fields);
  const [fields, groups] = fieldSections(byOneof.get(undefined));
  return block(
    head,
    message.reserved.map((each) => rangeStatement("reserved", each, MAX_FIELD_NUMBER)),
    message.options.flatMap(optionStatement),
    fields,
    message.oneofs.flatMap(({ name, options }) =>
      block(`oneof ${name}`, options.flatMap(optionStatement), ...fieldSections(byOneof.get(name))),
    ),
    groups,
    message.extensions.map((each) => rangeStatement("extensions", each, MAX_FIELD_NUMBER)),
    typeLines(message),
    message.extends.flatMap(extendLines),
  );
}

function fieldSections(all: readonly Field[] = []): [fields: Lines, groups: Lines] {
  return [all.filter(({ group }) => !group).flatMap(fieldLines), all.filter(({ group }) => group).flatMap(fieldLines)];
}

function fieldLines({ label, type, keyType, name, number, group, options }: Field): Lines {
  const prefix = label === "" ? "" : `${label} `;
  if (group !== undefined) return messageLines(`${prefix}group ${type} = ${number}`, group);
  const ordered = options.toSorted((a, b) => LAST_OPTIONS.indexOf(a.name) - LAST_OPTIONS.indexOf(b.name));
  const head = `${prefix}${keyType === undefined ? type : `map<${keyType}, ${type}>`} ${name} = ${number}`;
  return withOptions(head, type === "bytes" ? ordered.map(withBareDefault) : ordered);
}

/** Removes the quotes from a default of bytes, as Confluent does, if the text can be parsed without them. */
function withBareDefault({ name, value }: Option): Option {
  const isBare = name === "default" && isLiteral(value) && /^\w+$/.test(value.text);
  return { name, value: isBare ? { text: value.text, isString: false } : value };
}

function withOptions(head: string, options: readonly Option[]): Lines {
  if (options.length === 0) return [`${head};`];
  if (options.length === 1) return surround(`${head} [`, optionLines(options[0]), "];");
  return surround(`${head} `, commaSeparated("[]", options.map(optionLines)), ";");
}

function enumLines({ name, reserved, options, values }: Enum): Lines {
  return block(`enum ${name}`, [
    ...reserved.map((each) => rangeStatement("reserved", each, MAX_ENUM_NUMBER)),
    ...options.flatMap(optionStatement),
    ...values.flatMap((each) => withOptions(`${each.name} = ${each.number}`, each.options)),
  ]);
}

function rangeStatement(keyword: string, items: readonly (Range | string)[], max: number): string {
  const range = ([first, last]: Range): string =>
    first === last ? `${first}` : `${first} to ${last === max ? "max" : last}`;
  return `${keyword} ${items.map((each) => (typeof each === "string" ? quoted(each) : range(each))).join(", ")};`;
}

function extendLines({ type, fields }: Extend): Lines {
  return block(`extend ${type}`, fields.flatMap(fieldLines));
}

function serviceLines({ name, options, methods }: Service): Lines {
  return block(`service ${name}`, options.flatMap(optionStatement), methods.flatMap(methodLines));
}

function methodLines({ name, input, output, options }: Method): Lines {
  const payload = ({ type, isStream }: Payload): string => `(${isStream ? "stream " : ""}${type})`;
  const head = `rpc ${name} ${payload(input)} returns ${payload(output)}`;
  return surround("", options.length === 0 ? [head] : block(head, options.flatMap(optionStatement)), ";");
}

function optionStatement(option: Option): Lines {
  return surround("option ", optionLines(option), ";");
}

function optionLines({ name, value }: Option): Lines {
  return surround(`${name} = `, valueLines(value));
}

function valueLines(value: OptionValue): Lines {
  if (isLiteral(value)) return [value.isString ? quoted(value.text) : value.text];
  if (Array.isArray(value)) return commaSeparated("[]", value.map(valueLines));
  return commaSeparated(
    "{}",
    Array.from(value, ([name, each]) => surround(`${name}: `, valueLines(each))),
  );
}

function quoted(text: string): string {
  return `"${text.replace(/[\p{Cc}"'\\]/gu, (char) => (char in ESCAPES ? `\\${ESCAPES[char]}` : char))}"`;
}
