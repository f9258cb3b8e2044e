import { quoted } from "./proto-strings.ts";
import {
  type Enum,
  type Extend,
  emptyMessage,
  type Field,
  fieldsByOneof,
  IMPORT_KINDS,
  isLiteral,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  nestedMessages,
  type Option,
  type OptionValue,
  type Payload,
  type ProtoFile,
  type Range,
  type Service,
} from "./proto-tree.ts";

/** Lines of text. A nested list is indented by one more level. */
type Lines = (string | Lines)[];

/** Options of a field that are printed after all others. */
const LAST_OPTIONS = ["default", "json_name"];

interface Style {
  readonly isExact: boolean;
  readonly hasEdition: boolean;
}

/**
 * Prints a file in the layout that Confluent's registry stores. That layout moves maps and groups in
 * front of the nested messages, which changes their indexes, and omits quotes that protoc requires. If
 * `isExact`, the text differs from Confluent's where that is needed to avoid both.
 */
export function printProto(file: ProtoFile, isExact = true): string {
  const style = { isExact, hasEdition: file.edition !== "" };
  const imports = IMPORT_KINDS.flatMap((wanted) => file.imports.filter(({ kind }) => kind === wanted));
  const lines = [
    ...(file.syntax === "" ? [] : [`syntax = "${file.syntax}";`]),
    ...(file.edition === "" ? [] : [`edition = "${file.edition}";`]),
    ...(file.package === "" ? [] : [`package ${file.package};`]),
    ...[
      imports.map(({ kind, path }) => `import ${prefix(kind)}${quoted(path)};`),
      file.options.flatMap(optionStatement),
      ...bodySections(style, { ...emptyMessage(""), ...file }),
      file.services.flatMap(serviceLines),
    ].flatMap((section) => (section.length === 0 ? [] : ["", ...section])),
  ];
  return render(lines, "");
}

export function printValue(value: OptionValue): string {
  return render(valueLines(value), "").trimEnd();
}

