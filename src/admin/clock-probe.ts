import type { Agent } from "node:http";
import { type ClockSample, combineSamples } from "../core/base/clock-bounds.ts";
import { monotonicNs } from "../runtime/time/real-time.ts";
import { clientFor, type HttpEndpoint, sendRequest } from "./http-endpoint.ts";

/**
 * A reading of the clock that a broker uses to timestamp its events, compared with this process's
 * clock.
 */
export interface ClockReading extends ClockSample {
  readonly broker: number;
  /** Id of the clock. Brokers that read the same clock report the same id. */
  readonly clock: string;
}

const ROUNDS = 8;
const TIMEOUT_MS = 1_000;
/** A handshake and the check of a password take time. */
const LOGIN_TIMEOUT_MS = 5_000;

/**
 * Reads a broker's `/clock` several times in sequence, because the fastest round trip gives the
 * most precise reading. Returns null if there is no valid response.
 */
export async function probeClock(address: HttpEndpoint, rounds = ROUNDS): Promise<ClockReading | null> {
  const agent = new (clientFor(address).Agent)({ keepAlive: true, maxSockets: 1 });
  try {
    const readings: ClockReading[] = [];
    for (let round = 0; round < rounds; round++) {
      const reading = await readClockOnce(address, agent);
      if (reading === null) break;
      // The broker now reads a different clock, for example after a restart on another machine.
      // Earlier readings are useless.
      if (readings.some(({ clock }) => clock !== reading.clock)) readings.length = 0;
      readings.push(reading);
    }
    return readings.length === 0 ? null : { ...readings[0], ...combineSamples(readings) };
  } finally {
    agent.destroy();
  }
}

function readClockOnce(endpoint: HttpEndpoint, agent: Agent): Promise<ClockReading | null> {
  const timeout = (endpoint.tls ?? endpoint.authorization) ? LOGIN_TIMEOUT_MS : TIMEOUT_MS;
  return new Promise((resolve) => {
    const fromNs = monotonicNs();
    const request = sendRequest(endpoint, { path: "/clock", agent, timeout }, (response) => {
      const toNs = monotonicNs();
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.once("error", () => resolve(null));
      response.once("end", () => {
        const found = response.statusCode === 200 ? parseReading(text) : null;
        resolve(found === null ? null : { broker: found.node, clock: found.clock, tNs: found.tNs, fromNs, toNs });
      });
    });
    request.once("timeout", () => request.destroy(new Error("timeout")));
    request.once("error", () => resolve(null));
  });
}

function parseReading(text: string): { node: number; clock: string; tNs: number } | null {
  try {
    const body = JSON.parse(text) as { node?: unknown; clock?: unknown; tNs?: unknown } | null;
    const { node, clock, tNs } = body ?? {};
    return typeof node === "number" && typeof clock === "string" && typeof tNs === "number" && Number.isFinite(tNs)
      ? { node, clock, tNs }
      : null;
  } catch {
    return null;
  }
}
