import { constants } from "node:crypto";
import type { ConnectionOptions, SecureContext, SecureContextOptions, Server, TlsOptions } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { assert } from "../../core/base/assert.ts";
import { clientAuthOf, ListenerValues, type NamedValues } from "../../core/config/listener-values.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { httpTlsListener } from "../../core/config/security/http-security.ts";
import { tlsListenersOf, usesSasl } from "../../core/config/security/login-settings.ts";
import { isListenerTlsStore } from "../../core/config/synonyms.ts";
import type { TlsReplacement, TlsStores } from "../../core/ports/index.ts";
import type { ListenerCertificate } from "../../core/ports/tls-stores.ts";
import { listenerCertificates } from "./listener-certificates.ts";
import { checkClient } from "./name-constraints.ts";
import { nextStep, requireMutualTrust, requireSameNames } from "./store-replacement.ts";
import { TlsSettingError } from "./tls-setting-error.ts";
import { secureContextOptions } from "./tls-settings.ts";

/** Timeout for a TLS handshake, in ms. */
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** TLS connection options, keyed by the listener whose settings they come from. */
interface Contexts {
  readonly servers: ReadonlyMap<string, TlsOptions>;
  readonly clients: ReadonlyMap<string, ConnectionOptions>;
  readonly probeProblem?: string | undefined;
}

const NO_OVERRIDES: ReadonlyMap<string, string> = new Map();
/** Parsed keys and certificates, by their options. Node would otherwise parse them for each connection. */
const CLIENT_CONTEXTS = new WeakMap<ConnectionOptions, SecureContext>();

/** The TLS settings of a node or a client. A node's key stores and trust stores can be replaced. */
export class TlsContexts implements TlsStores {
  unusedReason: string | null = null;
  /** Configuration of the node; null for a client. */
  private readonly config: NodeConfig | null;
  private contexts: Contexts;
  /** The dynamic configs that `contexts` was built with. */
  private overrides = NO_OVERRIDES;
  /** Result of `certificates` for these contexts; null until it is needed. */
  private parsed: readonly ListenerCertificate[] | null = null;
  /** Servers in use, with the names of their listeners. */
  private readonly running = new Map<Server, string>();

  private constructor(config: NodeConfig | null, contexts: Contexts) {
    this.config = config;
    this.contexts = contexts;
  }

  /**
   * Returns the contexts for a node's own listeners and for the listeners that it connects to.
   * Throws a TlsSettingError if a setting is invalid.
   */
  static of(config: NodeConfig): TlsContexts {
    return new TlsContexts(config, buildContexts(config, NO_OVERRIDES));
  }

  /** Returns a context for outgoing connections only, under the name "client". */
  static ofClient(values: NamedValues): TlsContexts {
    return new TlsContexts(null, { servers: new Map(), clients: new Map([["client", clientOptions(values)]]) });
  }

  /** Why a node that is only a controller cannot use the settings of the brokers' listener; undefined if it can. */
  get probeProblem(): string | undefined {
    return this.contexts.probeProblem;
  }

  server(name: string): TlsOptions {
    return requireOptions(this.contexts.servers, name);
  }

  client(name: string): ConnectionOptions {
    const options = requireOptions(this.contexts.clients, name);
    const secureContext =
      CLIENT_CONTEXTS.get(options) ?? process.getBuiltinModule("node:tls").createSecureContext(options);
    CLIENT_CONTEXTS.set(options, secureContext);
    return { ...options, secureContext };
  }

  /**
   * Updates a listener's server whenever the listener's key store or trust store is replaced, until
   * the server closes.
   */
  keepCurrent(name: string, server: Server): void {
    allowPartialChains(server, this.server(name));
    server.prependListener("secureConnection", (socket) => checkClient(socket, this.server(name)));
    this.running.set(server, name);
    server.once("close", () => this.running.delete(server));
  }

  certificates(): readonly ListenerCertificate[] {
    this.parsed ??= listenerCertificates(this.contexts.servers);
    return this.parsed;
  }

  check(overrides: ReadonlyMap<string, string>): string | null {
    const next = this.validate(this.read(overrides), true);
    return typeof next === "string" ? next : null;
  }

  /** Returns the paths of the node's key and trust stores. */
  locations(): string[] {
    const properties = new Map([...(this.config?.properties ?? []), ...this.overrides]);
    return [...properties].flatMap(([name, path]) => (/ssl\.(key|trust)store\.location$/.test(name) ? path : []));
  }

  /**
   * Reads the files of the current stores again. If they have a new authority, the listeners between
   * nodes take only one step towards them, and `isComplete` is false.
   */
  reload(): TlsReplacement & { readonly isComplete: boolean } {
    const wanted = this.read(this.overrides);
    const next = typeof wanted === "string" ? wanted : stepTowards(this.contexts, wanted);
    const result = this.use(this.validate(next, true));
    if (typeof wanted === "string" || result.reason !== null) return { ...result, isComplete: false };
    if ([...wanted.servers].some(([name, { cert }]) => cert !== this.server(name).cert))
      this.unusedReason = "the other nodes first get time to trust its authority";
    return { ...result, isComplete: isDeepStrictEqual(next, wanted) };
  }

  replace(overrides: ReadonlyMap<string, string>): TlsReplacement {
    // After a restart, the stores may have been through several changes, each checked in its time.
    const result = this.use(this.validate(this.read(overrides), false));
    if (result.reason === null) this.overrides = overrides;
    return result;
  }

