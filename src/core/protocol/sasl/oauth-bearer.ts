// SASL/OAUTHBEARER (RFC 7628).

import type { TokenRetriever, TokenValidator, TokenVerdict } from "../../ports/index.ts";
import { readText, textBytes } from "../text.ts";
import { type SaslClient, SaslFailure, type SaslServer, type SendToken } from "./exchange.ts";
import { unescapeName } from "./scram-server.ts";

const SEPARATOR = "\x01";
const HEADER = /^n,(?:a=([^,]+))?,$/;
const BEARER = /^bearer +([\w.~+/-]+=*)$/i;
const EXTENSION = /^[A-Za-z]+=[ -~\t\r\n]+$/;
const AUTH = "auth=";
const INVALID_TOKEN = '{"status":"invalid_token"}';
const EMPTY = new Uint8Array(0);

/** Returns whether a client may send this extension. */
export function isExtension(name: string, value: string): boolean {
  return /^[A-Za-z]+$/.test(name) && name !== "auth" && EXTENSION.test(`${name}=${value}`);
}

interface InitialResponse {
  readonly token: string;
  /** User for which the client wants to act; "" for the token's owner. */
  readonly authorizationId: string;
}

/** Parses a client's first message. Returns null if it is malformed. Extensions are accepted and ignored. */
function parseInitialResponse(message: string): InitialResponse | null {
  if (!message.endsWith(`${SEPARATOR}${SEPARATOR}`)) return null;
  const [header, ...pairs] = message.slice(0, -2).split(SEPARATOR);
  const named = HEADER.exec(header);
  const authorizationId = named === null ? null : unescapeName(named[1] ?? "");
  const auth = pairs.filter((pair) => pair.startsWith(AUTH));
  const token = auth.length === 1 ? BEARER.exec(auth[0].slice(AUTH.length))?.[1] : undefined;
  if (authorizationId === null || token === undefined || !pairs.every((pair) => EXTENSION.test(pair))) return null;
  return { token, authorizationId };
}

/**
 * Authenticates a client by a bearer token. If the token is rejected, the client first gets an
 * error in JSON, and the exchange fails when the client has acknowledged it.
 */
export class OAuthBearerServer implements SaslServer {
  user: string | null = null;
  claimedUser = "";
  groups: readonly string[] = [];
  expiresInMs = 0;
  rejection: string | null = null;
  private readonly validator: TokenValidator;
  /** Result for the client's first message; null if that message is malformed. */
  private verdict: TokenVerdict | null = null;

  constructor(validator: TokenValidator) {
    this.validator = validator;
  }

  prepare(message: Uint8Array, done: () => void): void {
    const first = this.rejection === null ? parseInitialResponse(readText(message, 0, message.length)) : null;
    if (first === null) {
      done();
      return;
    }
    this.claimedUser = first.authorizationId;
    this.validator.validate(first.token, (verdict) => {
      this.verdict = verdict;
      done();
    });
  }

  evaluate(): Uint8Array {
    const { verdict } = this;
    if (this.rejection !== null) throw new SaslFailure(INVALID_TOKEN);
    if (verdict === null) throw new SaslFailure("Invalid OAUTHBEARER client first message");
    if ("problem" in verdict) {
      this.rejection = `the token is rejected, because ${verdict.problem}`;
      return textBytes(INVALID_TOKEN);
    }
    if (this.claimedUser !== "" && this.claimedUser !== verdict.user) {
      throw new SaslFailure(
        "Authentication failed: Client requested an authorization id that is different from the token's principal name",
      );
    }
    this.user = this.claimedUser = verdict.user;
    this.groups = verdict.groups ?? [];
    this.expiresInMs = verdict.expiresInMs;
    return EMPTY;
  }
}

/** Logs in with a token from `retriever`. */
export class OAuthBearerClient implements SaslClient {
  private readonly retriever: TokenRetriever;
  private readonly extensions: ReadonlyMap<string, string>;
  private token = "";

  constructor(retriever: TokenRetriever, extensions: ReadonlyMap<string, string>) {
    this.retriever = retriever;
    this.extensions = extensions;
  }

  start(send: SendToken, fail?: (reason: string) => void): void {
    this.retriever.retrieve((result) => {
      if ("problem" in result) return fail?.(result.problem);
      this.token = result.token;
      const pairs = [`${AUTH}Bearer ${result.token}`, ...[...this.extensions].map((pair) => pair.join("="))];
      send(textBytes(["n,,", ...pairs, "", ""].join(SEPARATOR)));
    });
  }

  evaluate(response: Uint8Array, send: SendToken): void {
    if (response.length > 0) this.retriever.onRejected(this.token);
    send(response.length === 0 ? null : textBytes(SEPARATOR));
  }
}
