import assert from "node:assert/strict";
import { exchange, type HttpResponse } from "../../src/runtime/http/http-exchange.ts";

export const ORDER_SCHEMA = '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}';

export interface RequestOptions {
  readonly headers?: Record<string, string>;
  readonly ca?: string[];
}

/** Sends a request such as "GET /subjects" to a registry. A body that is a string is sent as it is. */
export async function askRegistry(
  url: string,
  line: string,
  body?: unknown,
  { headers, ca }: RequestOptions = {},
): Promise<HttpResponse> {
  const [method, path] = line.split(" ");
  const text = typeof body === "string" ? body : (JSON.stringify(body) ?? null);
  // A connection that is kept could belong to a broker that the test has killed since.
  const request = {
    method,
    headers: { "Content-Type": "application/json", Connection: "close", ...headers },
    body: text,
  };
  const outcome = await exchange(url + path, request, { timeoutMs: 60_000, tls: ca && { ca } });
  assert.ok("status" in outcome, `${line}: ${JSON.stringify(outcome)}`);
  return outcome;
}

/** Registers a schema, and returns its id. */
export async function registerSchema(
  url: string,
  subject: string,
  body: object,
  options?: RequestOptions,
): Promise<number> {
  const { status, text, json } = await askRegistry(url, `POST /subjects/${subject}/versions`, body, options);
  assert.equal(status, 200, text);
  return (json as { id: number }).id;
}
