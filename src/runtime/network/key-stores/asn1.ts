import { X509Certificate } from "node:crypto";
import { createRequire } from "node:module";
import { type DerValue, decodeDerValues, objectIdText } from "../../../core/security/der.ts";
import { KeyStoreError } from "./key-store.ts";

const require = createRequire(import.meta.url);
const CONSTRUCTED = 0x20;

interface ForgeAsn1 {
  fromDer(bytes: string, options: { decodeBitStrings: boolean }): object;
  toDer(value: object): { getBytes(): string };
}

/** A value in a key store. Its methods throw a KeyStoreError if it has another structure. */
export class Asn1 {
  private readonly value: DerValue;

  private constructor(value: DerValue) {
    this.value = value;
  }

  static parse(bytes: Uint8Array): Asn1 {
    // Windows and Bouncy Castle write indefinite lengths, which DER does not allow.
    const [value] = decode(bytes[1] === 0x80 ? withDefiniteLengths(bytes) : bytes);
    if (value === undefined) throw damaged();
    return new Asn1(value);
  }

  get tag(): number {
    return this.value.tag;
  }

  get encoded(): Buffer {
    return Buffer.from(this.value.encoded);
  }

  get children(): Asn1[] {
    return decode(this.value.content).map((child) => new Asn1(child));
  }

  /** Returns the descendant that these indexes lead to. */
  at(...path: readonly number[]): Asn1 {
    return path.reduce<Asn1>((parent, index) => {
      const child = parent.children[index];
      if (child === undefined) throw damaged();
      return child;
    }, this);
  }

  get objectId(): string {
    return objectIdText(this.value.content);
  }

  get integer(): number {
    return this.value.content.reduce((number, byte) => number * 256 + byte, 0);
  }

  /** The bytes of an octet string, which may be split into several. */
  get octets(): Buffer {
    if ((this.tag & CONSTRUCTED) === 0) return Buffer.from(this.value.content);
    return Buffer.concat(this.children.map(({ value }) => value.content));
  }
}

export function parseCertificate(bytes: Uint8Array): X509Certificate {
  try {
    return new X509Certificate(bytes);
  } catch {
    throw new KeyStoreError("one of its certificates cannot be read");
  }
}

function decode(bytes: Uint8Array): DerValue[] {
  try {
    return decodeDerValues(bytes);
  } catch {
    throw damaged();
  }
}

function withDefiniteLengths(bytes: Uint8Array): Uint8Array {
  const asn1 = require("node-forge/lib/asn1.js") as ForgeAsn1;
  try {
    const value = asn1.fromDer(Buffer.from(bytes).toString("latin1"), { decodeBitStrings: false });
    return Buffer.from(asn1.toDer(value).getBytes(), "latin1");
  } catch {
    throw damaged();
  }
}

function damaged(): KeyStoreError {
  return new KeyStoreError("it is damaged or incomplete");
}
