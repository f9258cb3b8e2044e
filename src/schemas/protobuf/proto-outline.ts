import { ANY_TEXT, formOfKinds, type Outline, type ValueForm } from "../outline.ts";
import { type FieldLayout, isMessage, type ProtoLayouts } from "./proto-layouts.ts";

const LIST_MESSAGES = ["google.protobuf.ListValue", "google.protobuf.Value"];
/** Forms of the messages that JSON does not write as objects. */
const MESSAGE_FORMS: readonly (readonly [names: RegExp, form: ValueForm])[] = [
  [/^google\.protobuf\.Timestamp$/, formOfKinds("instant")],
  [/^google\.protobuf\.BoolValue$/, formOfKinds("boolean")],
  [/^google\.protobuf\.U?Int(32|64)Value$/, formOfKinds("integer")],
  [/^(google\.protobuf\.(Float|Double)Value|confluent\.type\.Decimal)$/, formOfKinds("number")],
  [/^google\.protobuf\.ListValue$/, formOfKinds("list")],
  [/^google\.protobuf\.((String|Bytes)?Value|FieldMask)$/, ANY_TEXT],
];

/** Returns the outline of the message `name`, or of the first if `name` is null. */
export function protoOutline(layouts: ProtoLayouts, name: string | null): Outline {
  const type = layouts.messageNamed(name);
  const named = type === undefined ? [] : [...layouts.of(type).byName];
  return {
    fields: Array.from(new Set(named.map(([, field]) => field)), (field) => ({
      ...formOf(field),
      name: field.name,
      aliases: named.filter(([, each]) => each === field).map(([alias]) => alias),
      isOptional: field.label !== "required",
    })),
    // If the message is missing, the encoder reports that.
    otherField: () => (type === undefined || type.name === "google.protobuf.Struct" ? ANY_TEXT : undefined),
    takesLists: LIST_MESSAGES.includes(type?.name ?? "") ? "yes" : "no",
    takesQuotedNumbers: true,
  };
}

function formOf({ kind, target, oneof }: FieldLayout): ValueForm {
  if (kind !== "single") return formOfKinds(kind === "list" ? "list" : "object");
  const form = formOfTarget(target);
  // A table has a column for each field of a oneof, and all but one of them are empty.
  return oneof === undefined ? form : { ...form, takesText: (text) => text !== "" && form.takesText(text) };
}

function formOfTarget(target: FieldLayout["target"]): ValueForm {
  if (isMessage(target)) return MESSAGE_FORMS.find(([names]) => names.test(target.name))?.[1] ?? formOfKinds("object");
  if (target === "string" || target === "bytes") return ANY_TEXT;
  if (target === "bool") return formOfKinds("boolean");
  if (typeof target === "string") return formOfKinds(target === "float" || target === "double" ? "number" : "integer");
  const symbols = target.values.map(({ name }) => name);
  return { kinds: new Set(), symbols, takesText: (text) => symbols.includes(text) };
}
