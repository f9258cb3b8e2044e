import { readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import type { Server } from "node:https";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { clearInterval, setInterval } from "../../runtime/time/real-time.ts";

const RELOAD_MS = 60_000;

/** Paths of a certificate chain and its key, in PEM format. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
}

/** Returns a server that follows renewals of its certificate. Throws a usage `Failure` if the files cannot be used. */
export function createTlsServer(files: TlsFiles, listener: RequestListener): Server {
  const server = process.getBuiltinModule("node:https").createServer(readPair(files), listener);
  const timer = setInterval(() => {
    try {
      server.setSecureContext(readPair(files));
    } catch (error) {
      process.stderr.write(`${messageOf(error)} The previous certificate stays in use.\n`);
    }
  }, RELOAD_MS);
  timer.unref();
  return server.on("close", () => clearInterval(timer));
}

function readPair({ cert, key }: TlsFiles): { cert: Buffer; key: Buffer } {
  try {
    const pair = { cert: readFileSync(cert), key: readFileSync(key) };
    const { X509Certificate, createPrivateKey } = process.getBuiltinModule("node:crypto");
    if (new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key))) return pair;
    throw new Error("the key belongs to another certificate");
  } catch (error) {
    const advice = "They must be a certificate and its unencrypted key, in PEM format.";
    throw new Failure(`${cert} and ${key} cannot be used: ${messageOf(error)}.`, advice, ExitCode.usage);
  }
}
