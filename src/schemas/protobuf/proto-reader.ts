import { WireType } from "@bufbuild/protobuf/wire";
import { concatBytes } from "../../core/base/bytes.ts";
import { ByteSource } from "../byte-source.ts";
import { DecodingError, MAX_ELEMENTS, newObject, nextDepth, type ShownValue } from "../shown-value.ts";
import { parseBytes } from "../typed-value.ts";
import { isPackable } from "./proto-layouts.ts";
import { type FieldPlan, type MessagePlan, NO_FIELDS, type ProtoPlans } from "./proto-plans.ts";
import { type Scalar, STRING, scalarOf } from "./proto-scalars.ts";
import { hasInlineFields } from "./short-forms.ts";

type Fields = Record<string, ShownValue>;

/** The type as which a field that is not in the schema is shown, by its wire type. */
const UNKNOWN_TYPES: Partial<Record<WireType, Scalar>> = {
  [WireType.Varint]: scalarOf("uint64"),
  [WireType.Bit64]: scalarOf("fixed64"),
  [WireType.Bit32]: scalarOf("fixed32"),
  [WireType.LengthDelimited]: scalarOf("bytes"),
};
/** In place of a group's number, for a message that ends with its bytes. */
const NO_GROUP = 0;

/** The field that fills a slot. For a message, its bytes, which are merged with those of its earlier occurrences. */
interface Occurrence {
  readonly field: FieldPlan;
  readonly from: number;
  readonly to: number;
  readonly earlier: Occurrence | undefined;
}

export interface Reading {
  /** Whether the value is built. If not, the bytes are only checked, and every value is null. */
  readonly builds: boolean;
  /** Whether a missing required field is an error. */
  readonly isStrict: boolean;
}

/** Reads the message of one record. Its methods throw a `DecodingError` if the bytes do not match. */
export class ProtoReader {
  hasUnknownFields = false;
  private readonly plans: ProtoPlans;
  private readonly isStrict: boolean;
  private readonly maxFields: number;
  private builds: boolean;
  private fieldCount = 0;
  /** Position of the end tag of the last group. */
  private groupEnd = 0;

  constructor(plans: ProtoPlans, recordBytes: number, { builds, isStrict }: Reading) {
    this.plans = plans;
    this.isStrict = isStrict;
    this.maxFields = MAX_ELEMENTS + 10 * recordBytes;
    this.builds = builds;
  }

  readMessage(plan: MessagePlan, source: ByteSource, depth = 0, group = NO_GROUP): ShownValue {
    const fields = this.readFields(plan, source, depth, group);
    if (fields === null || (!plan.isAny && plan.shortForm === undefined)) return fields;
    if (Object.keys(fields).length > plan.fields.length) return fields;
    return (plan.isAny ? this.unpack(fields, depth) : plan.shortForm?.show?.(fields)) ?? fields;
  }

