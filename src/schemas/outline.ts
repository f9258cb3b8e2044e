// What a reader of files must know about a schema, whatever its format, to turn text into values.

/** A kind of value other than text. `instant` is a date and time with a time zone, and `local` one without. */
export type ValueKind =
  ("null" | "boolean" | "integer" | "number" | "list" | "object") | ("date" | "time" | "instant" | "local");

/** The values that a field allows. */
export interface ValueForm {
  readonly kinds: ReadonlySet<ValueKind>;
  /** Symbols of the field's enums. */
  readonly symbols: readonly string[];
  /** Returns whether the field takes this text as a string. */
  takesText(text: string): boolean;
}

export interface FieldOutline extends ValueForm {
  readonly name: string;
  readonly aliases: readonly string[];
  /** Whether a value may omit the field. */
  readonly isOptional: boolean;
}

export interface Outline {
  /** Fields of the outermost type; none unless it is a record, message or object. */
  readonly fields: readonly FieldOutline[];
  /** Returns the form of a member that is not among `fields`; undefined if the schema does not allow it. */
  otherField(name: string): ValueForm | undefined;
  /** Whether a value may be a list. `incidentally` means that the schema describes an object, but names no type. */
  readonly takesLists: "yes" | "no" | "incidentally";
  /** Whether the codec reads numbers from strings. */
  readonly takesQuotedNumbers: boolean;
}

export const ANY_TEXT: ValueForm = { kinds: new Set(), symbols: [], takesText: () => true };

export function formOfKinds(...kinds: ValueKind[]): ValueForm {
  return { kinds: new Set(kinds), symbols: [], takesText: () => false };
}

/** Returns the form of a field that allows the values of any of these forms. */
export function eitherForm(forms: readonly ValueForm[]): ValueForm {
  return {
    kinds: new Set(forms.flatMap(({ kinds }) => [...kinds])),
    symbols: forms.flatMap(({ symbols }) => symbols),
    takesText: (text) => forms.some((each) => each.takesText(text)),
  };
}
