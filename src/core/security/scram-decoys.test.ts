import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { NodeRandom } from "../../runtime/process/random.ts";
import { NodeSecrets } from "../../runtime/process/secrets.ts";
import { PersistentMap } from "../base/persistent-map.ts";
import type { MetadataImage } from "../metadata/image.ts";
import { SCRAM_MECHANISMS } from "../protocol/sasl/scram-mechanisms.ts";
import { type FindDecoy, type ScramChallenge, ScramServer } from "../protocol/sasl/scram-server.ts";
import { decoyChallenge, deriveSaltKey } from "./scram-decoys.ts";

const [mechanism] = SCRAM_MECHANISMS;
const ports = { secrets: new NodeSecrets(), random: new NodeRandom() };
/** Credentials as Holdfast, Java's tools, librdkafka and a script create them. */
const REAL: readonly ScramChallenge[] = [
  { salt: randomBytes(24).fill(0, 0, 1), iterations: 4096 },
  { salt: Buffer.from("1bq7zk0m3x9c5tvh2ws8rn4yfd"), iterations: 8192 },
  { salt: randomBytes(64).fill(0, 0, 1), iterations: 16384 },
  { salt: Buffer.from("0123456789abcdef"), iterations: 5000 },
];

function imageWith(real: readonly ScramChallenge[]): MetadataImage {
  let scram = PersistentMap.empty<string, object>();
  for (const [at, each] of real.entries())
    scram = scram.set(`${mechanism.id}:u${at}`, { ...each, mechanism: mechanism.id });
  return { scram, cluster: { brokers: new Map([[1, { directories: ["secret"] }]]) } } as unknown as MetadataImage;
}

/** Returns the challenges of 200 unknown users in a cluster that has these credentials. */
function decoysAmong(real: readonly ScramChallenge[]): ScramChallenge[] {
  const image = imageWith(real);
  return Array.from({ length: 200 }, (_, at) => decoyChallenge(image, ports, mechanism, `guess-${at}`));
}

function looks({ salt, iterations }: ScramChallenge): string {
  const text = Buffer.from(salt).toString("latin1");
  if (/^[\da-f]+$/.test(text)) return `${iterations}, ${salt.length} hex digits`;
  return /^[\da-z]{23,26}$/.test(text) ? `${iterations}, base 36` : `${iterations}, ${salt.length} bytes`;
}

test("unknown users get challenges of exactly the forms that real users have", () => {
  assert.deepEqual(new Set(decoysAmong(REAL).map(looks)), new Set(REAL.map(looks)));
  assert.deepEqual(new Set(decoysAmong([]).map(looks)), new Set([looks(REAL[0])]));
});

test("a new user changes only the decoys that take on a new form", () => {
  const [before, after] = [decoysAmong(REAL.slice(1)), decoysAmong(REAL)];
  assert.deepEqual(decoysAmong([...REAL, REAL[1]]), after);
  for (const [at, each] of after.entries()) if (looks(each) !== looks(REAL[0])) assert.deepEqual(each, before[at]);
});

test("asking for a delegation token of the same name does not reveal a decoy", () => {
  const image = imageWith([]);
  const decoy: FindDecoy = (each, user) => decoyChallenge(image, ports, each, user);
  const saltFor = (extension: string): string => {
    const server = new ScramServer(mechanism, ports, () => null, decoy, deriveSaltKey(image, ports));
    return Buffer.from(server.evaluate(Buffer.from(`n,,n=guess,r=nonce${extension}`)))
      .toString()
      .split(",")[1];
  };
  assert.equal(saltFor(""), saltFor(""));
  assert.notEqual(saltFor(""), saltFor(",tokenauth=true"));
});
