import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { type HttpEndpoint, sendRequest } from "../../src/admin/http-endpoint.ts";

/** The config with which `metricsAt` can read a secured node's metrics. */
export const METRICS_LOGIN = { "holdfast.metrics.token": "the-token-of-the-tests" };

export async function metricsAt(port: number): Promise<string> {
  const endpoint = withHeader({ host: "127.0.0.1", port }, `Bearer ${METRICS_LOGIN["holdfast.metrics.token"]}`);
  const { status, body } = await askPort(endpoint, "/metrics");
  assert.equal(status, 200, body);
  return body;
}

export interface HttpAnswer {
  readonly status: number;
  /** The headers and the body. */
  readonly text: string;
  readonly body: string;
}

/** Requests a path of a node's HTTP port. A stream of events begins with the kept ones, and is read up to `end`. */
export function askPort(endpoint: HttpEndpoint, path: string, end?: string): Promise<HttpAnswer> {
  return new Promise((resolve, reject) => {
    sendRequest(endpoint, { path, headers: { "Last-Event-ID": "0" } }, (response) => {
      const read = end === undefined ? text(response) : readUntil(response.setEncoding("utf8"), end);
      const { statusCode: status = 0, rawHeaders } = response;
      read.then((body) => resolve({ status, body, text: `${rawHeaders.join("\n")}\n${body}` }), reject);
    }).once("error", reject);
  });
}

async function readUntil(chunks: AsyncIterable<string>, end: string): Promise<string> {
  let all = "";
  for await (const chunk of chunks) {
    all += chunk;
    if (all.includes(end)) break;
  }
  return all;
}

export function withHeader(endpoint: HttpEndpoint, value: string): HttpEndpoint {
  return { ...endpoint, authorization: async () => value };
}

export function withPassword(endpoint: HttpEndpoint, user: string, password: string): HttpEndpoint {
  return withHeader(endpoint, `Basic ${btoa(`${user}:${password}`)}`);
}
