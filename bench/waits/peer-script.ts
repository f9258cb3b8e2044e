// The script that a user would put before or behind kcat, with each format's usual library. It runs in a workbench's
// folder, where `peer.json` has its settings, and reads standard input. Values have their length in front, or `END`
// behind, because kcat can print only the former and read only the latter.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

export interface PeerSettings {
  /** The folder in which the libraries are installed. */
  readonly libraries: string;
  readonly schemaType: string;
  readonly schema: string;
  readonly id: number;
}

interface Codec {
  readonly headerBytes: number;
  encode(value: unknown): Uint8Array;
  /** Throws if the bytes do not match the schema. */
  check(bytes: Buffer): unknown;
  toJson(bytes: Buffer): string;
}

const END = Buffer.from("<end>");
const { libraries, schemaType, schema, id }: PeerSettings = JSON.parse(readFileSync("peer.json", "utf8"));
const library = createRequire(`${libraries}/`);

const CODECS: Readonly<Record<string, () => Codec>> = {
  AVRO: () => {
    const type = library("avsc").Type.forSchema(JSON.parse(schema));
    const check = (bytes: Buffer): unknown => type.fromBuffer(bytes);
    return {
      headerBytes: 5,
      encode: (value) => type.toBuffer(value),
      check,
      toJson: (each) => JSON.stringify(check(each)),
    };
  },
  PROTOBUF: () => {
    const type = library("protobufjs").parse(schema).root.lookupType("Shipment");
    return {
      headerBytes: 6,
      encode: (value) => type.encode(type.fromObject(value)).finish(),
      check: (bytes) => type.decode(bytes),
      toJson: (bytes) => JSON.stringify(type.toObject(type.decode(bytes), { longs: String, enums: String })),
    };
  },
  JSON: () => {
    const isValid = new (library("ajv"))().compile(JSON.parse(schema));
    const checked = (value: unknown): unknown => {
      if (!isValid(value)) throw new Error(JSON.stringify(isValid.errors));
      return value;
    };
    return {
      headerBytes: 5,
      encode: (value) => Buffer.from(JSON.stringify(checked(value))),
      check: (bytes) => checked(JSON.parse(bytes.toString())),
      toJson: (bytes) => JSON.stringify(JSON.parse(bytes.toString())),
    };
  },
};

const codec = CODECS[schemaType]();
const header = Buffer.alloc(codec.headerBytes);
header.writeInt32BE(id, 1);

function framed(values: readonly unknown[]): Buffer {
  return Buffer.concat(values.flatMap((value) => [header, codec.encode(value), END]));
}

async function print(data: string | Buffer): Promise<void> {
  if (!process.stdout.write(data)) await once(process.stdout, "drain");
}

/** Yields the payloads in each chunk of the input. */
async function* payloads(): AsyncGenerator<Buffer[]> {
  let rest = Buffer.alloc(0);
  for await (const chunk of process.stdin) {
    rest = Buffer.concat([rest, chunk]);
    const found: Buffer[] = [];
    let at = 0;
    while (at + 4 <= rest.length) {
      const end = at + 4 + rest.readInt32BE(at);
      if (end > rest.length) break;
      found.push(rest.subarray(at + 4 + header.length, end));
      at = end;
    }
    rest = rest.subarray(at);
    yield found;
  }
}

const MODES: Readonly<Record<string, () => Promise<void>>> = {
  async encode() {
    let rest = "";
    for await (const chunk of process.stdin.setEncoding("utf8")) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      await print(framed(lines.map((line) => JSON.parse(line))));
    }
  },
  async csv() {
    const chunk = ({ data }: { data: unknown[] }): boolean => process.stdout.write(framed(data));
    const options = { header: true, skipEmptyLines: true, dynamicTyping: true, chunk };
    library("papaparse").parse(process.stdin.setEncoding("utf8"), options);
  },
  async decode() {
    for await (const found of payloads()) await print(found.map((bytes) => `${codec.toJson(bytes)}\n`).join(""));
  },
  /** Prints the processor time of the checks alone, in s. */
  async check() {
    const all = (await Array.fromAsync(payloads())).flat();
    const before = process.cpuUsage();
    for (const bytes of all) codec.check(bytes);
    const { user, system } = process.cpuUsage(before);
    await print(String((user + system) / 1e6));
  },
};

await MODES[process.argv[2]]();
