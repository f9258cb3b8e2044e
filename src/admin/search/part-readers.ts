import { counted } from "../../core/base/text.ts";
import type { SchemaPart } from "../../schemas/schema-id.ts";
import { toShownFloat, toShownFloat32 } from "../../schemas/shown-value.ts";
import type { NumberFormat } from "./part-formats.ts";
import type { DecodedParts, SearchedRecord } from "./record-view.ts";

/** Big-endian numbers, as Java's serializers write them. */
const NUMBERS = {
  short: [2, (view) => view.getInt16(0)],
  int: [4, (view) => view.getInt32(0)],
  long: [8, (view) => view.getBigInt64(0)],
  float: [4, (view) => toShownFloat32(view.getFloat32(0))],
  double: [8, (view) => toShownFloat(view.getFloat64(0))],
} satisfies Record<NumberFormat, [bytes: number, read: (view: DataView) => number | bigint | string]>;

export interface PartReader {
  /** Name of the number format, record or message. */
  readonly name: string;
  /** All messages of a Protobuf file. */
  readonly messages?: readonly string[];
  read(bytes: Uint8Array): PartContent;
}

export type PartContent = { /** Why the result may be wrong. */ readonly doubt?: string } & (
  | { readonly json: string; readonly logicalValues?: () => unknown; readonly problem?: undefined }
  | { readonly json?: undefined; readonly logicalValues?: undefined; readonly problem: string }
);

export type PartReaders = { readonly [part in SchemaPart]?: PartReader | undefined };

export function numberReader(name: NumberFormat): PartReader {
  const [length, read] = NUMBERS[name];
  return {
    name,
    read(bytes) {
      if (bytes.length !== length)
        return { problem: `It has ${counted(bytes.length, "byte")}, but the format ${name} has ${length}.` };
      const number = read(new DataView(bytes.buffer, bytes.byteOffset, length));
      return { json: typeof number === "string" ? JSON.stringify(number) : String(number) };
    },
  };
}

/** Returns `decoded` with the parts that have a reader replaced by what it reads. */
export function readParts(readers: PartReaders, record: SearchedRecord, decoded: DecodedParts = {}): DecodedParts {
  let parts = decoded;
  for (const part of ["key", "value"] as const) {
    const content = record[part] && readers[part]?.read(record[part]);
    if (!content) continue;
    const { logicalValues, misfits } = parts;
    parts = {
      ...parts,
      [part]: content.json,
      misfits: { ...misfits, [part]: content.problem && readers[part]?.name },
      logicalValues: (each) => (each === part ? content.logicalValues?.() : logicalValues?.(each)),
    };
  }
  return parts;
}
