// A client from before Kafka 2.1, as far as a broker reads it. It is also a program: old-client.js API_KEY VERSION.
import { once } from "node:events";
import { connect } from "node:net";
import { fileURLToPath } from "node:url";

export const OLD_CLIENT_PROGRAM = fileURLToPath(import.meta.url);

/** Sends a request's header, and resolves when the broker has closed the connection. */
export async function sendOldRequest(address: string, apiKey: number, version: number, clientId: string) {
  const id = Buffer.from(clientId);
  const header = Buffer.alloc(14);
  header.writeInt32BE(10 + id.length, 0);
  header.writeInt16BE(apiKey, 4);
  header.writeInt16BE(version, 6);
  header.writeInt16BE(id.length, 12);
  const [host, port] = address.split(",")[0].split(":");
  const socket = connect(Number(port), host);
  socket.write(Buffer.concat([header, id]));
  await once(socket.resume(), "close");
}

if (process.argv[1] === OLD_CLIENT_PROGRAM)
  await sendOldRequest(
    String(process.env.KAFKA_BROKERS),
    Number(process.argv[2]),
    Number(process.argv[3]),
    "ruby-kafka",
  );
