// Parses the addresses of dependencies and of the program's endpoint, which must all be on this machine.

import { isIP } from "node:net";
import { isLoopback } from "../../core/base/network-address.ts";
import { formatValue } from "../../embedded/error.ts";
import { invalidValue } from "../../embedded/options.ts";
import { invalid } from "./option-rules.ts";

/** A server on the loopback interface. */
export interface LocalAddress {
  /** The IP addresses to try, in order. */
  readonly hosts: readonly string[];
  readonly port: number;
}

/** A database or service that the program uses. */
export interface Dependency extends LocalAddress {
  /** Name for reports, which has no password. */
  readonly label: string;
  /** Variable from which the program reads the address; null if it uses a fixed port. */
  readonly variable: string | null;
  /** Port on which the proxy must listen; null for any. */
  readonly proxyPort: number | null;
  /** The address as it was given. */
  readonly value: string;
  /** Returns `value` with the proxy in place of the server. */
  through(port: number): string;
}

/** The program's HTTP endpoint. */
export interface Endpoint {
  readonly method: string;
  /** Template of the path and query. */
  readonly path: string;
  /** The fixed address; null if the program listens on the port in `PORT`. */
  readonly address: LocalAddress | null;
}

const DEFAULT_PORTS: ReadonlyMap<string, number> = new Map([
  ...Object.entries({ postgres: 5432, postgresql: 5432, mysql: 3306, mariadb: 3306, mongodb: 27_017 }),
  ...Object.entries({ redis: 6379, valkey: 6379, amqp: 5672, http: 80 }),
]);
const HOST = String.raw`(?<host>\[[^\]]*\]|[^:/?;,@\s]*)`;
/** The forms of an address. Each has the text before and after the server's place. */
const URL_FORM = new RegExp(
  String.raw`^(?<before>(?:jdbc:|r2dbc:)?(?<scheme>[a-z]+)[\w+]*://(?:[^/]*@)?)${HOST}(?::(?<port>\d+))?(?<after>[/?;].*)?$`,
  "i",
);
const PAIR_FORM = new RegExp(String.raw`^(?<before>(?:.*@tcp\()?)${HOST}:(?<port>\d+)(?<after>[),].*)?$`);
const KEYWORD_PORT = /(^|[\s;])(port *= *)(\d+)/i;
const KEYWORD_HOST = /(^|[\s;])((?:host|server) *= *)([^\s;]+)/i;
const FORMS = "a URL, HOST:PORT, a port, or settings with host= and port=";

/** Parses `VARIABLE=ADDRESS`, `PORT=ADDRESS`, or a `VARIABLE` of `env`. Throws a `HoldfastError` if it is invalid. */
export function parseDependency(option: string, text: string, env: NodeJS.ProcessEnv): Dependency {
  const [, name, given] = /^([a-z_][\w.]*|\d+(?==))(?:=(.*))?$/is.exec(text) ?? [];
  if (name === undefined)
    throw invalid(`${option} needs a variable's name, as in DATABASE_URL=postgres://localhost:5432/shop.`);
  const subject = `${option} ${name}`;
  const value = given ?? env[name];
  if (!value) throw invalid(`${subject}: the address is missing. Write ${name}=ADDRESS, or set that variable.`);
  const found = splitAddress(value);
  if (found === null) throw invalid(`${subject}: the address has no host and port. Use ${FORMS}.`);
  const address = localAddress(subject, found.host, found.port);
  const proxyPort = /^\d/.test(name) ? localAddress(subject, "localhost", Number(name)).port : null;
  if (proxyPort === address.port) throw invalid(`${subject}: the proxy and the server need different ports.`);
  return {
    ...{ ...address, proxyPort, value, through: found.through },
    ...(proxyPort === null ? { label: name, variable: name } : { label: `port ${name}`, variable: null }),
  };
}

function splitAddress(value: string): { host: string; port: number; through(port: number): string } | null {
  if (/^\d+$/.test(value)) return { host: "localhost", port: Number(value), through: String };
  const groups = (URL_FORM.exec(value) ?? PAIR_FORM.exec(value))?.groups;
  if (groups !== undefined) {
    const { before, scheme = "", host, after = "" } = groups;
    const port = groups.port === undefined ? DEFAULT_PORTS.get(scheme.toLowerCase()) : Number(groups.port);
    return port === undefined ? null : { host, port, through: (proxy) => `${before}127.0.0.1:${proxy}${after}` };
  }
  const [host, port] = [KEYWORD_HOST.exec(value)?.[3], KEYWORD_PORT.exec(value)?.[3]];
  if (host === undefined || port === undefined) return null;
  const through = (proxy: number): string =>
    value
      .replace(KEYWORD_HOST, (_, gap, key) => `${gap}${key}127.0.0.1`)
      .replace(KEYWORD_PORT, (_, gap, key) => `${gap}${key}${proxy}`);
  return { host, port: Number(port), through };
}

/** Parses `[METHOD] URL` or `[METHOD] /path`. Throws a `HoldfastError` if it is invalid. */
export function parseEndpoint(option: string, text: string): Endpoint {
  const form = new RegExp(
    String.raw`^(?:(?<method>POST|PUT|PATCH) +)?(?:http://${HOST}(?::(?<port>\d+))?)?(?<path>/[!-~]*)?$`,
  );
  const { method = "POST", host, port = "80", path } = form.exec(text)?.groups ?? {};
  if (host === undefined && path === undefined)
    throw invalidValue(option, text, "a path or an http URL in ASCII, optionally after POST, PUT or PATCH");
  return { method, path: path ?? "/", address: host === undefined ? null : localAddress(option, host, Number(port)) };
}

function localAddress(subject: string, name: string, port: number): LocalAddress {
  const host = name.replace(/^\[(.*)\]$/, "$1").toLowerCase();
  if (!isLoopback(host) || (host !== "localhost" && isIP(host) === 0))
    throw invalid(`${subject}: the host ${formatValue(name)} is not this machine. Use localhost, 127.0.0.1 or [::1].`);
  if (port < 1 || port > 65_535) throw invalidValue(`${subject}: the port`, port, "a number from 1 to 65535");
  // No name is resolved, so no connection can leave the machine.
  return { hosts: host === "localhost" ? ["127.0.0.1", "::1"] : [host], port };
}