  /** Reads fields up to the end of the source, or of the group with this number. A map's entry adds no depth. */
  private readFields(
    plan: MessagePlan,
    source: ByteSource,
    outer: number,
    group: number,
    isEntry = false,
  ): Fields | null {
    const depth = isEntry ? outer : nextDepth(outer);
    if (plan.problem !== undefined) throw new DecodingError(plan.problem);
    this.fieldCount += plan.fields.length;
    if (this.fieldCount > this.maxFields) throw new DecodingError(`it has more than ${this.maxFields} fields`);
    const found = this.builds ? defaultsOf(plan) : null;
    const { byLowNumber } = plan;
    let slots: (Occurrence | undefined)[] | undefined;
    while (source.at < source.end || group !== NO_GROUP) {
      const tagAt = source.at;
      const tag = readTag(source);
      const number = tag >>> 3;
      const wireType: WireType = tag & 7;
      if (wireType === WireType.EndGroup) {
        if (number !== group) throw new DecodingError(`group ${number} ends without a start`);
        this.groupEnd = tagAt;
        break;
      }
      const field = number < byLowNumber.length ? byLowNumber[number] : plan.byNumber.get(number);
      if (field === undefined) {
        this.readUnknown(found, number, wireType, source, depth);
        this.hasUnknownFields ||= !plan.extensions.has(number);
      } else if (field.isTracked) {
        slots ??= new Array(plan.fields.length);
        slots[field.slot] = this.readTracked(found, field, slots[field.slot], wireType, source, depth);
      } else this.readField(found, field, wireType, source, depth);
    }
    // Some encoders omit a map's value if it is an empty message.
    if (isEntry && plan.nested.length > 0) {
      const [field] = plan.nested;
      slots ??= [];
      slots[field.slot] ??= { field, from: 0, to: 0, earlier: undefined };
    }
    if (slots !== undefined) this.readNested(found, plan, slots, source, depth);
    if (this.isStrict && plan.required.length > 0)
      for (const field of plan.required)
        if (field.isTracked && slots?.[field.slot]?.field !== field)
          throw new DecodingError(`the required field ${field.name} is missing`);
    return found;
  }

  /** Reads a scalar, but only passes over a message, which a later field may replace or continue. */
  private readTracked(
    found: Fields | null,
    field: FieldPlan,
    last: Occurrence | undefined,
    wireType: WireType,
    source: ByteSource,
    depth: number,
  ): Occurrence {
    const earlier = last?.field === field ? last : undefined;
    if (found !== null && last !== undefined && last !== earlier) delete found[last.field.name];
    if (field.scalar !== undefined || isPackable(wireType)) {
      this.readField(found, field, wireType, source, depth);
      return earlier ?? { field, from: 0, to: 0, earlier };
    }
    if (found !== null) found[field.name] = null;
    if (wireType === WireType.LengthDelimited) {
      const from = source.skip(source.varint32());
      return { field, from, to: source.at, earlier };
    }
    const from = source.at;
    const { builds, hasUnknownFields } = this;
    this.builds = false;
    try {
      this.readFields(NO_FIELDS, source, depth, field.number);
    } finally {
      this.builds = builds;
      this.hasUnknownFields = hasUnknownFields;
    }
    return { field, from, to: this.groupEnd, earlier };
  }

  private readNested(
    found: Fields | null,
    plan: MessagePlan,
    slots: readonly (Occurrence | undefined)[],
    source: ByteSource,
    depth: number,
  ): void {
    const { at, end } = source;
    for (const field of plan.nested) {
      const last = slots[field.slot];
      if (last?.field !== field) continue;
      source.at = last.from;
      source.end = last.to;
      const value = this.readMessage(field.message, last.earlier === undefined ? source : merged(source, last), depth);
      if (found !== null) found[field.name] = value;
    }
    source.at = at;
    source.end = end;
  }

  private readField(
    found: Fields | null,
    field: FieldPlan,
    wireType: WireType,
    source: ByteSource,
    depth: number,
  ): void {
    const { scalar, kind } = field;
    if (scalar !== undefined && wireType === field.wireType) {
      if (found === null) skipScalar(scalar, wireType, source);
      else store(found, field, scalar.read(source));
    } else if (wireType === WireType.LengthDelimited && (scalar === undefined || kind === "list")) {
      const { end } = source;
      const from = source.skip(source.varint32());
      source.end = source.at;
      source.at = from;
      if (scalar !== undefined) readPacked(found, field, scalar, source);
      else if (kind === "map") this.readEntry(found, field, source, depth);
      else store(found, field, this.readMessage(field.message, source, depth));
      source.end = end;
    } else if (wireType === WireType.StartGroup && scalar === undefined && kind !== "map")
      store(found, field, this.readMessage(field.message, source, depth, field.number));
    else
      throw new DecodingError(
        `field ${field.name} (${field.type}) is encoded as wire type ${wireType}, not ${field.wireType}`,
      );
  }