  /** Returns new contexts with the dynamic configs in `overrides` applied, or why they cannot be built. */
  private read(overrides: ReadonlyMap<string, string>): Contexts | string {
    const { config } = this;
    return config === null ? this.contexts : orReason(() => buildContexts(config, overrides));
  }

  /** Returns `next`, or the reason why it cannot replace the current contexts. */
  private validate(next: Contexts | string, checksTrust: boolean): Contexts | string {
    const { config } = this;
    if (config === null || typeof next === "string") return next;
    return orReason(() => {
      for (const [name, options] of next.servers) {
        requireSameNames(this.server(name), options, new ListenerValues(config, name), name);
        if (checksTrust && next.clients.has(name)) requireMutualTrust(this.server(name), options, name);
      }
      return next;
    });
  }

  private use(next: Contexts | string): TlsReplacement {
    this.unusedReason = typeof next === "string" ? next : null;
    if (typeof next === "string") return { reason: next, listeners: [] };
    const { servers } = this.contexts;
    const listeners = [...next.servers.keys()].filter(
      (name) => !isDeepStrictEqual(next.servers.get(name), servers.get(name)),
    );
    this.contexts = next;
    this.parsed = null;
    for (const [server, name] of this.running) {
      if (!listeners.includes(name)) continue;
      server.setSecureContext(this.server(name));
      allowPartialChains(server, this.server(name));
    }
    return { reason: null, listeners };
  }
}

function orReason(build: () => Contexts): Contexts | string {
  try {
    return build();
  } catch (error) {
    if (error instanceof TlsSettingError) return error.message;
    throw error;
  }
}

/** Listeners that only clients use take no steps, because clients have trust stores of their own. */
function stepTowards(current: Contexts, wanted: Contexts): Contexts {
  const step = <T extends SecureContextOptions>(before: ReadonlyMap<string, T>, after: ReadonlyMap<string, T>) =>
    new Map(
      [...after].map(([name, options]) => [
        name,
        wanted.clients.has(name) ? nextStep(requireOptions(before, name), options) : options,
      ]),
    );
  return { ...wanted, servers: step(current.servers, wanted.servers), clients: step(current.clients, wanted.clients) };
}

function buildContexts(config: NodeConfig, overrides: ReadonlyMap<string, string>): Contexts {
  const properties = new Map(config.properties);
  for (const [name, value] of overrides) if (isListenerTlsStore(name)) properties.set(name, value);
  const names = tlsListenersOf(config);
  const valuesOf = (name: string): ListenerValues => new ListenerValues({ properties }, name);
  const servers = new Map(
    [...new Set([...names.servers, httpTlsListener(config) ?? []].flat())].map((name) => [
      name,
      serverOptions(valuesOf(name), usesSasl(config.protocols.get(name) ?? 0)),
    ]),
  );
  const clients = new Map<string, ConnectionOptions>();
  let probeProblem: string | undefined;
  for (const name of names.clients) {
    try {
      clients.set(name, clientOptions(valuesOf(name)));
    } catch (error) {
      if (config.isBroker || !(error instanceof TlsSettingError)) throw error;
      // Apache Kafka's controllers never connect to brokers, so their configs may name files that only brokers have.
      probeProblem = error.message;
      clients.set(name, { ca: [] });
    }
  }
  return { servers, clients, probeProblem };
}

/** Sets the option that Node's servers do not pass on to their context. */
function allowPartialChains(server: Server, { allowPartialTrustChain }: TlsOptions): void {
  const { _sharedCreds } = server as unknown as { _sharedCreds: { context: { setAllowPartialTrustChain(): void } } };
  if (allowPartialTrustChain === true) _sharedCreds.context.setAllowPartialTrustChain();
}

function requireOptions<T>(contexts: ReadonlyMap<string, T>, name: string): T {
  const found = contexts.get(name);
  if (found === undefined) throw new Error(`there are no TLS settings for ${name}`);
  return found;
}

function serverOptions(values: NamedValues, hasSasl: boolean): TlsOptions {
  const options = secureContextOptions(values);
  if (options.key === undefined) {
    const reason = "a listener with TLS needs it, or ssl.keystore.key and ssl.keystore.certificate.chain";
    throw new TlsSettingError(values.nameOf("ssl.keystore.location"), null, reason);
  }
  const requested = clientAuthOf(values, hasSasl);
  assert(requested !== null, "ssl.client.auth must have been validated");
  if (requested !== "none" && options.ca === undefined) {
    const reason = `${values.nameOf("ssl.client.auth")}=${requested} needs it, to verify the clients' certificates`;
    throw new TlsSettingError(values.nameOf("ssl.truststore.location"), null, reason);
  }
  return {
    ...options,
    // A resumed session lacks the client's authorities, whose name constraints must be checked.
    secureOptions: (options.secureOptions ?? 0) | (requested === "none" ? 0 : constants.SSL_OP_NO_TICKET),
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    requestCert: requested !== "none",
    rejectUnauthorized: requested === "required",
  };
}

function clientOptions(values: NamedValues): ConnectionOptions {
  const verifiesHost = values.text("ssl.endpoint.identification.algorithm") !== "";
  return { ...secureContextOptions(values), ...(verifiesHost ? {} : { checkServerIdentity: () => undefined }) };
}
