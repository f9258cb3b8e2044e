import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import type { Connection, NetworkError } from "../../core/ports/index.ts";
import { certificateSubject } from "../../core/security/certificate-subject.ts";
import { NodeClock } from "../time/clock.ts";
import { NodeLoop } from "../time/loop.ts";
import { NodeTimers } from "../time/timers.ts";
import { NodeNetwork } from "./network.ts";
import { TlsContexts } from "./tls-contexts.ts";

/** Returns the TLS contexts of a node whose brokers use TLS. */
export function contexts(properties: Readonly<Record<string, string>>): TlsContexts {
  return TlsContexts.of(
    nodeConfigOf({
      "process.roles": "broker,controller",
      "node.id": "1",
      listeners: "SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
      "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "SSL",
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": "1@127.0.0.1:9093",
      ...properties,
    }),
  );
}

interface Outcome {
  /** Text that the server received, and the subject of the client's certificate. */
  readonly received: string;
  readonly subject: string | null;
}

export function networkWith(tls: TlsContexts): NodeNetwork {
  const clock = new NodeClock();
  return new NodeNetwork(new NodeLoop(clock), new NodeTimers(clock), { connectTimeoutMs: 10_000, backlog: 10, tls });
}

/** Connects with the client's settings and sends a string. Rejects if either side fails. */
export function exchange(server: TlsContexts, client: TlsContexts, host = "127.0.0.1"): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const fail = (error: NetworkError | null): void => {
      listener.close();
      reject(error ?? new Error("closed"));
    };
    const nothing = { onOpen() {}, onDrain() {} };
    const listener = networkWith(server).listen(
      "127.0.0.1",
      0,
      {
        onListening(port) {
          const connection: Connection = networkWith(client).connect(
            host,
            port,
            { ...nothing, onOpen: () => connection.send([Buffer.from("hello")]), onData() {}, onClose: fail },
            "SSL",
          );
        },
        onListenError: reject,
        onHandshakeFailed: (_, error) => fail(error),
        onAccept: (connection) => ({
          ...nothing,
          onClose() {},
          onData(bytes) {
            const certificate = connection.peerCertificate ?? null;
            const subject = certificate === null ? null : certificateSubject(certificate);
            resolve({ received: Buffer.from(bytes).toString(), subject });
            connection.destroy();
            listener.close();
          },
        }),
      },
      "SSL",
    );
  });
}
