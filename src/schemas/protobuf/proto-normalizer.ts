import { qualifiedName } from "../limits.ts";
import { isClosedEnum } from "./proto-features.ts";
import { normalizedOptions } from "./proto-options.ts";
import {
  type Container,
  type Enum,
  entryName,
  type Field,
  type Message,
  type Option,
  type Payload,
  type ProtoFile,
  type Range,
  SCALAR_TYPES,
} from "./proto-tree.ts";
import type { ProtoTypes } from "./proto-types.ts";

/**
 * Returns a file in its normal form: names are absolute, and everything whose order has no meaning
 * is sorted. Messages keep their order, because records refer to them by position. If `isExact`, an enum
 * also keeps its first value, which is its default. Confluent's registry sorts that value too.
 */
export function normalizeProto(schema: ProtoTypes, isExact = true): ProtoFile {
  const absolute = (scope: string, type: string): string =>
    SCALAR_TYPES.has(type) ? type : `.${schema.resolve(scope, type).name}`;

  function withOptions<T extends { readonly options: Option[] }>(scope: string, owner: T): T {
    return { ...owner, options: normalizedOptions(owner.options, (name) => schema.extensionName(scope, name)) };
  }

  function normalizeContainer<T extends Container>(scope: string, container: T, optionScope = scope): T {
    return {
      ...withOptions(optionScope, container),
      messages: container.messages.map((each) => normalizeMessage(scope, each)),
      enums: container.enums.map((each) => normalizeEnum(scope, each)),
      extends: container.extends.map(({ type, fields }) => ({
        type: absolute(scope, type),
        fields: normalizeFields(scope, fields),
      })),
    };
  }

  function normalizeMessage(outer: string, message: Message): Message {
    const scope = qualifiedName(outer, message.name);
    const withMaps = message.fields.map((each) => schema.asMap(scope, each));
    const entries = new Set(
      withMaps.filter((each, at) => each !== message.fields[at]).map(({ name }) => entryName(name)),
    );
    const fields = normalizeFields(scope, withMaps);
    const oneofs = new Map<string | undefined, Message["oneofs"][number]>(
      message.oneofs.map((each) => [each.name, withOptions(scope, each)]),
    );
    return normalizeContainer(
      scope,
      {
        ...message,
        fields,
        oneofs: [...new Set(fields.flatMap(({ oneof }) => oneofs.get(oneof) ?? []))],
        messages: message.messages.filter(({ name }) => !entries.has(name)),
        reserved: onePerStatement(message.reserved),
        extensions: message.extensions
          .flatMap(({ ranges, options }) => ranges.map((range) => withOptions(outer, { ranges: [range], options })))
          .sort((a, b) => a.ranges[0][0] - b.ranges[0][0]),
      },
      outer,
    );
  }

  function normalizeFields(scope: string, fields: readonly Field[]): Field[] {
    return fields
      .toSorted((a, b) => a.number - b.number)
      .map((field) => ({
        ...withOptions(scope, field),
        ...(field.group ? { group: normalizeMessage(scope, field.group) } : { type: absolute(scope, field.type) }),
      }));
  }

  function normalizeEnum(scope: string, declared: Enum): Enum {
    const [first] = declared.values;
    const keepsFirst = isExact && (first?.number === 0 || isClosedEnum(schema.file, declared));
    const rank = (value: Enum["values"][number]): number => (keepsFirst && value === first ? 0 : 1);
    const values = declared.values.toSorted(
      (a, b) => rank(a) - rank(b) || a.number - b.number || (a.name < b.name ? -1 : 1),
    );
    return {
      ...withOptions(scope, declared),
      values: values.map((each) => withOptions(scope, each)),
      reserved: onePerStatement(declared.reserved),
    };
  }

  const { file } = schema;
  const scope = file.package;
  const payload = ({ type, isStream }: Payload): Payload => ({ type: absolute(scope, type), isStream });
  return {
    ...normalizeContainer(scope, file),
    syntax: file.syntax === "proto2" ? "" : file.syntax,
    imports: [...new Map(file.imports.map((each) => [`${each.kind} ${each.path}`, each]))]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, each]) => each),
    services: file.services.map((service) => ({
      ...withOptions(scope, service),
      methods: service.methods.map((each) => ({
        ...withOptions(scope, each),
        input: payload(each.input),
        output: payload(each.output),
      })),
    })),
  };
}

function onePerStatement(statements: readonly (Range | string)[][]): (Range | string)[][] {
  const items = statements.flat();
  const ranges = items.filter((each) => typeof each !== "string").sort((a, b) => a[0] - b[0]);
  return [...ranges, ...items.filter((each) => typeof each === "string").sort()].map((each) => [each]);
}
