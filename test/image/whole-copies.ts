// Testcontainers' Kafka modules run a script as soon as it exists in the container, while it may still be being
// copied. With any image, that fails now and then on a busy machine (testcontainers-java issue 11682).
import { once } from "node:events";
import { request } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { pipeline } from "node:stream";

const COPY_REQUEST = /^PUT \S*\/containers\/([\w.-]+)\/archive/;

/** Forwards Docker's API from the socket `path` to `target`, and pauses a container while a file is copied into it. */
export async function serveWholeCopies(path: string, target: string): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (client) => forward(client, target));
  await once(server.listen(path), "listening");
  return server;
}

function forward(client: Socket, target: string): void {
  const engine = connect({ path: target, allowHalfOpen: true });
  let paused: string | undefined;
  async function* requests(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      const container = COPY_REQUEST.exec(chunk.toString("latin1", 0, 200))?.[1];
      if (container !== undefined && (await signal(target, container, "STOP"))) paused = container;
      yield chunk;
    }
  }
  async function* responses(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      if (paused !== undefined) await signal(target, paused, "CONT");
      paused = undefined;
      yield chunk;
    }
  }
  // The client notices a broken connection, and decides whether that is an error.
  const closeOnError = (error: Error | null): void => {
    if (error) for (const socket of [client, engine]) socket.destroy();
  };
  pipeline(client.iterator({ destroyOnReturn: false }), requests, engine, closeOnError);
  pipeline(engine.iterator({ destroyOnReturn: false }), responses, client, closeOnError);
}

/** Returns false if the container is not running. */
async function signal(socketPath: string, container: string, name: string): Promise<boolean> {
  const path = `/containers/${container}/kill?signal=${name}`;
  const [response] = await once(request({ socketPath, path, method: "POST", agent: false }).end(), "response");
  return response.resume().statusCode === 204;
}
