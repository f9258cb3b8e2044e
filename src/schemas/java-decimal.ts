/**
 * Formats a JSON number like Java's `BigDecimal.toString`. A schema's GUID is a hash of its text, so
 * every digit must match what Confluent's registry stores.
 */
export function javaDecimal(text: string): string {
  const [mantissa, power = "0"] = text.split(/e/i);
  const [whole, fraction = ""] = mantissa.split(".");
  const digits = (whole + fraction).replace(/^-?0*(?=\d)/, "");
  const sign = text.startsWith("-") && digits !== "0" ? "-" : "";
  const scale = fraction.length - Number(power);
  const exponent = digits.length - 1 - scale;
  if (scale === 0) return sign + digits;
  if (scale > 0 && exponent >= -6) {
    const padded = digits.padStart(scale + 1, "0");
    return `${sign}${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
  }
  return `${sign}${digits[0]}${digits.length > 1 ? "." : ""}${digits.slice(1)}E${exponent > 0 ? "+" : ""}${exponent}`;
}
