import { type ClientRequest, request } from "node:http";
import { freePorts } from "../../cluster/port-blocks.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { listeningHost, reservePort } from "../local-sockets.ts";
import type { Endpoint, LocalAddress } from "../plan/addresses.ts";
import { type Feed, NO_POSITION, type Position } from "./feed.ts";
import type { NewInput } from "./record-maker.ts";
import { render } from "./templates.ts";

const MAX_QUOTED_LENGTH = 200;

/** Sends each record in a request of its own. The program declares it handled by responding with 2xx. */
export class HttpFeed implements Feed {
  readonly variables: Readonly<Record<string, string>>;
  readonly port: number;
  /** Description of the latest response other than 2xx, such as "status 400"; "" if there was none. */
  lastRejection = "";
  private readonly endpoint: Endpoint;
  private readonly address: LocalAddress;
  private readonly headers: readonly string[];
  private readonly accepted = new Set<number>();
  private readonly pending = new Set<ClientRequest>();
  /** The address on which the current instance listens; null until it does. */
  private host: string | null = null;

  private constructor(endpoint: Endpoint, address: LocalAddress, headers: readonly string[]) {
    this.endpoint = endpoint;
    this.address = address;
    this.headers = headers;
    this.port = address.port;
    this.variables = endpoint.address === null ? { PORT: String(this.port), SERVER_PORT: String(this.port) } : {};
  }

  /** Throws a `Failure` if another process has the endpoint's port, because that process would get the requests. */
  static async open(endpoint: Endpoint, headers: readonly string[]): Promise<HttpFeed> {
    const { address } = endpoint;
    if (address !== null && (await listeningHost(address)) !== null) {
      const advice = "Stop the process that listens there. The program is started for you.";
      throw new Failure(`Port ${address.port} is taken.`, advice, ExitCode.portTaken);
    }
    return new HttpFeed(endpoint, address ?? { hosts: ["127.0.0.1", "::1"], port: await reservePort() }, headers);
  }

  get isReady(): boolean {
    return this.host !== null;
  }

  get isAwaitingResponse(): boolean {
    return this.pending.size > 0;
  }

  /** Does not wait for the responses, because a scenario may hold the writes on which they depend. */
  async send(records: readonly NewInput[]): Promise<Position[]> {
    for (const record of records) this.sendOne(record);
    return records.map(() => NO_POSITION);
  }

  isPromised({ id }: { readonly id: number }): boolean {
    return this.accepted.has(id);
  }

  onStarted(): void {
    this.host = null;
  }

  async poll(): Promise<void> {
    this.host ??= await listeningHost(this.address);
  }

  close(): void {
    for (const each of this.pending) each.destroy();
    if (this.endpoint.address === null) freePorts([this.port]);
  }

  private sendOne({ id, keyNumber, value }: NewInput): void {
    const { method, path } = this.endpoint;
    const host = this.host ?? this.address.hosts[0];
    const sent = request({ host, port: this.port, method, path: render(path, id, keyNumber), agent: false });
    sent.setHeader("Content-Type", "application/json");
    for (const header of this.headers) {
      const colon = header.indexOf(":");
      sent.setHeader(header.slice(0, colon), render(header.slice(colon + 1).trim(), id, keyNumber));
    }
    this.pending.add(sent);
    const onError = ({ message }: Error): void => {
      this.lastRejection = `no response (${message})`;
    };
    sent.on("error", onError).once("close", () => this.pending.delete(sent));
    sent.once("response", (response) => {
      const { statusCode = 0 } = response;
      const isAccepted = statusCode >= 200 && statusCode < 300;
      if (isAccepted) this.accepted.add(id);
      let body = "";
      response.setEncoding("utf8").on("error", onError);
      response.on("data", (text: string) => {
        body = (body + text).replace(/\s+/g, " ").slice(0, MAX_QUOTED_LENGTH);
      });
      response.once("end", () => {
        if (!isAccepted) this.lastRejection = `status ${statusCode}${body.trim() === "" ? "" : ` (${body.trim()})`}`;
      });
    });
    sent.end(value);
  }
}
