import { type Conflict, conflict } from "../comparison.ts";
import { Budget } from "../limits.ts";
import { readAs } from "../meanings.ts";
import { type EncodedField, type MessageFields, messagePairs } from "./proto-compatibility.ts";
import { isClosedEnum } from "./proto-features.ts";
import { type Message, optionText, parseFloatLiteral, parseInteger, SCALAR_TYPES } from "./proto-tree.ts";
import type { EnumType, ProtoTypes } from "./proto-types.ts";

/** A field, or a value of an enum. */
type Numbered = EnumType["values"][number];

interface Numbering {
  readonly members: readonly Numbered[];
  readonly reserved: Message["reserved"];
}

/** Finds the changes that Protobuf's wire format allows, but after which a reader gets other values. */
export function protoMeaningChanges(
  reader: ProtoTypes,
  writer: ProtoTypes,
  isReaderNewer: boolean,
): Iterable<Conflict> {
  return new ProtoMeanings(reader, writer, isReaderNewer).changes();
}

class ProtoMeanings {
  private readonly reader: ProtoTypes;
  private readonly writer: ProtoTypes;
  private readonly isReaderNewer: boolean;
  private readonly budget = new Budget();
  /** The result for each pair of enums, by their names. */
  private readonly enumChanges = new Map<string, string | null>();

  constructor(reader: ProtoTypes, writer: ProtoTypes, isReaderNewer: boolean) {
    this.reader = reader;
    this.writer = writer;
    this.isReaderNewer = isReaderNewer;
  }

  *changes(): Iterable<Conflict> {
    const numbering = ({ fields, message }: MessageFields): Numbering => ({
      members: [...fields.values()],
      reserved: message.reserved,
    });
    for (const [read, written] of messagePairs(this.reader, this.writer, this.budget)) {
      if (read === undefined) continue;
      const moved = this.renumbering(numbering(read), numbering(written), "the value of ");
      if (moved !== null) yield conflict(moved, written.name);
      else
        for (const [number, field] of written.fields) {
          const partner = read.fields.get(number);
          const change = partner === undefined ? null : this.fieldChange(partner, field);
          if (change !== null) yield conflict(change, written.name, field.name);
        }
    }
  }

  private fieldChange(read: EncodedField, written: EncodedField): string | null {
    if (read.encoding !== written.encoding) return null;
    if (written.label === "repeated" && read.label !== "repeated")
      return readAs("a list", "a single value", "[a, b]", read.messageType ? "a merged with b" : "b");
    const typeOf = ({ enumType, type }: EncodedField): string => (enumType === undefined ? type : "int32");
    const isUnsignedEnum = read.type.startsWith("uint") && written.enumType?.values.every(({ number }) => number >= 0);
    return (
      integerChange(read.keyType ?? "", written.keyType ?? "") ??
      (isUnsignedEnum ? null : integerChange(typeOf(read), typeOf(written))) ??
      (read.enumType && written.enumType ? this.enumChange(read.enumType, written.enumType) : null) ??
      defaultChange(read, written)
    );
  }

  private enumChange(read: EnumType, written: EnumType): string | null {
    return this.enumChanges.getOrInsertComputed(`${read.name} ${written.name}`, () => {
      const numbering = ({ values, reserved }: EnumType): Numbering => ({ members: values, reserved });
      const moved = this.renumbering(numbering(read), numbering(written), "");
      if (moved !== null) return moved;
      const byNumber = new Map(read.values.map(({ number, name }) => [number, name]));
      const lost = written.values.find(({ number }) => !byNumber.has(number));
      if (lost !== undefined && this.isReaderNewer && isClosedEnum(read.file, read))
        return `the closed enum ${read.name} lacks ${lost.name}, so ${lost.name} becomes the field's default`;
      // An enum may be renamed, but then the newer schema no longer has the older name.
      const [newer, older] = this.isReaderNewer ? [this.reader, written] : [this.writer, read];
      if (read.name === written.name || newer.find(older.name) === undefined) return null;
      const other = written.values.find(({ number, name }) => (byNumber.get(number) ?? name) !== name);
      return other ? readAs(written.name, read.name, other.name, byNumber.get(other.number) as string) : null;
    });
  }

