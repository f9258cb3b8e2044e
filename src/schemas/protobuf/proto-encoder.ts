import { WireType } from "@bufbuild/protobuf/wire";
import { ByteWriter } from "../byte-writer.ts";
import type { Json, JsonObject } from "../json-tree.ts";
import { toShownBytes } from "../shown-value.ts";
import { EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.ts";
import type { ProtoLayouts } from "./proto-layouts.ts";
import { type FieldPlan, type MessagePlan, ProtoPlans } from "./proto-plans.ts";
import { isZero, type Scalar } from "./proto-scalars.ts";
import { hasInlineFields, VALUE } from "./short-forms.ts";

/** The last step of a path: a name, an index, or undefined for none. Paths are joined late, because most are not shown. */
type Step = string | number | undefined;

/** A field that a value sets, and the name that it uses. */
interface Member {
  readonly field: FieldPlan;
  readonly name: string;
  readonly given: Json;
}

export class ProtoEncoder {
  private readonly plans: ProtoPlans;
  /** The plan of each message that was asked for, and the numbers that precede it. */
  private readonly roots = new Map<string | null, { plan: MessagePlan; prefix: readonly number[] }>();

  constructor(layouts: ProtoLayouts) {
    this.plans = new ProtoPlans(layouts);
  }

  /**
   * Appends the message `name`, or the first if `name` is null, after its indexes. Throws an
   * `EncodingError` that names the field if the value does not match.
   */
  write(out: ByteWriter, name: string | null, value: Json): void {
    const { plan, prefix } = this.roots.get(name) ?? this.addRoot(name);
    for (const each of prefix) out.zigzag(each);
    this.writeMessage(out, plan, value, "");
  }

  private addRoot(name: string | null): { plan: MessagePlan; prefix: readonly number[] } {
    const { layouts } = this.plans;
    const all = layouts.indexesByName();
    const type = layouts.messageNamed(name);
    if (type === undefined)
      throw new EncodingError(
        `The schema has no message type${name === null ? "" : ` named ${name}; it has ${[...all.keys()].join(", ")}`}.`,
      );
    const indexes = all.get(type.name) ?? [];
    const root = { plan: this.plans.of(type), prefix: indexes.join() === "0" ? [0] : [indexes.length, ...indexes] };
    this.roots.set(name, root);
    return root;
  }

  private writeMessage(out: ByteWriter, plan: MessagePlan, value: Json, place: string): void {
    if (plan.problem !== undefined) throw new EncodingError(`${plan.problem}.`);
    const { shortForm, sorted } = plan;
    const members = (plan.isAny ? this.pack(value, place) : shortForm?.parse(value)) ?? value;
    if (!(members instanceof Map))
      throw notAllowed(place, value, shortForm?.expected ?? `an object with the fields ${namesOf(plan).join(", ")}`);
    const slots = new Array<Member | undefined>(sorted.length);
    for (const [name, given] of members) {
      const field = plan.byName.get(name);
      if (field === undefined) throw unknownField(place, name, namesOf(plan));
      // In Protobuf's JSON, null means that a field is not set.
      if (given === null) continue;
      const rival = slots[field.slot];
      if (rival !== undefined)
        throw new EncodingError(`${fieldPath(place, rival.name)} and ${name} are both set; expected only one of them.`);
      slots[field.slot] = { field, name, given };
    }
    for (const { slot, name, type } of plan.required)
      if (slots[slot] === undefined) throw notAllowed(fieldPath(place, name), undefined, `a value of the type ${type}`);
    for (const field of sorted) {
      const member = slots[field.slot];
      if (member?.field !== field) continue;
      const step = members === value ? member.name : undefined;
      if (field.kind === "single") this.writeValue(out, field, member.given, place, step, !field.hasPresence);
      else this.writeRepeated(out, field, member.given, pathOf(place, step));
    }
  }

  private writeRepeated(out: ByteWriter, field: FieldPlan, value: Json, place: string): void {
    const { scalar } = field;
    // A list of pairs has the same encoding as a map, so either may be written like the other.
    if (value instanceof Map && field.hasPairs && field.wireType !== WireType.StartGroup)
      this.writeMap(out, field, value, place);
    else if (!Array.isArray(value)) throw notAllowed(place, value, field.kind === "map" ? "an object" : "a list");
    else if (field.isPacked && value.length > 0 && scalar !== undefined) {
      writeTag(out, field, WireType.LengthDelimited);
      const start = out.beginSized();
      for (let at = 0; at < value.length; at++) scalar.write(out, parse(scalar, value[at], place, at));
      out.endSized(start, "varint");
    } else for (let at = 0; at < value.length; at++) this.writeValue(out, field, value[at], place, at, false);
  }

  private writeMap(out: ByteWriter, field: FieldPlan, entries: JsonObject, place: string): void {
    const [keyField, valueField] = field.message.fields;
    const omitsNull = valueField.scalar === undefined && valueField.message.name !== VALUE;
    const hasBoolKeys = keyField.type === "bool";
    const keyPlace = `A key of ${place}`;
    for (const [name, value] of entries) {
      writeTag(out, field, WireType.LengthDelimited);
      const start = out.beginSized();
      const key = hasBoolKeys && (name === "true" || name === "false") ? name === "true" : name;
      this.writeValue(out, keyField, key, keyPlace, undefined, false);
      if (value !== null || !omitsNull) this.writeValue(out, valueField, value, place, name, false);
      out.endSized(start, "varint");
    }
  }

  private writeValue(
    out: ByteWriter,
    field: FieldPlan,
    value: Json,
    place: string,
    step: Step,
    omitsZero: boolean,
  ): void {
    const { scalar, wireType } = field;
    if (scalar !== undefined) {
      const parsed = parse(scalar, value, place, step);
      if (omitsZero && isZero(parsed)) return;
      writeTag(out, field, wireType);
      scalar.write(out, parsed);
      return;
    }
    writeTag(out, field, wireType);
    const start = wireType === WireType.StartGroup ? undefined : out.beginSized();
    this.writeMessage(out, field.message, value, pathOf(place, step));
    if (start === undefined) writeTag(out, field, WireType.EndGroup);
    else out.endSized(start, "varint");
  }

  /** Returns the fields of an `Any` that is given with `@type` and its content. */
  private pack(value: Json, place: string): JsonObject | undefined {
    if (!(value instanceof Map) || !value.has("@type")) return undefined;
    const url = value.get("@type") as Json;
    const plan = this.plans.ofUrl(String(url));
    if (plan === undefined)
      throw notAllowed(fieldPath(place, "@type"), url, "an address that ends with a message of the schema");
    const content = new Map([...value].filter(([name]) => name !== "@type"));
    // Some libraries write an `Empty` like the types that have a short form.
    const isWrapped =
      (!hasInlineFields(plan.name) || plan.name === "google.protobuf.Empty") &&
      content.size === 1 &&
      content.has("value");
    const inner = new ByteWriter();
    this.writeMessage(inner, plan, isWrapped ? (content.get("value") as Json) : content, place);
    return new Map(Object.entries({ type_url: url, value: toShownBytes(inner.take()) }));
  }
}

function writeTag(out: ByteWriter, { number }: FieldPlan, wireType: WireType): void {
  out.varint(((number << 3) | wireType) >>> 0);
}

function parse(scalar: Scalar, value: Json, place: string, step: Step): unknown {
  const parsed = scalar.parse(value);
  if (parsed === undefined) throw notAllowed(pathOf(place, step), value, scalar.expected);
  return parsed;
}

function pathOf(place: string, step: Step): string {
  if (step === undefined) return place;
  return typeof step === "number" ? `${place}[${step}]` : fieldPath(place, step);
}

function namesOf({ fields }: MessagePlan): string[] {
  return fields.map(({ name }) => name);
}
