import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
} from "node:crypto";
import { isIP } from "node:net";
import { wallMs } from "../../runtime/time/real-time.ts";

/** A certificate and its private key, both in PEM format. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;
/** Certificates are backdated by one day, because the clocks of clients may be behind. */
const CLOCK_TOLERANCE_MS = DAY_MS;
const VALID_DAYS = 3650;

const COMMON_NAME = [0x55, 0x04, 0x03];
const SUBJECT_KEY_ID = [0x55, 0x1d, 0x0e];
const KEY_USAGE = [0x55, 0x1d, 0x0f];
const ALTERNATIVE_NAMES = [0x55, 0x1d, 0x11];
const BASIC_CONSTRAINTS = [0x55, 0x1d, 0x13];
const AUTHORITY_KEY_ID = [0x55, 0x1d, 0x23];
const EXTENDED_KEY_USAGE = [0x55, 0x1d, 0x25];
const ECDSA_WITH_SHA256 = [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02];
const SERVER_AUTH = [0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x01];
const CLIENT_AUTH = [0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x02];

/**
 * The certificate authority of test clusters, and of the Helm chart, whose hook loads it from the image.
 *
 * It writes DER itself, because Node cannot create certificates, `node-forge` signs only with RSA, and the other
 * packages add megabytes of cryptography that Node has. It is meant only for certificates that a cluster's own clients
 * trust.
 */
export class CertificateAuthority {
  /** The authority's own PEM certificate, which clients must trust. */
  readonly certificate: string;
  private readonly name: string;
  private readonly privateKey: KeyObject;
  private readonly keyId: Buffer;

  /** With the `name` and PEM `key` of an earlier authority, each of the two vouches for the other's certificates. */
  constructor(name: string, key?: string) {
    this.name = name;
    this.privateKey = key === undefined ? generateKeys().privateKey : createPrivateKey(key);
    const publicKey = createPublicKey(this.privateKey);
    this.keyId = computeKeyId(publicKey);
    this.certificate = this.createCertificate(name, publicKey, VALID_DAYS, [
      extension(BASIC_CONSTRAINTS, true, sequence(encodeDer(0x01, Buffer.from([0xff])))),
      // The key may sign certificates and revocation lists.
      extension(KEY_USAGE, true, encodeDer(0x03, Buffer.from([1, 0x06]))),
    ]);
  }

  /** The private key in PEM format. */
  get key(): string {
    return pemOf(this.privateKey);
  }

  /**
   * Issues a certificate for `hosts`, valid for both server and client authentication. If `days` is
   * negative, the certificate has already expired.
   */
  issue(commonName: string, hosts: readonly string[], days = VALID_DAYS): CertifiedKey {
    const { publicKey, privateKey } = generateKeys();
    const extensions = [
      extension(BASIC_CONSTRAINTS, true, sequence()),
      extension(KEY_USAGE, true, encodeDer(0x03, Buffer.from([7, 0x80]))),
      extension(EXTENDED_KEY_USAGE, false, sequence(objectId(SERVER_AUTH), objectId(CLIENT_AUTH))),
    ];
    if (hosts.length > 0) extensions.push(extension(ALTERNATIVE_NAMES, false, sequence(...hosts.map(generalName))));
    const certificate = this.createCertificate(commonName, publicKey, days, extensions);
    return { certificate, key: pemOf(privateKey) };
  }

  private createCertificate(
    subject: string,
    publicKey: KeyObject,
    days: number,
    extensions: readonly Buffer[],
  ): string {
    const algorithm = sequence(objectId(ECDSA_WITH_SHA256));
    const now = wallMs();
    const content = sequence(
      encodeDer(0xa0, encodeDer(0x02, Buffer.from([2]))),
      // The first bit of a positive integer must be 0.
      encodeDer(0x02, Buffer.concat([Buffer.from([0x40]), randomBytes(15)])),
      algorithm,
      distinguishedName(this.name),
      sequence(encodeTime(now + Math.min(0, days - 1) * DAY_MS - CLOCK_TOLERANCE_MS), encodeTime(now + days * DAY_MS)),
      distinguishedName(subject),
      publicKey.export({ type: "spki", format: "der" }),
      encodeDer(
        0xa3,
        sequence(
          ...extensions,
          extension(SUBJECT_KEY_ID, false, encodeDer(0x04, computeKeyId(publicKey))),
          extension(AUTHORITY_KEY_ID, false, sequence(encodeDer(0x80, this.keyId))),
        ),
      ),
    );
    const signature = sign("sha256", content, this.privateKey);
    const bytes = sequence(content, algorithm, encodeDer(0x03, Buffer.from([0]), signature));
    const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
    return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
  }
}

function generateKeys(): { publicKey: KeyObject; privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function pemOf(privateKey: KeyObject): string {
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

/** Stored authorities have this id, and OpenSSL rejects a certificate that names another, so it must not change. */
function computeKeyId(publicKey: KeyObject): Buffer {
  return createHash("sha256")
    .update(publicKey.export({ type: "spki", format: "der" }))
    .digest()
    .subarray(0, 20);
}

/** Encodes a value in DER: tag, length and contents. */
function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  if (length < 0x80) return Buffer.concat([Buffer.from([tag, length]), content]);
  const size = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return encodeDer(0x30, ...parts);
}

function objectId(bytes: readonly number[]): Buffer {
  return encodeDer(0x06, Buffer.from(bytes));
}

function distinguishedName(commonName: string): Buffer {
  return sequence(encodeDer(0x31, sequence(objectId(COMMON_NAME), encodeDer(0x0c, Buffer.from(commonName)))));
}

function encodeTime(ms: number): Buffer {
  const text = `${new Date(ms).toISOString().replace(/\D/g, "").slice(0, 14)}Z`;
  // RFC 5280 requires years of two digits until 2049, and of four digits afterwards.
  return text < "2050" ? encodeDer(0x17, Buffer.from(text.slice(2))) : encodeDer(0x18, Buffer.from(text));
}

function extension(id: readonly number[], isCritical: boolean, value: Buffer): Buffer {
  const critical = isCritical ? [encodeDer(0x01, Buffer.from([0xff]))] : [];
  return sequence(objectId(id), ...critical, encodeDer(0x04, value));
}

function generalName(host: string): Buffer {
  const version = isIP(host);
  if (version === 0) return encodeDer(0x82, Buffer.from(host));
  return encodeDer(0x87, version === 4 ? Buffer.from(host.split(".").map(Number)) : ipv6Bytes(host));
}

function ipv6Bytes(host: string): Buffer {
  const [before, after] = host.split("::").map((part) => part.split(":").filter((group) => group !== ""));
  const missing = 8 - before.length - (after?.length ?? 0);
  const groups = [...before, ...new Array<string>(after === undefined ? 0 : missing).fill("0"), ...(after ?? [])];
  return Buffer.from(groups.flatMap((group) => [Number.parseInt(group, 16) >> 8, Number.parseInt(group, 16) & 255]));
}
