import { bytesOf, escapedBytes } from "./proto-strings.ts";
import { parseFloatLiteral, parseInteger, SCALAR_TYPES } from "./proto-tree.ts";

/** Returns the default of a field as protoc writes it to a descriptor. */
export function descriptorDefault(type: string, text: string): string {
  if (type === "bytes") return escapedBytes(text);
  if (type === "string") return bytesOf(text).toString();
  if (type === "bool" || !SCALAR_TYPES.has(type)) return text;
  if (type !== "float" && type !== "double") return parseInteger(text)?.toString() ?? text;
  const number = parseFloatLiteral(text);
  if (number === null) return text;
  const round = type === "float" ? Math.fround : Number;
  const [short, long] = (type === "float" ? [6, 9] : [15, 17]).map((digits) => formatG(round(number), digits));
  return round(Number(short)) === round(number) ? short : long;
}

/** Formats a number like `%.*g` in C. */
function formatG(value: number, digits: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : `${value < 0 ? "-" : ""}inf`;
  if (Object.is(value, -0)) return "-0";
  const trimmed = (text: string): string => (text.includes(".") ? text.replace(/\.?0*$/, "") : text);
  const [mantissa, power] = value.toExponential(digits - 1).split("e");
  if (Number(power) >= -4 && Number(power) < digits) return trimmed(value.toFixed(digits - 1 - Number(power)));
  return `${trimmed(mantissa)}e${power[0]}${power.slice(1).padStart(2, "0")}`;
}
