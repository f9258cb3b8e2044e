import { CURL_PASSWORD_LOGIN, serviceAddress } from "../../../admin/client/service-address.ts";
import { Failure } from "../../../runtime/failure.ts";
import { exchange, type HttpResponse, requestsRetry, retryAdvice } from "../../../runtime/http/http-exchange.ts";
import type { ConfigProblem, Connector, ConnectorDetail, ConnectorPlugin } from "../../shapes.ts";
import { HIDDEN, hideEmbeddedSecrets, shownConfigValue } from "./secrets.ts";

/** Time limit for a read, in ms. A worker may have to wait for its cluster. */
const READ_TIMEOUT_MS = 10_000;
/** Time limit for a validation or a change, in ms. The worker itself gives up after 90 s. */
const CHANGE_TIMEOUT_MS = 100_000;

/** Matches the messages of HTTP 409 responses during a rebalance, unlike that of a name conflict. */
const REBALANCING = /rebalance|stale configuration/;

/** Maximum number of parallel requests for the topics of connectors. */
const MAX_PARALLEL_REQUESTS = 8;

type Config = Readonly<Record<string, string>>;

interface ConnectorStatus {
  readonly type?: string;
  readonly connector: { readonly state: string; readonly worker_id: string; readonly trace?: string };
  readonly tasks: readonly {
    readonly id: number;
    readonly state: string;
    readonly worker_id: string;
    readonly trace?: string;
  }[];
}

interface Validation {
  /** `value` is null for a config that the connector defines but does not validate. */
  readonly configs: readonly { readonly value: { readonly name: string; readonly errors: readonly string[] } | null }[];
}

interface RequestOptions {
  readonly method?: string;
  readonly body?: object;
  /** Whether a 404 response is transient. */
  readonly mustExist?: boolean;
}

/** A client for the Kafka Connect REST API. */
export class ConnectClient {
  /** Address of Kafka Connect, without credentials. */
  readonly shownUrl: string;
  /** Options that curl needs to log in, with placeholders for the credentials. */
  readonly curlLogin: readonly string[];
  private readonly headers: Readonly<Record<string, string>>;
  private readonly permit: () => Promise<void>;
  private readonly passwordsByPlugin = new Map<string, ReadonlySet<string>>();

  /** Creates a client for `url`, which may include a user name and password. `permit` can refuse each request. */
  constructor(url: URL, permit = async (): Promise<void> => {}) {
    this.permit = permit;
    const { shownUrl, authorization } = serviceAddress(url);
    this.shownUrl = shownUrl;
    this.curlLogin = authorization === null ? [] : CURL_PASSWORD_LOGIN;
    this.headers = { Accept: "application/json", ...(authorization === null ? {} : { Authorization: authorization }) };
  }

