import { javaDouble } from "../../core/base/java-double.ts";
import { type Json, JsonNumber, type JsonObject } from "../json-tree.ts";
import type { Budget } from "../limits.ts";
import type { AvroType } from "./avro-types.ts";

/** Returns a default value in its normal form, or undefined if the type does not allow it. */
export function normalizedDefault(type: AvroType, value: Json | undefined, budget: Budget): Json | undefined {
  const inner = (of: AvroType, given: Json | undefined): Json | undefined =>
    budget.descend(() => normalizedDefault(of, given, budget));
  // Each branch of a union converts a number again, which takes longer for a long text.
  const spendOn = (text: string): void => budget.spend(text.length >> 3);
  switch (type.kind) {
    case "null":
      return value === null ? value : undefined;
    case "boolean":
      return typeof value === "boolean" ? value : undefined;
    case "int":
    case "long": {
      if (!(value instanceof JsonNumber)) return undefined;
      spendOn(value.text);
      if (!value.isInteger) return undefined;
      const integer = BigInt(value.text);
      return BigInt.asIntN(type.kind === "int" ? 32 : 64, integer) === integer ? value : undefined;
    }
    case "float":
    case "double": {
      const text = value instanceof JsonNumber ? value.text : value;
      if (typeof text !== "string" || text === "") return undefined;
      spendOn(text);
      if (text !== "NaN" && Number.isNaN(Number(text))) return undefined;
      const printed = javaDouble(Number(text));
      return Number.isFinite(Number(text)) ? new JsonNumber(printed) : printed;
    }
    case "union":
      for (const branch of type.branches) {
        const found = inner(branch, value);
        if (found !== undefined) return found;
      }
      return undefined;
    case "array": {
      const items = Array.isArray(value) ? value.map((each) => inner(type.element, each)) : undefined;
      return items?.every((each) => each !== undefined) ? items : undefined;
    }
    case "map":
      if (!(value instanceof Map)) return undefined;
      return sortedObject(Array.from(value, ([key, each]) => [key, inner(type.element, each)]));
    case "record": {
      if (!(value instanceof Map)) return undefined;
      budget.spend(type.fields.size);
      const needed = [...type.fields.values()].filter((field) => value.has(field.name) || field.default === undefined);
      return sortedObject(needed.map((field) => [field.name, inner(field.type, value.get(field.name))]));
    }
    default:
      return typeof value === "string" ? value : undefined;
  }
}

function sortedObject(members: [string, Json | undefined][]): JsonObject | undefined {
  if (members.some(([, value]) => value === undefined)) return undefined;
  return new Map(members.sort(([a], [b]) => (a < b ? -1 : 1))) as JsonObject;
}
