import { WireType } from "@bufbuild/protobuf/wire";
import { ByteWriter } from "../byte-writer.ts";
import { type JsonIndex, ROOT } from "../json-index.ts";
import { NONE, type Node, TYPE } from "../json-scanner.ts";
import type { Json, JsonObject } from "../json-tree.ts";
import { NO_POSITION } from "../name-table.ts";
import { toShownBytes } from "../shown-value.ts";
import { EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.ts";
import type { ProtoLayouts } from "./proto-layouts.ts";
import { type FieldPlan, type MessagePlan, ProtoPlans } from "./proto-plans.ts";
import type { Scalar } from "./proto-scalars.ts";
import { hasInlineFields, VALUE } from "./short-forms.ts";

/** The last step of a path: a name, an index, or undefined for none. Paths are joined late, because most are not shown. */
type Step = string | number | undefined;

/** A field that a value sets, and the name that it uses. */
interface Member {
  readonly field: FieldPlan;
  readonly name: string;
  readonly given: Node;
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
  write(out: ByteWriter, name: string | null, json: JsonIndex): void {
    const { plan, prefix } = this.roots.get(name) ?? this.addRoot(name);
    for (const each of prefix) out.zigzag(each);
    new ValueWriter(this.plans, json, out).writeMessage(plan, ROOT, "");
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
}

/** Writes the parts of one value. */
class ValueWriter {
  private readonly plans: ProtoPlans;
  private readonly json: JsonIndex;
  private readonly out: ByteWriter;

  constructor(plans: ProtoPlans, json: JsonIndex, out: ByteWriter) {
    this.plans = plans;
    this.json = json;
    this.out = out;
  }

  writeMessage(plan: MessagePlan, value: Node, place: string): void {
    if (plan.problem !== undefined) throw new EncodingError(`${plan.problem}.`);
    const { json } = this;
    const { shortForm, sorted, names } = plan;
    const expanded = plan.isAny ? this.pack(json.tree(value), place) : shortForm?.parse(json.tree(value));
    const object = expanded === undefined ? value : json.add(expanded);
    if (json.typeOf(object) !== TYPE.object) {
      const expected = shortForm?.expected ?? `an object with the fields ${namesOf(plan).join(", ")}`;
      throw notAllowed(place, json.tree(value), expected);
    }
    const slots = new Array<Member | undefined>(sorted.length);
    for (let key = json.first(object), position = NO_POSITION; key !== NONE; key = json.next(key)) {
      position = names.find(json, key, position);
      if (position === NO_POSITION) throw unknownField(place, json.string(key), namesOf(plan));
      const given = json.valueAfter(key);
      // In Protobuf's JSON, null means that a field is not set.
      if (json.typeOf(given) === TYPE.null) continue;
      const field = plan.named[position];
      const name = names.names[position];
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
      const step = expanded === undefined ? member.name : undefined;
      if (field.kind === "single") this.writeValue(field, member.given, place, step, !field.hasPresence);
      else this.writeRepeated(field, member.given, pathOf(place, step));
    }
  }

  private writeRepeated(field: FieldPlan, value: Node, place: string): void {
    const { json, out } = this;
    const { scalar } = field;
    const type = json.typeOf(value);
    // A list of pairs has the same encoding as a map, so either may be written like the other.
    if (type === TYPE.object && field.hasPairs && field.wireType !== WireType.StartGroup)
      this.writeMap(field, value, place);
    else if (type !== TYPE.array)
      throw notAllowed(place, json.tree(value), field.kind === "map" ? "an object" : "a list");
    else if (field.isPacked && json.count(value) > 0 && scalar !== undefined) {
      writeTag(out, field, WireType.LengthDelimited);
      const start = out.beginSized();
      for (let item = json.first(value), at = 0; item !== NONE; item = json.next(item), at++)
        this.writeScalar(scalar, item, place, at);
      out.endSized(start, "varint");
    } else
      for (let item = json.first(value), at = 0; item !== NONE; item = json.next(item), at++)
        this.writeValue(field, item, place, at, false);
  }

  private writeMap(field: FieldPlan, object: Node, place: string): void {
    const { json, out } = this;
    const [keyField, valueField] = field.message.fields;
    const omitsNull = valueField.scalar === undefined && valueField.message.name !== VALUE;
    const hasBoolKeys = keyField.type === "bool";
    const keyPlace = `A key of ${place}`;
    for (let key = json.first(object); key !== NONE; key = json.next(key)) {
      const name = json.string(key);
      const value = json.valueAfter(key);
      writeTag(out, field, WireType.LengthDelimited);
      const start = out.beginSized();
      const isBool = hasBoolKeys && (name === "true" || name === "false");
      this.writeValue(keyField, isBool ? json.add(name === "true") : key, keyPlace, undefined, false);
      if (json.typeOf(value) !== TYPE.null || !omitsNull) this.writeValue(valueField, value, place, name, false);
      out.endSized(start, "varint");
    }
  }

  private writeValue(field: FieldPlan, value: Node, place: string, step: Step, omitsDefault: boolean): void {
    const { out } = this;
    const { scalar, wireType } = field;
    const beforeTag = out.length;
    writeTag(out, field, wireType);
    if (scalar !== undefined) {
      const afterTag = out.length;
      this.writeScalar(scalar, value, place, step);
      // The default of each type, and no other value, is encoded as zeros.
      if (omitsDefault && out.hasOnlyZerosAfter(afterTag)) out.rewind(beforeTag);
      return;
    }
    const start = wireType === WireType.StartGroup ? undefined : out.beginSized();
    this.writeMessage(field.message, value, pathOf(place, step));
    if (start === undefined) writeTag(out, field, WireType.EndGroup);
    else out.endSized(start, "varint");
  }

  private writeScalar(scalar: Scalar, value: Node, place: string, step: Step): void {
    if (!scalar.write(this.out, this.json, value))
      throw notAllowed(pathOf(place, step), this.json.tree(value), scalar.expected);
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
    const node = this.json.add(isWrapped ? (content.get("value") as Json) : content);
    new ValueWriter(this.plans, this.json, inner).writeMessage(plan, node, place);
    return new Map(Object.entries({ type_url: url, value: toShownBytes(inner.take()) }));
  }
}

function writeTag(out: ByteWriter, { number }: FieldPlan, wireType: WireType): void {
  out.varint(((number << 3) | wireType) >>> 0);
}

function pathOf(place: string, step: Step): string {
  if (step === undefined) return place;
  return typeof step === "number" ? `${place}[${step}]` : fieldPath(place, step);
}

function namesOf({ fields }: MessagePlan): string[] {
  return fields.map(({ name }) => name);
}
