import type { Address } from "../admin/client/broker-link.ts";
import { type HttpEndpoint, sendRequest } from "../admin/http-endpoint.ts";
import { nodeHttp } from "../runtime/http/node-http.ts";

/**
 * Sends `body` to a broker's HTTP server. Resolves with the response's status and text; rejects if
 * there is no response.
 */
export function sendPut(
  { host, port }: Address,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string,
): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    // Use a separate connection, which is closed after the response, so that it does not keep the
    // process running.
    const sent = nodeHttp().request({ host, port, path, method: "PUT", headers, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.once("end", () => resolve({ status: response.statusCode ?? 0, text: text.trim() }));
      response.once("error", reject);
    });
    sent.once("error", reject);
    sent.end(body);
  });
}

const TIMEOUT_MS = 2_000;

/**
 * Returns the `Server` header of a broker's HTTP server, such as `Holdfast/0.1.0`; null if the
 * server does not respond or omits the header.
 */
export function serverNameOf(endpoint: HttpEndpoint): Promise<string | null> {
  return new Promise((resolve) => {
    const sent = sendRequest(endpoint, { path: "/healthz", method: "HEAD", timeout: TIMEOUT_MS }, (response) => {
      response.resume();
      const { server = null } = response.headers;
      resolve(Array.isArray(server) ? server.join() : server);
    });
    sent.once("timeout", () => sent.destroy());
    sent.once("error", () => resolve(null));
    sent.once("close", () => resolve(null));
  });
}
