import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  randomUUID,
} from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { unescape as decodePercent } from "node:querystring";
import { CompactSign } from "jose";
import { toExactJson } from "../../core/base/exact-json.ts";
import { constantTimeEquals } from "../../core/protocol/sasl/constant-time.ts";
import { clearTimeout, setTimeout, wallMs } from "../../runtime/time/real-time.ts";
import { AUDIENCE, issuerUrls, type TokenProblem } from "./oauth-clients.ts";

const HOST = "127.0.0.1";
const ALGORITHM = "ES256";
const DEFAULT_LIFETIME_S = 3600;
const MAX_BODY_LENGTH = 16_384;
const SECRET_BYTES = 18;

/** The contents of a token. */
export interface TokenSpec {
  readonly user: string;
  readonly problem?: TokenProblem | undefined;
  readonly lifetimeSeconds?: number | undefined;
  /** Further claims, which take precedence. A claim that is null is left out. */
  readonly claims?: Readonly<Record<string, unknown>> | undefined;
}

/** An issuer that closes all connections, or that delays its responses by `ms`. */
export type IssuerFault = { readonly type: "issuer-down" } | { readonly type: "slow-issuer"; readonly ms: number };

interface SigningKey {
  readonly id: string;
  readonly key: KeyObject;
}

interface Client {
  /** The user's password; null if the client has only generated secrets. */
  password: string | null;
  /** Whether the brokers accepted the password when they last responded. */
  isValid: boolean;
  /** Generated secrets, with the tokens that they get. They work as long as the password does. */
  readonly secrets: { readonly secret: string; readonly spec: TokenSpec }[];
}

/** An OAuth server for local clusters, on the loopback address. It knows only the grant `client_credentials`. */
export class TokenIssuer {
  /** Returns whether the cluster has a user with this password; null if that is unknown. */
  checkPassword: (user: string, password: string, wasValid: boolean) => Promise<boolean | null> = async () => null;
  private readonly server: Server;
  private address = "";
  /** The published keys. The last one signs. */
  private keys: SigningKey[];
  /** A key that is never published. */
  private readonly foreignKey = signingKey(newPrivateKey());
  private readonly clients = new Map<string, Client>();
  private readonly faults = new Set<IssuerFault>();
  /** Functions that end the delays of slow responses. */
  private readonly delays = new Set<() => void>();
  private isSuspended = false;

  private constructor(privateKey: string) {
    this.keys = [signingKey(privateKey)];
    this.server = createServer((request, response) => {
      // The request fails only if its connection has broken.
      this.serve(request, response).catch(() => response.destroy());
    });
  }

  /** Starts an issuer on `port` or, if that port is 0 or taken, on any free port. `privateKey` is in PEM format. */
  static async start(privateKey: string = newPrivateKey(), port = 0): Promise<TokenIssuer> {
    const issuer = new TokenIssuer(privateKey);
    const listen = (at: number) => once(issuer.server.listen({ host: HOST, port: at, exclusive: true }), "listening");
    await (port === 0 ? listen(0) : listen(port).catch(() => listen(0)));
    issuer.address = `http://${HOST}:${(issuer.server.address() as AddressInfo).port}`;
    return issuer;
  }

  /** The issuer's address, which is also the tokens' claim `iss`. */
  get url(): string {
    return this.address;
  }

  /** Notes a user's password, so that the user gets tokens even while no broker responds. */
  addUser(user: string, password: string): void {
    Object.assign(this.clientOf(user), { password, isValid: true });
  }

  /** Lets a client get tokens as described by `spec`, with `spec.user` as its id. Returns its secret. */
  addClient(spec: TokenSpec): string {
    const { secrets } = this.clientOf(spec.user);
    const same = secrets.find((each) => JSON.stringify(each.spec) === JSON.stringify(spec));
    if (same !== undefined) return same.secret;
    const secret = randomBytes(SECRET_BYTES).toString("base64url");
    secrets.push({ spec, secret });
    return secret;
  }

