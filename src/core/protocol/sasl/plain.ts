import { readText, textBytes } from "../text.ts";
import { constantTimeEquals } from "./constant-time.ts";
import { type SaslClient, SaslFailure, type SaslServer, type SendToken } from "./exchange.ts";
import type { Login } from "./scram-client.ts";

const EMPTY = new Uint8Array(0);

/**
 * Authenticates a client with a user name and password (RFC 4616). The users are defined in the
 * listener's JAAS config.
 */
export class PlainServer implements SaslServer {
  claimedUser = "";
  user: string | null = null;
  private readonly users: ReadonlyMap<string, string>;

  constructor(users: ReadonlyMap<string, string>) {
    this.users = users;
  }

  evaluate(token: Uint8Array): Uint8Array {
    const parts = splitOnNul(token);
    if (parts.length !== 3) {
      throw new SaslFailure(`Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`);
    }
    const [authorizationId, name, password] = parts;
    const user = readText(name, 0, name.length);
    this.claimedUser = user;
    if (user === "") throw new SaslFailure("Authentication failed: username not specified");
    if (password.length === 0) throw new SaslFailure("Authentication failed: password not specified");
    const expected = this.users.get(user);
    // Compare passwords for unknown users too, so that the response time does not reveal which
    // users exist.
    const isCorrect = constantTimeEquals(password, expected === undefined ? EMPTY : textBytes(expected));
    if (!isCorrect || expected === undefined)
      throw new SaslFailure("Authentication failed: Invalid username or password");
    if (authorizationId.length > 0 && readText(authorizationId, 0, authorizationId.length) !== user) {
      throw new SaslFailure(
        "Authentication failed: Client requested an authorization id that is different from username",
      );
    }
    this.user = user;
    return EMPTY;
  }
}

/** Authenticates this node to another node with a user name and password. */
export class PlainClient implements SaslClient {
  private readonly login: Login;

  constructor(login: Login) {
    this.login = login;
  }

  start(send: SendToken): void {
    send(textBytes(`\0${this.login.username}\0${this.login.password}`));
  }

  evaluate(_token: Uint8Array, send: SendToken): void {
    send(null);
  }
}

function splitOnNul(token: Uint8Array): Uint8Array[] {
  const parts: Uint8Array[] = [];
  let from = 0;
  for (let at = 0; at <= token.length; at++) {
    if (at < token.length && token[at] !== 0) continue;
    parts.push(token.subarray(from, at));
    from = at + 1;
  }
  return parts;
}