  private readEntry(found: Fields | null, { name, message }: FieldPlan, source: ByteSource, depth: number): void {
    const entry = this.readFields(message, source, depth, NO_GROUP, true);
    if (found === null || entry === null) return;
    const key = entry.key ?? message.fields[0].scalar?.zero;
    (found[name] as Fields)[key as string] = entry.value ?? message.fields[1].scalar?.zero ?? null;
  }

  private readUnknown(
    found: Fields | null,
    number: number,
    wireType: WireType,
    source: ByteSource,
    depth: number,
  ): void {
    const scalar = UNKNOWN_TYPES[wireType];
    let value: ShownValue = null;
    if (scalar === undefined) value = this.readFields(NO_FIELDS, source, depth, number);
    else if (found === null) skipScalar(scalar, wireType, source);
    else value = scalar.read(source);
    if (found === null) return;
    const earlier = found[number];
    if (Array.isArray(earlier)) earlier.push(value);
    else found[number] = earlier === undefined ? value : [earlier, value];
  }

  /** Shows the content of an `Any`, if the schema has its type. */
  private unpack({ type_url: url, value }: Fields, depth: number): ShownValue | undefined {
    const bytes = parseBytes(value);
    try {
      const plan = this.plans.ofUrl(String(url));
      if (plan === undefined || bytes === undefined) return undefined;
      const content = this.readMessage(plan, new ByteSource(bytes), nextDepth(depth));
      return { "@type": url, ...(hasInlineFields(plan.name) ? (content as Fields) : { value: content }) };
    } catch (error) {
      if (!(error instanceof DecodingError)) throw error;
      // The sender may have another version of the type, so the bytes are shown instead.
      return undefined;
    }
  }
}

function readTag(source: ByteSource): number {
  const from = source.at;
  const tag = source.varint32();
  // A tag has at most 32 bits, of which the fifth byte has four.
  const isTooLong = source.at - from > 4 && source.bytes[from + 4] > 0x0f;
  if (isTooLong) throw new DecodingError("illegal tag: varint overflows uint32");
  if (tag < 8 || (tag & 7) > WireType.Bit32)
    throw new DecodingError(`illegal tag: field no ${tag >>> 3} wire type ${tag & 7}`);
  return tag;
}

function defaultsOf({ fields }: MessagePlan): Fields {
  const found = newObject();
  for (const { name, kind, hasPresence, scalar } of fields) {
    if (kind !== "single") found[name] = kind === "list" ? [] : newObject();
    else if (!hasPresence) found[name] = scalar === undefined ? null : scalar.zero;
  }
  return found;
}

function store(found: Fields | null, { name, kind }: FieldPlan, value: ShownValue): void {
  if (found === null) return;
  if (kind === "list") (found[name] as ShownValue[]).push(value);
  else found[name] = value;
}

function readPacked(found: Fields | null, { name, wireType }: FieldPlan, scalar: Scalar, source: ByteSource): void {
  const items = found?.[name] as ShownValue[] | undefined;
  while (source.at < source.end) {
    if (items === undefined) skipScalar(scalar, wireType, source);
    else items.push(scalar.read(source));
  }
}

function skipScalar(scalar: Scalar, wireType: WireType, source: ByteSource): void {
  if (wireType === WireType.Varint) source.varint32();
  else if (scalar === STRING) source.skipText(source.varint32());
  else source.skip(wireType === WireType.LengthDelimited ? source.varint32() : wireType === WireType.Bit32 ? 4 : 8);
}

function merged({ bytes }: ByteSource, last: Occurrence): ByteSource {
  const parts: Uint8Array[] = [];
  for (let each: Occurrence | undefined = last; each !== undefined; each = each.earlier)
    parts.push(bytes.subarray(each.from, each.to));
  return new ByteSource(concatBytes(parts.reverse()));
}
