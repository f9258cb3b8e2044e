import { Failure } from "../../../admin/failure.js";
import type { ConfigProblem, Connector, ConnectorDetail, ConnectorPlugin } from "../../shapes.js";
import { CURL_PASSWORD_LOGIN, serviceAddress } from "../service-address.js";
import { HIDDEN, hideEmbeddedSecrets, shownConfigValue } from "./secrets.js";

/** Timeout of a request, in ms. It is long because a worker may have to wait for its cluster. */
const REQUEST_TIMEOUT_MS = 10_000;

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
  readonly error_count: number;
  readonly configs: readonly { readonly value: { readonly name: string; readonly errors: readonly string[] } }[];
}

/** A client for the Kafka Connect REST API. */
export class ConnectClient {
  /** Address of Kafka Connect, without credentials. */
  readonly shownUrl: string;
  /** Options that curl needs to log in, with placeholders for the credentials. */
  readonly curlLogin: readonly string[];
  private readonly headers: Readonly<Record<string, string>>;

  /** Creates a client for `url`, which may include a user name and password. */
  constructor(url: URL) {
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
    const [status, config] = await Promise.all([
      this.request<ConnectorStatus>(`${path}/status`),
      this.request<Record<string, string | null>>(`${path}/config`),
    ]);
    const masked = Object.entries(config).map(([key, value]) => [
      key,
      value === null ? "" : shownConfigValue(key, value),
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
    if (problems.length === 0) await this.request("/connectors", "POST", { name, config });
    return problems;
  }

  /**
   * Changes a connector's configs; a null value removes a config. If the result is invalid, changes
   * nothing and returns the worker's errors for each config.
   */
  async configure(name: string, changes: Readonly<Record<string, string | null>>): Promise<ConfigProblem[]> {
    const path = `${connectorPath(name)}/config`;
    const config: Record<string, string> = { ...(await this.request<Config>(path)) };
    for (const [key, value] of Object.entries(changes)) {
      if (value === null) delete config[key];
      else if (!String(value).includes(HIDDEN)) config[key] = value;
      // If the page sends back the masked value unchanged, the stored secret is kept.
      else if (value !== shownConfigValue(key, config[key] ?? ""))
        return [{ name: key, message: `To change this value, replace ${HIDDEN} with the secret.` }];
    }
    const problems = await this.validate(config);
    if (problems.length === 0) await this.request(path, "PUT", config);
    return problems;
  }

  async act(name: string, action: "pause" | "resume" | "stop" | "restart"): Promise<void> {
    const path = connectorPath(name);
    // Restart the tasks too, because failed tasks would stay failed otherwise.
    if (action === "restart") await this.request(`${path}/restart?includeTasks=true&onlyFailed=false`, "POST");
    else await this.request(`${path}/${action}`, "PUT");
  }

  async restartTask(name: string, task: number): Promise<void> {
    await this.request(`${connectorPath(name)}/tasks/${task}/restart`, "POST");
  }

  async delete(name: string): Promise<void> {
    await this.request(connectorPath(name), "DELETE");
  }

  private async validate(config: Config): Promise<ConfigProblem[]> {
    const plugin = config["connector.class"];
    if (plugin === undefined || plugin === "") return [{ name: "connector.class", message: "It is required." }];
    const path = `/connector-plugins/${encodeURIComponent(plugin)}/config/validate`;
    const { configs } = await this.request<Validation>(path, "PUT", config);
    return configs.flatMap(({ value }) =>
      value.errors.map((message) => ({ name: value.name, message: hideEmbeddedSecrets(message) })),
    );
  }

  private async request<T>(path: string, method = "GET", body?: object): Promise<T> {
    const where = `Kafka Connect at ${this.shownUrl}`;
    let response: Response;
    let text: string;
    try {
      response = await fetch(`${this.shownUrl}${path}`, {
        method,
        headers: { ...this.headers, ...(body === undefined ? {} : { "Content-Type": "application/json" }) },
        body: body === undefined ? null : JSON.stringify(body),
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      });
      text = await response.text();
    } catch (error) {
      const { cause, message } = error as { cause?: { code?: string }; message: string };
      throw new Failure(`${where} is not responding: ${cause?.code ?? message}.`);
    }
    const parsed = parseJson(text);
    if (response.ok && (parsed !== undefined || text === "")) return parsed as T;
    if (parsed === undefined)
      throw new Failure(`${where} returned HTTP ${response.status} without JSON.`, "Check the address.");
    const { message } = parsed as { message?: string };
    const advice = response.status === 409 ? "If the workers are rebalancing, try again in a moment." : "";
    throw new Failure(`${where}: ${hideEmbeddedSecrets(message ?? `HTTP ${response.status}`)}`, advice);
  }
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

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
