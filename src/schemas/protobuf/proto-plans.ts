// What the decoder and the encoder need of a message, worked out once instead of for each record.
import type { WireType } from "@bufbuild/protobuf/wire";
import { NameTable } from "../name-table.ts";
import { interned } from "../shown-value.ts";
import { requireTimeLimit } from "../time-limit.ts";
import { type FieldLayout, isMessage, type ProtoLayouts } from "./proto-layouts.ts";
import { type Scalar, scalarOf } from "./proto-scalars.ts";
import type { Message } from "./proto-tree.ts";
import { isPair, type MessageType } from "./proto-types.ts";
import { ANY, SHORT_FORMS, type ShortForm } from "./short-forms.ts";

export class FieldPlan {
  readonly name: string;
  readonly number: number;
  /** Name of the type, as the schema has it. */
  readonly type: string;
  readonly kind: FieldLayout["kind"];
  readonly wireType: WireType;
  readonly isPacked: boolean;
  readonly hasPresence: boolean;
  readonly isRequired: boolean;
  /** Undefined if the values are messages. */
  readonly scalar: Scalar | undefined;
  /** Whether the values are messages with the fields of a map's entry. */
  readonly hasPairs: boolean;
  /** Index of the place that the field fills in its message. The fields of a oneof share one. */
  readonly slot: number;
  /** Whether a decoder has to remember that the field has occurred. */
  readonly isTracked: boolean;
  private readonly plans: ProtoPlans;
  private readonly target: FieldLayout["target"];
  private plan: MessagePlan | undefined;

  constructor(plans: ProtoPlans, layout: FieldLayout, slot: number) {
    const { target } = layout;
    this.name = interned(layout.name);
    this.number = layout.number;
    this.type = layout.type;
    this.kind = layout.kind;
    this.wireType = layout.wireType;
    this.isPacked = layout.isPacked;
    this.hasPresence = layout.hasPresence;
    this.isRequired = layout.label === "required";
    this.scalar = isMessage(target) ? undefined : scalarOf(target);
    this.hasPairs = isMessage(target) && isPair(target.message);
    this.slot = slot;
    this.isTracked = layout.kind === "single" && (isMessage(target) || this.isRequired || layout.oneof !== undefined);
    this.plans = plans;
    this.target = target;
  }

  /** The plan of the values, if they are messages. It is made on first use, because messages may contain each other. */
  get message(): MessagePlan {
    this.plan ??= this.plans.of(this.target as MessageType);
    return this.plan;
  }
}

export interface MessagePlan {
  readonly name: string;
  /** The reason why records cannot have this message; undefined if they can. */
  readonly problem: string | undefined;
  readonly isAny: boolean;
  readonly shortForm: ShortForm | undefined;
  /** The fields in the order of the schema, without extensions. Their slots are below their count. */
  readonly fields: readonly FieldPlan[];
  readonly required: readonly FieldPlan[];
  /** The fields that hold a single message. */
  readonly nested: readonly FieldPlan[];
  /** The fields and extensions in the order of their numbers. */
  readonly sorted: readonly FieldPlan[];
  /** The fields with low numbers, by number. `byNumber` has all. */
  readonly byLowNumber: readonly (FieldPlan | undefined)[];
  readonly byNumber: ReadonlyMap<number, FieldPlan>;
  /** All names of the fields and extensions, and the field that each of them stands for. */
  readonly names: NameTable;
  readonly named: readonly FieldPlan[];
  readonly extensions: ReadonlyMap<number, unknown>;
}

/** The plan of a group that is not in the schema. */
export const NO_FIELDS: MessagePlan = {
  name: "",
  problem: undefined,
  isAny: false,
  shortForm: undefined,
  fields: [],
  required: [],
  nested: [],
  sorted: [],
  byLowNumber: [],
  byNumber: new Map(),
  names: new NameTable([]),
  named: [],
  extensions: new Map(),
};

export class ProtoPlans {
  readonly layouts: ProtoLayouts;
  private readonly plans = new Map<Message, MessagePlan>();

  constructor(layouts: ProtoLayouts) {
    this.layouts = layouts;
  }

  of(type: MessageType): MessagePlan {
    let plan = this.plans.get(type.message);
    if (plan === undefined) {
      requireTimeLimit();
      plan = this.create(type);
      this.plans.set(type.message, plan);
    }
    return plan;
  }

  /** Returns the plan of the message that the address in an `Any` names, if the schema has it. */
  ofUrl(url: string): MessagePlan | undefined {
    const type = this.layouts.messageOfUrl(url);
    return type && this.of(type);
  }

  private create(type: MessageType): MessagePlan {
    const { byNumber, byName, extensions, problem } = this.layouts.of(type);
    const slots = new Map<string | number, number>();
    const all = new Map<FieldLayout, FieldPlan>();
    for (const layout of new Set([...byNumber.values(), ...byName.values()])) {
      const key = layout.oneof ?? layout.number;
      if (!slots.has(key)) slots.set(key, slots.size);
      all.set(layout, new FieldPlan(this, layout, slots.get(key) as number));
    }
    const fields = [...all.values()].slice(0, byNumber.size);
    const numbered = new Map(fields.map((each) => [each.number, each]));
    return {
      name: type.name,
      problem,
      isAny: type.name === ANY,
      shortForm: SHORT_FORMS.get(type.name),
      fields,
      required: fields.filter(({ isRequired }) => isRequired),
      nested: fields.filter(({ kind, scalar }) => kind === "single" && scalar === undefined),
      sorted: [...all.values()].sort((a, b) => a.number - b.number),
      byLowNumber: Array.from({ length: 2 * fields.length + 16 }, (_, number) => numbered.get(number)),
      byNumber: numbered,
      names: new NameTable([...byName.keys()]),
      named: Array.from(byName.values(), (layout) => all.get(layout) as FieldPlan),
      extensions,
    };
  }
}