function prefix(word = ""): string {
  return word === "" ? "" : `${word} `;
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

function messageLines(
  style: Style,
  message: Message,
  head = `${prefix(message.visibility)}message ${message.name}`,
): Lines {
  return block(
    head,
    message.reserved.map((each) => `reserved ${rangeList(style, each, MAX_FIELD_NUMBER)};`),
    message.options.flatMap(optionStatement),
    ...bodySections(style, message),
  );
}

function bodySections(style: Style, message: Message): Lines[] {
  const byOneof = fieldsByOneof(message.fields);
  const isInPlace = style.isExact && changesIndexes(message);
  const positions = new Map(isInPlace ? message.compiledOrder.map((name, at) => [name, at]) : []);
  const position = ({ type }: Field): number => positions.get(type) ?? 0;
  const lines = (fields: readonly Field[]): Lines => fields.flatMap((each) => fieldLines(style, each));
  const split = (all: readonly Field[] = []): [fields: Field[], groups: Field[]] => [
    all.filter(({ group }) => !group),
    all.filter(({ group }) => group).sort((a, b) => position(a) - position(b)),
  ];
  // Each part that declares a message is printed in its section, or else at that message's position.
  const placed: Lines[] = [];
  const place = (name: string | undefined, part: Lines): Lines => {
    const at = positions.get(name ?? "");
    if (at === undefined) return part;
    placed[at] = [...(placed[at] ?? []), ...part];
    return [];
  };
  const [fields, groups] = split(byOneof.get(undefined));
  const declared = new Set(nestedMessages(message).map(({ name }) => name));
  const entries = message.compiledOrder.filter((name) => !declared.has(name));
  const extendLines = ({ type, fields: all }: Extend): Lines => {
    const [plain, own] = isInPlace ? split(all) : [all, []];
    const moved = own.flatMap((each) => place(each.type, block(`extend ${type}`, lines([each]))));
    return own.length > 0 && plain.length === 0 ? moved : [...moved, ...block(`extend ${type}`, lines(plain))];
  };
  const sections = [
    runsOfFields(fields).flatMap((run, at) => place(entries[at], lines(run))),
    message.oneofs.flatMap(({ name, options }) => {
      const [members, own] = split(byOneof.get(name));
      return place(own[0]?.type, block(`oneof ${name}`, options.flatMap(optionStatement), lines(members), lines(own)));
    }),
    groups.flatMap((each) => place(each.type, lines([each]))),
    message.extensions.flatMap(({ ranges, options }) =>
      withOptions(`extensions ${rangeList(style, ranges, MAX_FIELD_NUMBER)}`, options, ";"),
    ),
    [
      ...message.messages.flatMap((each) => place(each.name, messageLines(style, each))),
      ...message.enums.flatMap((each) => enumLines(style, each)),
    ],
    message.extends.flatMap(extendLines),
  ];
  return [sections[0], placed.flat(1), ...sections.slice(1)];
}

/** Splits fields after each map but the last. */
function runsOfFields(fields: readonly Field[]): Field[][] {
  const last = fields.findLast(({ keyType }) => keyType !== undefined);
  const runs: Field[][] = [[]];
  for (const field of fields) {
    runs[runs.length - 1].push(field);
    if (field.keyType !== undefined && field !== last) runs.push([]);
  }
  return runs;
}

/** Returns whether Confluent's layout gives a nested message another index than protoc does. */
function changesIndexes(message: Message): boolean {
  const byOneof = fieldsByOneof(message.fields);
  const groupsOf = (fields: readonly Field[] = []): Message[] => fields.flatMap(({ group }) => group ?? []);
  const printed = [
    ...message.oneofs.flatMap(({ name }) => groupsOf(byOneof.get(name))),
    ...groupsOf(byOneof.get(undefined)),
    ...message.messages,
    ...message.extends.flatMap(({ fields }) => groupsOf(fields)),
  ];
  const maps = message.compiledOrder.length - printed.length;
  return printed.some(({ name }, at) => message.compiledOrder[maps + at] !== name);
}

function fieldLines(style: Style, { label, type, keyType, name, number, group, options }: Field): Lines {
  const ordered = options.toSorted((a, b) => LAST_OPTIONS.indexOf(a.name) - LAST_OPTIONS.indexOf(b.name));
  if (group !== undefined) {
    const head = withOptions(`${prefix(label)}group ${type} = ${number}`, ordered, "");
    return [...head.slice(0, -1), ...messageLines(style, group, String(head.at(-1)))];
  }
  const head = `${prefix(label)}${keyType === undefined ? type : `map<${keyType}, ${type}>`} ${name} = ${number}`;
  return withOptions(head, type === "bytes" && !style.isExact ? ordered.map(withBareDefault) : ordered, ";");
}

/** Removes the quotes from a default of bytes, as Confluent does, if the text can be parsed without them. */
function withBareDefault({ name, value }: Option): Option {
  const isBare = name === "default" && isLiteral(value) && /^\w+$/.test(value.text);
  return { name, value: isBare ? { text: value.text, isString: false } : value };
}

function withOptions(head: string, options: readonly Option[], end: string): Lines {
  if (options.length === 0) return [`${head}${end}`];
  if (options.length === 1) return surround(`${head} [`, optionLines(options[0]), `]${end}`);
  return surround(`${head} `, commaSeparated("[]", options.map(optionLines)), end);
}

function enumLines(style: Style, { name, visibility, reserved, options, values }: Enum): Lines {
  return block(`${prefix(visibility)}enum ${name}`, [
    ...reserved.map((each) => `reserved ${rangeList(style, each, MAX_ENUM_NUMBER)};`),
    ...options.flatMap(optionStatement),
    ...values.flatMap((each) => withOptions(`${each.name} = ${each.number}`, each.options, ";")),
  ]);
}

function rangeList({ hasEdition }: Style, items: readonly (Range | string)[], max: number): string {
  const range = ([first, last]: Range): string =>
    first === last ? `${first}` : `${first} to ${last === max ? "max" : last}`;
  const name = (text: string): string => (hasEdition && /^[A-Za-z_]\w*$/.test(text) ? text : quoted(text));
  return items.map((each) => (typeof each === "string" ? name(each) : range(each))).join(", ");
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
