import { connect } from "node:net";
import { json } from "node:stream/consumers";
import type { BrokerProcess } from "../../src/cluster/broker-process.ts";
import type { Answers } from "./probe.ts";

/** The option of Node that loads the probe. */
export const WITH_PROBE: string = `--import=${new URL("./probe.ts", import.meta.url).href}`;

export function askProbe<Q extends keyof Answers>(
  { plan }: BrokerProcess,
  question: Q,
): Promise<ReturnType<Answers[Q]>> {
  const socket = connect(`${plan.configFile}.probe`);
  socket.write(question);
  return json(socket) as Promise<ReturnType<Answers[Q]>>;
}
