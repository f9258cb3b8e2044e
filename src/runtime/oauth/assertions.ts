import { createPrivateKey, type KeyObject, randomUUID } from "node:crypto";
import { SignJWT } from "jose";
import type { IssuerSource } from "../../core/ports/index.ts";
import { wallMs } from "../time/real-time.ts";
import { IssuerError, readSmallFile, readTokenFile } from "./issuer-requests.ts";

/** Returns an assertion (RFC 7523). Files are read each time, because they may be replaced. Throws an `IssuerError`. */
export async function createAssertion(source: NonNullable<IssuerSource["assertion"]>): Promise<string> {
  if ("file" in source) return readTokenFile(source.file);
  const { keyFile, passphrase, algorithm, templateFile } = source;
  const key = parseKey(await readSmallFile(keyFile), passphrase, keyFile);
  const template = templateFile === null ? {} : parseTemplate(await readSmallFile(templateFile), templateFile);
  const now = Math.floor(wallMs() / 1000);
  const times = { iat: now, exp: now + source.secondsAfter, nbf: now - source.secondsBefore };
  const claims = { ...source.claims, ...template.payload, ...times, ...(source.hasId ? { jti: randomUUID() } : {}) };
  try {
    return await new SignJWT(claims).setProtectedHeader({ ...template.header, alg: algorithm, typ: "JWT" }).sign(key);
  } catch {
    throw new IssuerError(`the key in ${keyFile} cannot sign with sasl.oauthbearer.assertion.algorithm=${algorithm}`);
  }
}

function parseKey(text: string, passphrase: string | null, path: string): KeyObject {
  try {
    return createPrivateKey({ key: text, passphrase: passphrase ?? "" });
  } catch {
    throw new IssuerError(`${path} contains no private key in PEM format, or its passphrase is wrong`);
  }
}

function parseTemplate(text: string, path: string): { header?: object; payload?: object } {
  try {
    const { header, payload } = JSON.parse(text);
    return { header, payload };
  } catch {
    throw new IssuerError(`${path} must contain a JSON object with the fields header and payload`);
  }
}
