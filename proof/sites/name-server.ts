import { createSocket } from "node:dgram";
import { once } from "node:events";
import { ROUTER } from "./isolation.ts";
import type { Disturbance } from "./site.ts";

const HEADER_BYTES = 12;
const TYPE_A = 1;
const RESPONSE_FLAGS = 0x8580;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 };
/** A pointer to the question's name, type A, class IN, no time to live, and the length of an address. */
const ANSWER_START = Buffer.from("c00c00010001000000000004", "hex");

/** Resolves names of one label for the C library of the proof's processes (RFC 1035). */
export class NameServer {
  readonly addresses = new Map<string, string>();
  private readonly socket = createSocket("udp4");
  private outage: { mode: "fail" | "hang"; queries: number } | null = null;

  async start(): Promise<void> {
    this.socket.on("message", (query, { address, port }) => {
      const outage = [...this.addresses.values()].includes(address) ? this.outage : null;
      if (outage !== null) outage.queries++;
      if (outage?.mode !== "hang") this.socket.send(this.responseTo(query, outage !== null), port, address);
    });
    await once(this.socket.bind(53, ROUTER), "listening");
  }

  /** Fails or ignores the queries of the hosts that have a name. The clients' machine has none. */
  breakDown(mode: "fail" | "hang"): Disturbance {
    const outage = { mode, queries: 0 };
    this.outage = outage;
    const heal = (): void => {
      this.outage = null;
    };
    return { hasHit: () => outage.queries > 0, heal };
  }

  close(): void {
    this.socket.close();
  }

  private responseTo(query: Buffer, fails: boolean): Buffer {
    const nameEnd = query.indexOf(0, HEADER_BYTES);
    const address = this.addresses.get(query.toString("latin1", HEADER_BYTES + 1, nameEnd));
    const code = fails ? CODES.serverFailure : address === undefined ? CODES.noSuchName : CODES.ok;
    // The response repeats the id and the question, which ends with a type and a class.
    const response = Buffer.from(query.subarray(0, nameEnd + 5)).fill(0, 6, HEADER_BYTES);
    response.writeUInt16BE(RESPONSE_FLAGS | code, 2);
    if (fails || address === undefined || query.readUInt16BE(nameEnd + 1) !== TYPE_A) return response;
    response.writeUInt16BE(1, 6);
    return Buffer.concat([response, ANSWER_START, Buffer.from(address.split(".").map(Number))]);
  }
}