  /** Returns how a name gets another number, or a reserved number is used again; null if neither happens. */
  private renumbering(read: Numbering, written: Numbering, prefix: string): string | null {
    const [older, newer] = this.isReaderNewer ? [written, read] : [read, written];
    const [olderNumbers, newerNumbers] = [older, newer].map(
      ({ members }) => new Map(members.map((each) => [each.number, each])),
    );
    const byName = new Map(newer.members.map((each) => [each.name, each]));
    this.budget.spend((older.members.length + newer.members.length) / 8);
    for (const { name, number } of older.members) {
      const now = byName.get(name)?.number ?? number;
      const heir = newerNumbers.get(number);
      // A schema that reserves or deprecates the old number has given up its values on purpose.
      if (now === number || (heir ? optionText(heir, "deprecated") === "true" : this.reserves(newer, number))) continue;
      const taker = this.isReaderNewer ? heir : olderNumbers.get(now);
      return `${name} moves from number ${number} to ${now}, so ${prefix}${name} ${taker ? `becomes ${prefix}${taker.name}` : "is lost"}`;
    }
    const reused = newer.members.find(({ number }) => !olderNumbers.has(number) && this.reserves(older, number));
    if (reused === undefined) return null;
    return `${reused.name} takes the reserved number ${reused.number}, so what that number meant earlier becomes ${prefix}${reused.name}`;
  }

  private reserves({ reserved }: Numbering, number: number): boolean {
    const ranges = reserved.flat();
    this.budget.spend(ranges.length / 8);
    return ranges.some((each) => typeof each !== "string" && each[0] <= number && number <= each[1]);
  }
}

/** Returns how a reader truncates a number or changes its sign; null if it does not, or the types are not integers. */
function integerChange(read: string, written: string): string | null {
  const [to, from] = [read, written].map(integerType);
  if (from === undefined || read === written) return null;
  if (read === "bool") return readAs(written, read, "2", "true");
  if (to === undefined) return null;
  const [wrap, fits] = [to, from].map(({ bits, isSigned }) =>
    (isSigned ? BigInt.asIntN : BigInt.asUintN).bind(null, bits),
  );
  const example = [-1n, 3_000_000_000n, 5_000_000_000n, 10n ** 19n].find((n) => fits(n) === n && wrap(n) !== n);
  if (example === undefined) return null;
  // Zigzag encoding doubles a number before it is truncated.
  const result = read === "sint32" ? BigInt.asUintN(32, 2n * example) / 2n : wrap(example);
  return readAs(written, read, String(example), String(result));
}

function integerType(type: string): { bits: number; isSigned: boolean } | undefined {
  const bits = /(?:int|fixed)(32|64)$/.exec(SCALAR_TYPES.has(type) ? type : "")?.[1];
  return bits === undefined ? undefined : { bits: Number(bits), isSigned: !/^(uint|fixed)/.test(type) };
}

function defaultChange(read: EncodedField, written: EncodedField): string | null {
  const isNeverDefault = ({ label, keyType }: EncodedField): boolean => label === "repeated" || keyType !== undefined;
  if (written.isRequired || written.messageType || [read, written].some(isNeverDefault)) return null;
  const [now, before] = [read, written].map(defaultOf);
  if (now.value === before.value) return null;
  return `the default changes, so an omitted ${before.shown} becomes ${now.shown}`;
}

/** Returns the value of an omitted field in a form that does not depend on its spelling. */
function defaultOf(field: EncodedField): { value: string; shown: string } {
  const text = optionText(field, "default");
  if (field.encoding === "string") return { value: text ?? "", shown: JSON.stringify(text ?? "") };
  const { values = [] } = field.enumType ?? {};
  const symbol = text === undefined ? values.at(0) : values.find(({ name }) => name === text);
  const shown = symbol?.name ?? text ?? (field.type === "bool" ? "false" : "0");
  const number = symbol?.number ?? parseInteger(shown) ?? parseFloatLiteral(shown) ?? Number(shown === "true");
  return { value: String(number), shown };
}
