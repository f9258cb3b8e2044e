import { readText } from "../protocol/text.ts";
import { type DerValue, decodeDerValues, objectIdText } from "./der.ts";

/**
 * Attribute types that Java writes by name, with their object identifiers. Java writes all other
 * types as object identifiers.
 */
const NAMES: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "2.5.4.6": "C",
  "2.5.4.9": "STREET",
  "0.9.2342.19200300.100.1.25": "DC",
  "0.9.2342.19200300.100.1.1": "UID",
};
const VERSION_TAG = 0xa0;
/** Tags of UTF8String, PrintableString, TeletexString and IA5String. */
const TEXT_TAGS = new Set([0x0c, 0x13, 0x14, 0x16]);
const BMP_STRING = 0x1e;

/**
 * Returns the subject of a DER-encoded certificate in Java's format (RFC 2253), which reverses the
 * order of the parts and has no spaces between them. Throws ProtocolError if the certificate is
 * malformed.
 */
export function certificateSubject(certificate: Uint8Array): string {
  return subjectParts(certificate)
    .reverse()
    .map((part) => part.join("+"))
    .join(",");
}

/** Returns the parts of the subject in the certificate's order, each with its attributes such as `CN=shop`. */
export function subjectParts(certificate: Uint8Array): string[][] {
  const fields = certificateFields(certificate);
  // The subject follows the serial number, algorithm, issuer and validity. Old certificates omit
  // the version that precedes these fields.
  const subject = fields[fields[0].tag === VERSION_TAG ? 5 : 4];
  return decodeDerValues(subject.content).map((part) => decodeDerValues(part.content).map(attributeText));
}

/** Returns the fields of a certificate's signed part. */
export function certificateFields(certificate: Uint8Array): DerValue[] {
  return decodeChildren(decodeChildren({ content: certificate })[0], 0);
}

function decodeChildren(value: Pick<DerValue, "content">, at?: number): DerValue[] {
  const children = decodeDerValues(value.content);
  return at === undefined ? children : decodeDerValues(children[at].content);
}

function attributeText(attribute: DerValue): string {
  const [type, value] = decodeDerValues(attribute.content);
  const id = objectIdText(type.content);
  const name = NAMES[id];
  const text = name === undefined ? null : decodeString(value);
  if (text === null) {
    const hex = [...value.encoded].map((byte) => byte.toString(16).padStart(2, "0")).join("");
    return `${name ?? id}=#${hex}`;
  }
  const escaped = text.replace(/[,=+<>#;"\\]/g, "\\$&").replace(/^ +| +$/g, (spaces) => spaces.replaceAll(" ", "\\ "));
  return `${name}=${escaped}`;
}

/** Returns the text of a value, or null if the value is not a string. */
function decodeString({ tag, content }: DerValue): string | null {
  if (TEXT_TAGS.has(tag)) return readText(content, 0, content.length);
  if (tag !== BMP_STRING) return null;
  let text = "";
  for (let at = 0; at + 1 < content.length; at += 2) text += String.fromCharCode((content[at] << 8) | content[at + 1]);
  return text;
}
