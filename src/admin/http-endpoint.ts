import type { ClientRequest, IncomingMessage, RequestOptions } from "node:http";
import { isLoopback } from "../core/base/network-address.ts";
import { nodeHttp } from "../runtime/http/node-http.ts";
import type { Address } from "./client/broker-link.ts";
import type { ClientRuntime } from "./client/client-runtime.ts";
import { basicAuthorization } from "./client/service-address.ts";

/** A broker's HTTP port, with the way to log in to it. */
export interface HttpEndpoint extends Address {
  /** Options for TLS; undefined for plain HTTP. */
  readonly tls?: object | undefined;
  /** Returns the value of the header Authorization. */
  readonly authorization?: (() => Promise<string>) | undefined;
}

/**
 * Adds a client's login to an address, or instead the `token` of a cluster that runs on this machine. A user's
 * password or token leaves this machine only through TLS, even if the brokers' listener has none.
 */
export function withLogin<A extends Address>(
  address: A,
  runtime: ClientRuntime | undefined,
  token?: string,
): A & HttpEndpoint {
  const { userInfo, tls, httpsTrust } = runtime?.httpLogin ?? {};
  if (token !== undefined) return { ...address, tls, authorization: async () => `Bearer ${token}` };
  if (!runtime?.hasCredentials) return address;
  const { currentToken } = runtime;
  const password =
    userInfo === undefined ? undefined : async () => basicAuthorization(runtime.httpLogin?.userInfo ?? userInfo);
  return {
    ...address,
    tls: tls ?? (isLoopback(address.host) ? undefined : (httpsTrust?.() ?? {})),
    authorization: currentToken === undefined ? password : async () => `Bearer ${await currentToken()}`,
  };
}

/** Returns Node's client for an endpoint. */
export function clientFor({ tls }: HttpEndpoint): Pick<typeof import("node:http"), "Agent" | "request"> {
  return tls === undefined ? nodeHttp() : process.getBuiltinModule("node:https");
}

/** Sends a request without a body, by default on a connection of its own. The request reports every error. */
export function sendRequest(
  endpoint: HttpEndpoint,
  options: RequestOptions,
  onResponse: (response: IncomingMessage) => void,
): ClientRequest {
  const { host, port, tls, authorization } = endpoint;
  const request = clientFor(endpoint).request({ ...tls, host, port, agent: false, ...options }, onResponse);
  if (authorization === undefined) return request.end();
  authorization()
    .then((value) => request.setHeader("Authorization", value).end())
    .catch((error: Error) => request.destroy(error));
  return request;
}