  /** Returns all connectors with the states of their tasks, by name. */
  async list(): Promise<Connector[]> {
    const found = await this.request<Record<string, { status: ConnectorStatus }>>("/connectors?expand=status");
    return Object.entries(found)
      .map(([name, { status }]) => toConnector(name, status))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Returns the connectors that have read or written a topic, by name. Kafka Connect tracks this
   * unless `topic.tracking.enable` is false.
   */
  async listForTopic(topic: string): Promise<Connector[]> {
    const all = await this.list();
    const found: Connector[] = [];
    for (let first = 0; first < all.length; first += MAX_PARALLEL_REQUESTS) {
      const some = all.slice(first, first + MAX_PARALLEL_REQUESTS);
      const topics = await Promise.all(some.map(({ name }) => this.activeTopics(name)));
      found.push(...some.filter((_, index) => topics[index].includes(topic)));
    }
    return found;
  }

  private async activeTopics(name: string): Promise<readonly string[]> {
    const found = await this.request<Record<string, { topics: string[] }>>(`${connectorPath(name)}/topics`);
    return found[name].topics;
  }

  /** Returns a connector with its config, in which secrets are hidden. */
  async describe(name: string): Promise<ConnectorDetail> {
    const path = connectorPath(name);
    const config = await this.request<Record<string, string | null>>(`${path}/config`);
    const [status, passwords] = await Promise.all([
      // A new connector has a config before it has a status.
      this.request<ConnectorStatus>(`${path}/status`, { mustExist: true }),
      this.passwordsOf(config["connector.class"]),
    ]);
    const masked = Object.entries(config).map(([key, value]) => [
      key,
      value === null ? "" : shownConfigValue(key, value, passwords),
    ]);
    return { ...toConnector(name, status), config: Object.fromEntries(masked) };
  }

  async plugins(): Promise<ConnectorPlugin[]> {
    const found = await this.request<{ class: string; type: string; version: string }[]>("/connector-plugins");
    return found.map(({ class: name, type, version }) => ({ name, type, version }));
  }

  /**
   * Creates a connector. If its config is invalid, creates nothing and returns the worker's errors
   * for each config.
   */
  async create(name: string, config: Config): Promise<ConfigProblem[]> {
    // Kafka Connect accepts blank names and names with a slash, but no later request could address
    // such a connector.
    if (name.trim() === "" || name.includes("/"))
      throw new Failure(`Invalid connector name: "${name}".`, 'Use a name that is not blank and contains no "/".');
    const problems = await this.validate({ ...config, name });
    if (problems.length === 0) await this.request("/connectors", { method: "POST", body: { name, config } });
    return problems;
  }

  /**
   * Changes a connector's configs; a null value removes a config. If the result is invalid, changes
   * nothing and returns the worker's errors for each config.
   */
  async configure(name: string, changes: Readonly<Record<string, string | null>>): Promise<ConfigProblem[]> {
    const path = `${connectorPath(name)}/config`;
    const config: Record<string, string> = { ...(await this.request<Config>(path)) };
    const passwords = await this.passwordsOf(config["connector.class"]);
    for (const [key, value] of Object.entries(changes)) {
      if (value === null) delete config[key];
      else if (!String(value).includes(HIDDEN)) config[key] = value;
      // If the page sends back the masked value unchanged, the stored secret is kept.
      else if (value !== shownConfigValue(key, config[key] ?? "", passwords))
        return [{ name: key, message: `To change this value, replace ${HIDDEN} with the secret.` }];
    }
    const problems = await this.validate(config);
    if (problems.length === 0) await this.request(path, { method: "PUT", body: config });
    return problems;
  }

  async act(name: string, action: "pause" | "resume" | "stop" | "restart"): Promise<void> {
    const path = connectorPath(name);
    // Restart the tasks too, because failed tasks would stay failed otherwise.
    if (action === "restart")
      await this.request(`${path}/restart?includeTasks=true&onlyFailed=false`, { method: "POST" });
    else await this.request(`${path}/${action}`, { method: "PUT" });
  }

  async restartTask(name: string, task: number): Promise<void> {
    await this.request(`${connectorPath(name)}/tasks/${task}/restart`, { method: "POST" });
  }

  async delete(name: string): Promise<void> {
    await this.request(connectorPath(name), { method: "DELETE" });
  }

  private async validate(config: Config): Promise<ConfigProblem[]> {
    const plugin = config["connector.class"];
    if (plugin === undefined || plugin === "") return [{ name: "connector.class", message: "It is required." }];
    const path = `${pluginPath(plugin)}/config/validate`;
    const { configs } = await this.request<Validation>(path, { method: "PUT", body: config });
    return configs.flatMap(({ value }) =>
      value === null
        ? []
        : value.errors.map((message) => ({ name: value.name, message: hideEmbeddedSecrets(message) })),
    );
  }

  /**
   * Returns the names of the configs that a plugin declares as passwords. Returns none if the worker
   * cannot describe the plugin, because it lacks the plugin or is older than Kafka 3.2.
   */
  private async passwordsOf(plugin: string | null | undefined): Promise<ReadonlySet<string>> {
    if (!plugin) return new Set();
    const known = this.passwordsByPlugin.get(plugin);
    if (known !== undefined) return known;
    const { status, json } = await this.send(`${pluginPath(plugin)}/config`);
    if (status !== 200 || !Array.isArray(json)) return new Set();
    const definitions: readonly { name: string; type: string }[] = json;
    const passwords = new Set(definitions.filter(({ type }) => type === "PASSWORD").map(({ name }) => name));
    this.passwordsByPlugin.set(plugin, passwords);
    return passwords;
  }

  /** Returns the body of a successful response. Throws a `Failure` for any other outcome. */
  private async request<T>(path: string, options?: RequestOptions): Promise<T> {
    const response = await this.send(path, options);
    const { status, text, json } = response;
    if (status < 300 && (json !== undefined || text === "")) return json as T;
    const advice = isRebalancing(response)
      ? "The workers are rebalancing; try again in a moment."
      : retryAdvice(response);
    if (json === undefined)
      throw new Failure(`${this.where} returned HTTP ${status} without JSON.`, advice || "Check the address.");
    throw new Failure(`${this.where}: ${hideEmbeddedSecrets(errorMessage(response) ?? `HTTP ${status}`)}`, advice);
  }

  /** Sends a request, and retries it after transient errors. Throws a `Failure` if there is no response. */
  private async send(
    path: string,
    { method = "GET", body, mustExist = false }: RequestOptions = {},
  ): Promise<HttpResponse> {
    await this.permit();
    const request = {
      method,
      headers: { ...this.headers, ...(body === undefined ? {} : { "Content-Type": "application/json" }) },
      body: body === undefined ? null : JSON.stringify(body),
    };
    const outcome = await exchange(`${this.shownUrl}${path}`, request, {
      timeoutMs: method === "GET" ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS,
      isTransient: (response) =>
        requestsRetry(response) || isRebalancing(response) || (mustExist && response.status === 404),
    });
    if ("reason" in outcome) throw new Failure(`${this.where} is not responding: ${outcome.reason}.`);
    return outcome;
  }

  private get where(): string {
    return `Kafka Connect at ${this.shownUrl}`;
  }
}

function errorMessage({ json }: HttpResponse): string | null {
  return (json as { message?: string | null } | null | undefined)?.message ?? null;
}

function isRebalancing(response: HttpResponse): boolean {
  const message = errorMessage(response) ?? "";
  return response.status === 409 && REBALANCING.test(message) && !message.endsWith("already exists");
}

function pluginPath(plugin: string): string {
  return `/connector-plugins/${encodeURIComponent(plugin)}`;
}

function connectorPath(name: string): string {
  return `/connectors/${encodeURIComponent(name)}`;
}

function toConnector(name: string, { type = "", connector, tasks }: ConnectorStatus): Connector {
  return {
    name,
    type,
    state: connector.state,
    worker: connector.worker_id,
    trace: hideEmbeddedSecrets(connector.trace ?? ""),
    tasks: tasks.map(({ id, state, worker_id: worker, trace = "" }) => ({
      id,
      state,
      worker,
      trace: hideEmbeddedSecrets(trace),
    })),
  };
}