  private clientOf(user: string): Client {
    const client = this.clients.get(user) ?? { password: null, isValid: true, secrets: [] };
    this.clients.set(user, client);
    return client;
  }

  async issue({ user, problem, lifetimeSeconds = DEFAULT_LIFETIME_S, claims }: TokenSpec): Promise<string> {
    const now = wallMs() / 1000;
    // Both shifts are far beyond any tolerance for clock skew.
    const start = problem === "expired-token" ? now - lifetimeSeconds - DEFAULT_LIFETIME_S : now;
    const all = {
      iss: problem === "wrong-issuer" ? `${this.url}/another` : this.url,
      sub: user,
      aud: problem === "wrong-audience" ? "another-service" : AUDIENCE,
      iat: Math.floor(start),
      exp: Math.ceil(start + lifetimeSeconds),
      ...(problem === "future-token" ? { nbf: Math.floor(now + DEFAULT_LIFETIME_S) } : {}),
      jti: randomUUID(),
      ...claims,
    };
    // The JWT classes of jose cannot write a bigint.
    const payload = Buffer.from(
      toExactJson(Object.fromEntries(Object.entries(all).filter(([, each]) => each !== null))),
    );
    if (problem === "unsigned-token")
      return `${Buffer.from('{"alg":"none"}').toString("base64url")}.${payload.toString("base64url")}.`;
    const current = this.keys[this.keys.length - 1];
    const { id } = problem === "unknown-key" ? this.foreignKey : current;
    const { key } = problem === "unknown-key" || problem === "wrong-signature" ? this.foreignKey : current;
    return new CompactSign(payload).setProtectedHeader({ alg: ALGORITHM, kid: id, typ: "JWT" }).sign(key);
  }

  /** Signs all later tokens with a new key. The previous keys stay published, unless `retires` is true. */
  rotateKey(retires: boolean): void {
    this.keys = [...(retires ? [] : this.keys), signingKey(newPrivateKey())];
  }

  /** Injects a fault, and returns a function that heals it. */
  addFault(spec: IssuerFault): () => void {
    const fault = { ...spec };
    this.faults.add(fault);
    return () => {
      this.faults.delete(fault);
      if (this.delayMs === 0) this.endDelays();
    };
  }

  heal(): void {
    this.faults.clear();
    this.endDelays();
  }

  /** Runs `work` without the faults. */
  async suspendDuring(work: () => Promise<void>): Promise<void> {
    this.isSuspended = true;
    try {
      await work();
    } finally {
      this.isSuspended = false;
    }
  }

  async close(): Promise<void> {
    if (!this.server.listening) return;
    this.heal();
    const closed = once(this.server.close(), "close");
    this.server.closeAllConnections();
    await closed;
  }

  private get activeFaults(): IssuerFault[] {
    return this.isSuspended ? [] : [...this.faults];
  }

  private get delayMs(): number {
    return Math.max(0, ...this.activeFaults.map((fault) => ("ms" in fault ? fault.ms : 0)));
  }

  private endDelays(): void {
    for (const end of [...this.delays]) end();
  }

