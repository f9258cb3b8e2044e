// SCRAM sends a user's salt and iterations before the client has proved anything. An unknown user therefore gets a
// decoy, whose form is that of some real credential, because each tool that creates users has its own form.

import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import { MIN_ITERATIONS, type ScramMechanism } from "../protocol/sasl/scram-mechanisms.ts";
import type { ScramChallenge } from "../protocol/sasl/scram-server.ts";
import { readText, textBytes } from "../protocol/text.ts";

interface Form {
  readonly iterations: number;
  /** Length of the salt in bytes; null for Java's salts, whose length varies. */
  readonly length: number | null;
  /** Characters of the salt; "" if it has any bytes. */
  readonly alphabet: string;
}

/** The form that `holdfast user create` uses. */
const OWN_FORM: Form = { iterations: MIN_ITERATIONS, length: 24, alphabet: "" };
/** Java's clients write 130 random bits in base 36. */
const JAVA_SALT = /^([1-9a-z][\da-z]{19,24}|1[\da-z]{25})$/;
const JAVA_BITS = 130;
const LOWER = "0123456789abcdefghijklmnopqrstuvwxyz";
const UPPER = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
const PRINTABLE = String.fromCharCode(...Array.from({ length: 95 }, (_, at) => 32 + at));
const ALPHABETS = [LOWER.slice(0, 16), LOWER, LOWER + UPPER, PRINTABLE];
const HASH_BYTES = 32;
const SALT_KEY_BYTES = 16;

/** The distinct forms of each image's credentials, by the id of their mechanism and a text that identifies them. */
const knownForms = new WeakMap<MetadataImage["scram"], Map<number, Map<string, Form>>>();

/** Returns the salt and the iterations for a user who does not exist. All brokers return the same. */
export function decoyChallenge(
  image: MetadataImage,
  ports: Pick<Ports, "secrets" | "random">,
  mechanism: ScramMechanism,
  user: string,
): ScramChallenge {
  const key = deriveSaltKey(image, ports);
  // A real user has a different salt for each mechanism.
  const draw = (purpose: string): Uint8Array =>
    ports.secrets.hmac("sha256", key, textBytes(`${purpose}${mechanism.name}:${user}`));
  // The highest draw wins, so a form that appears or disappears changes only the decoys that have it.
  let [form, highest] = [OWN_FORM, -1n];
  for (const [id, each] of formsOf(image.scram).get(mechanism.id) ?? []) {
    const rank = numberOf(draw(`form ${id} `));
    if (rank > highest) [form, highest] = [each, rank];
  }
  const { iterations, length, alphabet } = form;
  if (length === null)
    return { iterations, salt: textBytes(BigInt.asUintN(JAVA_BITS, numberOf(draw("java "))).toString(36)) };
  const salt = new Uint8Array(length);
  for (let at = 0; at < length; at += HASH_BYTES) salt.set(draw(at === 0 ? "" : `${at} `).subarray(0, length - at), at);
  return { iterations, salt: alphabet === "" ? salt : salt.map((byte) => alphabet.charCodeAt(byte % alphabet.length)) };
}

function formsOf(scram: MetadataImage["scram"]): Map<number, Map<string, Form>> {
  let forms = knownForms.get(scram);
  if (forms !== undefined) return forms;
  forms = new Map();
  for (const { mechanism, salt, iterations } of scram.values()) {
    const text = readText(salt, 0, salt.length);
    const alphabet = ALPHABETS.find((each) => [...text].every((character) => each.includes(character))) ?? "";
    const isJava = alphabet === LOWER && JAVA_SALT.test(text);
    const form = { iterations, length: isJava ? null : salt.length, alphabet };
    forms.set(mechanism, (forms.get(mechanism) ?? new Map()).set(JSON.stringify(form), form));
  }
  knownForms.set(scram, forms);
  return forms;
}

function numberOf(bytes: Uint8Array): bigint {
  return bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
}

/**
 * Returns the secret from which the salts of unknown users are derived. Like real salts, these must
 * be the same on all brokers and after a restart, so the secret is the random id of the first
 * broker's log directory. Only clients that may list the users can read that id. A key derived from
 * a credential would let attackers test guesses of that credential's password.
 */
export function deriveSaltKey({ cluster }: MetadataImage, { random }: Pick<Ports, "random">): Uint8Array {
  const first = cluster.brokers.get(Math.min(...cluster.brokers.keys()));
  // Before metadata.version 3.7-IV2, brokers register without directories.
  if (first !== undefined) return textBytes(first.directories[0] ?? first.incarnationId);
  const key = new Uint8Array(SALT_KEY_BYTES);
  random.fill(key);
  return key;
}
