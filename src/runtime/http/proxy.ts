import type { Agent, AgentOptions } from "node:http";
import { BlockList, isIP } from "node:net";

export type Environment = Readonly<Record<string, string | undefined>>;

/** Hosts that a proxy would take for itself. */
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1])$/;

export interface HttpProxy {
  /** The proxy and its variable, without the login, for messages. */
  readonly name: string;
  createAgent(options: AgentOptions): Agent;
}

/**
 * Returns the proxy that `HTTPS_PROXY` or `HTTP_PROXY` names for an address, or null if there is none
 * or `NO_PROXY` excludes the address. Throws if the variable is invalid.
 */
export function proxyFor(address: string, environment: Environment): HttpProxy | null {
  const isSecure = /^https:/i.test(address);
  const { name, value } = variable(environment, isSecure ? "HTTPS_PROXY" : "HTTP_PROXY");
  if (value === "" || !URL.canParse(address)) return null;
  const target = new URL(address);
  const exceptions = variable(environment, "NO_PROXY")
    .value.toLowerCase()
    .split(/[\s,]+/);
  if (LOOPBACK.test(target.hostname) || exceptions.some((entry) => covers(entry, target))) return null;
  const text = value.includes("://") ? value : `http://${value}`;
  // The value is not shown, because it may contain a password.
  if (!/^https?:/i.test(text) || !URL.canParse(text) || /%(?![\da-f]{2})/i.test(text))
    throw new Error(`${name} is invalid: it must be http[s]://[USER:PASSWORD@]HOST[:PORT], with a URL-encoded login`);
  const url = new URL(text);
  return {
    name: `the proxy ${url.host} of ${name}`,
    createAgent(options) {
      const { Agent } = process.getBuiltinModule(isSecure ? "node:https" : "node:http");
      // NO_PROXY is not passed on, because Node matches neither ranges nor the subdomains of a bare domain.
      return closeRejectedTunnels(new Agent({ ...options, proxyEnv: { HTTP_PROXY: url.href, HTTPS_PROXY: url.href } }));
    },
  };
}

/** Node leaves the connection of a rejected tunnel open without a listener, so a later reset would end the process. */
function closeRejectedTunnels(agent: Agent): Agent {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) =>
    createConnection(options, (error, socket) => {
      // Deno passes no socket with an error.
      if (tunnelStatusOf(error) !== null) socket?.destroy();
      callback?.(error, socket);
    });
  return agent;
}

/** Returns the status with which a proxy rejected a tunnel, or null if `error` has another cause. */
export function tunnelStatusOf(error: unknown): number | null {
  const { code, statusCode } = (error ?? {}) as { code?: string; statusCode?: number };
  return code === "ERR_PROXY_TUNNEL" && statusCode ? statusCode : null;
}

/** As in curl, the name in lower case takes precedence. */
function variable(environment: Environment, upperCase: string): { readonly name: string; readonly value: string } {
  const name = environment[upperCase.toLowerCase()]?.trim() ? upperCase.toLowerCase() : upperCase;
  return { name, value: environment[name]?.trim() ?? "" };
}

/**
 * Returns whether an entry of `NO_PROXY` covers an address: as `*`, a domain, or a range of IP addresses.
 *
 * The common package for this knows neither subdomains nor address ranges.
 */
function covers(entry: string, { hostname, port, protocol }: URL): boolean {
  const host = hostname.replace(/^\[|]$/g, "");
  if (entry === "*" || entry === host) return true;
  const [, network, bits] = /^(.+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== undefined) {
    const family = isIP(network);
    if (family === 0 || family !== isIP(host) || Number(bits) > (family === 4 ? 32 : 128)) return false;
    const type = family === 4 ? "ipv4" : "ipv6";
    const range = new BlockList();
    range.addSubnet(network, Number(bits), type);
    return range.check(host, type);
  }
  const [, domain, onlyPort] = /^(?:\*?\.)?(.*?)(?::(\d+))?$/.exec(entry) ?? [];
  if (onlyPort !== undefined && onlyPort !== (port || (protocol === "https:" ? "443" : "80"))) return false;
  return hostname === domain || (domain !== "" && isIP(host) === 0 && hostname.endsWith(`.${domain}`));
}