  private delay(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.delays.delete(end);
        resolve();
      };
      const timer = setTimeout(end, ms);
      this.delays.add(end);
    });
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.delayMs > 0) await this.delay(this.delayMs);
    if (this.activeFaults.some(({ type }) => type === "issuer-down")) return void response.destroy();
    const [status, body] = await this.respond(request);
    const challenge = status === 401 ? { "WWW-Authenticate": 'Basic realm="Holdfast"' } : {};
    response.writeHead(status, { "Content-Type": "application/json", "Cache-Control": "no-store", ...challenge });
    response.end(JSON.stringify(body));
  }

  private async respond(request: IncomingMessage): Promise<[status: number, body: object]> {
    const { tokenUrl, jwksUrl } = issuerUrls(this.url);
    switch (`${request.method} ${request.url?.split("?")[0]}`) {
      case "POST /token":
        return this.grant(request);
      case "GET /keys":
        return [200, { keys: this.keys.map(publicJwk) }];
      case "GET /.well-known/openid-configuration":
      case "GET /.well-known/oauth-authorization-server": {
        const grants = { grant_types_supported: ["client_credentials"], response_types_supported: [] };
        const methods = { token_endpoint_auth_methods_supported: ["client_secret_basic", "client_secret_post"] };
        return [200, { issuer: this.url, token_endpoint: tokenUrl, jwks_uri: jwksUrl, ...grants, ...methods }];
      }
      default:
        return [404, oauthError("not_found", "Use POST /token, GET /keys or GET /.well-known/openid-configuration.")];
    }
  }

  private async grant(request: IncomingMessage): Promise<[status: number, body: object]> {
    let text = "";
    for await (const chunk of request.setEncoding("utf8").iterator({ destroyOnReturn: false })) {
      text += chunk;
      if (text.length > MAX_BODY_LENGTH)
        return [413, oauthError("invalid_request", `The body may have at most ${MAX_BODY_LENGTH} characters.`)];
    }
    const form = new URLSearchParams(text);
    if (form.get("grant_type") !== "client_credentials")
      return [400, oauthError("unsupported_grant_type", "Send a form with grant_type=client_credentials.")];
    const spec = await this.identify(request.headers.authorization ?? "", form);
    if (spec === null)
      return [401, oauthError("invalid_client", "The client id and secret must be a user's name and password.")];
    const scope = form.get("scope") ? { scope: form.get("scope") } : {};
    const token = await this.issue({ ...spec, claims: { ...scope, ...spec.claims } });
    const lifetime = { expires_in: spec.lifetimeSeconds ?? DEFAULT_LIFETIME_S };
    return [200, { access_token: token, token_type: "Bearer", ...lifetime, ...scope }];
  }

  /** Returns the tokens that a client gets, or null if its credentials are wrong. */
  private async identify(authorization: string, form: URLSearchParams): Promise<TokenSpec | null> {
    const basic = Buffer.from(/^Basic +(.+)/i.exec(authorization)?.[1] ?? "", "base64").toString();
    const [, id = form.get("client_id"), secret = form.get("client_secret")] = /^([^:]+):(.+)$/s.exec(basic) ?? [];
    if (!id || !secret) return null;
    // RFC 6749 requires URL-encoding in the header, but Kafka's clients omit it by default.
    const decode = (part: string): string => decodePercent(part.replaceAll("+", " "));
    const isPlain = decode(id) === id && decode(secret) === secret;
    const readings = [[id, secret], ...(isPlain ? [] : [[decode(id), decode(secret)]])];
    for (const [user, given] of readings) {
      const client = this.clients.get(user);
      if (client === undefined) continue;
      const matches = (known: string | null) => known !== null && constantTimeEquals(digest(known), digest(given));
      const spec = matches(client.password) ? { user } : client.secrets.find((each) => matches(each.secret))?.spec;
      if (spec === undefined) continue;
      if (client.password !== null)
        client.isValid = (await this.checkPassword(user, client.password, client.isValid)) ?? client.isValid;
      return client.isValid ? spec : null;
    }
    for (const [user, password] of readings) {
      if (!(await this.checkPassword(user, password, false))) continue;
      this.addUser(user, password);
      return { user };
    }
    return null;
  }
}

/** Returns a new key for `TokenIssuer.start`. */
export function newPrivateKey(): string {
  return generateKeyPairSync("ec", {
    namedCurve: "P-256",
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  }).privateKey;
}

function signingKey(pem: string): SigningKey {
  const key = createPrivateKey(pem);
  const id = digest(createPublicKey(key).export({ type: "spki", format: "der" }));
  return { id: id.subarray(0, 12).toString("base64url"), key };
}

function publicJwk({ id, key }: SigningKey): object {
  return { ...createPublicKey(key).export({ format: "jwk" }), kid: id, alg: ALGORITHM, use: "sig" };
}

function digest(data: string | Buffer): Buffer {
  return createHash("sha256").update(data).digest();
}

function oauthError(error: string, description: string): object {
  return { error, error_description: description };
}
