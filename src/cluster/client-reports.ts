// Passes on what brokers log about outdated clients, because nobody reads the log of a local cluster.

import { closeSync, openSync, readSync, statSync } from "node:fs";
import { escapeControls } from "../core/base/control-characters.ts";
import { OUTDATED_CLIENT_MESSAGE } from "../core/server/applications/outdated-clients.ts";
import { clearTimeout, setTimeout } from "../runtime/time/real-time.ts";
import type { BrokerProcess } from "./broker-process.ts";
import type { InProcessBroker } from "./in-process/in-process-broker.ts";

const POLL_MS = 500;
const CHUNK_BYTES = 64 * 1024;
/** A client that changes its id with each connection would fill the terminal. */
const MAX_REPORTS = 50;
const REPORT_FIELD = /"report":("(?:[^"\\]|\\.)*")/;

/** Calls `listener` once for each client and request. Returns a function that reports the rest, and ends the watch. */
export function watchClientReports(
  brokers: readonly (BrokerProcess | InProcessBroker)[],
  listener: (report: string) => void,
): () => void {
  const known = new Set<string>();
  const pass = (report: string): void => {
    if (known.has(report) || known.size >= MAX_REPORTS) return;
    known.add(report);
    listener(escapeControls(report));
  };
  const ends = brokers.map((broker) =>
    "warningListeners" in broker ? listenTo(broker, pass) : followLog(broker.plan.logFile, pass),
  );
  return () => {
    for (const end of ends) end();
  };
}

function listenTo({ warningListeners }: InProcessBroker, pass: (report: string) => void): () => void {
  const listener: Parameters<typeof warningListeners.add>[0] = (message, fields) => {
    if (message === OUTDATED_CLIENT_MESSAGE) pass(String(fields?.report));
  };
  warningListeners.add(listener);
  return () => warningListeners.delete(listener);
}

/** Skips the lines that the file already has, because a durable cluster keeps those of its earlier runs. */
function followLog(path: string, pass: (report: string) => void): () => void {
  let position = sizeOf(path);
  const read = (): void => {
    const size = sizeOf(path);
    if (size < position) position = 0;
    while (position < size) {
      const chunk = readAt(path, position);
      const whole = chunk.length === CHUNK_BYTES && !chunk.includes(10) ? CHUNK_BYTES : chunk.lastIndexOf(10) + 1;
      if (whole === 0) return;
      position += whole;
      for (const line of chunk.toString("utf8", 0, whole).split("\n")) {
        const report = line.endsWith(`"message":"${OUTDATED_CLIENT_MESSAGE}"}`) && REPORT_FIELD.exec(line)?.[1];
        if (report) pass(JSON.parse(report));
      }
    }
  };
  const poll = (): void => {
    read();
    timer = setTimeout(poll, POLL_MS).unref();
  };
  let timer = setTimeout(poll, POLL_MS).unref();
  return () => {
    clearTimeout(timer);
    read();
  };
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Returns no bytes if the file has just been deleted, with the cluster's directory. */
function readAt(path: string, position: number): Buffer {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  let file: number;
  try {
    file = openSync(path, "r");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return chunk.subarray(0, 0);
    throw error;
  }
  try {
    return chunk.subarray(0, readSync(file, chunk, 0, CHUNK_BYTES, position));
  } finally {
    closeSync(file);
  }
}
