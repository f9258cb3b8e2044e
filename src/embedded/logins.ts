import type { ClusterPlan } from "../cluster/plan.ts";
import { CertificateAuthority } from "../cluster/security/certificates.ts";
import { type ClientSettings, type ClusterSecurity, clientSettings } from "../cluster/security/cluster-security.ts";
import { TOKEN_PROBLEMS, type TokenProblem } from "../cluster/security/oauth-clients.ts";
import type { TokenIssuer } from "../cluster/security/token-issuer.ts";
import { HoldfastError } from "./error.ts";
import { requireExactIntegers } from "./json-values.ts";
import { invalidValue, isPlainObject } from "./options.ts";
import { type ExpiredEndpoint, openExpiredEndpoint } from "./started/expired-endpoint.ts";

/**
 * A reason why a client cannot connect:
 *
 * - `wrong-password`: the brokers or, with OAuth, the issuer reject the login
 * - `untrusted-certificate`: the client does not trust the brokers' certificate authority
 * - `expired-certificate`: the address points to a port that presents an expired certificate
 */
export type LoginProblem = "wrong-password" | "untrusted-certificate" | "expired-certificate";

/** Options of `Holdfast.login`. */
export interface LoginOptions {
  /** A username from `secure.users`. Default: "admin", who has all permissions. */
  readonly user?: string;
  /** Problem that makes connections with these settings fail. Default: none. */
  readonly problem?: LoginProblem | TokenProblem;
  /** Lifetime of each token that the client gets, in seconds. Requires OAuth. Default: 3600. */
  readonly lifetimeSeconds?: number;
}

/** Options of `Holdfast.token`. */
export interface TokenOptions {
  /** The token's subject, which need not be in `secure.users`. Default: "admin", who has all permissions. */
  readonly user?: string;
  /** Reason for which the brokers reject the token. Default: none. */
  readonly problem?: TokenProblem;
  /** Default: 3600. */
  readonly lifetimeSeconds?: number;
  /** Claims to add or replace. A claim that is null is left out. */
  readonly claims?: Readonly<Record<string, unknown>>;
}

/** The addresses and settings for one client of a secured cluster. */
export interface Login extends ClientSettings {
  /** Addresses to connect to, separated by commas. */
  readonly bootstrapServers: string;
  /** The same addresses as a list. */
  readonly brokerList: string[];
}

const PROBLEMS: readonly LoginProblem[] = ["wrong-password", "untrusted-certificate", "expired-certificate"];
/** Ten years. */
const MAX_LIFETIME_S = 315_360_000;

/** Creates client settings for a secured cluster, including settings that deliberately fail. */
export class Logins {
  private readonly security: ClusterSecurity;
  private readonly plan: Pick<ClusterPlan, "host" | "issuer">;
  /** The current passwords of the other users, by username. */
  private readonly users: ReadonlyMap<string, string>;
  private readonly brokerList: readonly string[];
  private expired: Promise<ExpiredEndpoint> | null = null;

  constructor(security: ClusterSecurity, plan: ClusterPlan, users: ReadonlyMap<string, string>, brokerList: string[]) {
    this.security = security;
    this.plan = plan;
    this.users = users;
    this.brokerList = brokerList;
  }

  /** Returns new settings. Rejects with a `HoldfastError` if an option is invalid. */
  async create({ user = this.security.username, problem, lifetimeSeconds }: LoginOptions): Promise<Login> {
    const passwords = new Map([[this.security.username, this.security.password], ...this.users]);
    const password = passwords.get(user);
    if (password === undefined) {
      throw invalidValue("`user`", user, `one of ${[...passwords.keys()].join(", ")}`, "INVALID_ARGUMENT");
    }
    const valid = { ...this.security, username: user, password };
    if (isTokenProblem(problem) || lifetimeSeconds !== undefined) {
      const issuer = requireIssuer(
        this.plan.issuer,
        isTokenProblem(problem) ? `The problem "${problem}"` : "`lifetimeSeconds`",
      );
      checkLifetime(lifetimeSeconds);
      // The secret selects the kind of token, so the application needs no other setting than usual.
      valid.password = issuer.addClient({
        user,
        problem: isTokenProblem(problem) ? problem : undefined,
        lifetimeSeconds,
      });
    }
    if (isTokenProblem(problem)) return createLogin(valid, this.brokerList);
    switch (problem) {
      case undefined:
        return createLogin(valid, this.brokerList);
      case "wrong-password":
        return createLogin({ ...valid, password: password === "wrong" ? "incorrect" : "wrong" }, this.brokerList);
      case "untrusted-certificate": {
        const authority = new CertificateAuthority("Another CA").certificate;
        return createLogin({ ...valid, authority, directory: null }, this.brokerList);
      }
      case "expired-certificate": {
        this.expired ??= openExpiredEndpoint(this.plan.host);
        const { address, authority } = await this.expired;
        return createLogin({ ...valid, authority, directory: null }, [address]);
      }
      default: {
        const known = [...PROBLEMS, ...(this.plan.issuer === undefined ? [] : TOKEN_PROBLEMS)];
        throw invalidValue("`problem`", problem, `one of ${known.join(", ")}`, "INVALID_ARGUMENT");
      }
    }
  }

  /** Returns a new token. Rejects with a `HoldfastError` if an option is invalid. */
  async createToken({
    user = this.security.username,
    problem,
    lifetimeSeconds,
    claims,
  }: TokenOptions): Promise<string> {
    const issuer = requireIssuer(this.plan.issuer, "`token()`");
    if (typeof user !== "string" || user === "") throw invalidValue("`user`", user, "a name", "INVALID_ARGUMENT");
    if (problem !== undefined && !isTokenProblem(problem))
      throw invalidValue("`problem`", problem, `one of ${TOKEN_PROBLEMS.join(", ")}`, "INVALID_ARGUMENT");
    checkLifetime(lifetimeSeconds);
    if (claims !== undefined && !isPlainObject(claims))
      throw invalidValue("`claims`", claims, 'an object such as { scope: "orders" }', "INVALID_ARGUMENT");
    requireExactIntegers("claims", claims);
    return issuer.issue({ user, problem, lifetimeSeconds, claims });
  }

  async close(): Promise<void> {
    // If the port could not be opened, `create` has already reported the error.
    await (await this.expired?.catch(() => null))?.close();
  }
}

function createLogin(security: ClusterSecurity, brokerList: readonly string[]): Login {
  return { ...clientSettings(security), bootstrapServers: brokerList.join(","), brokerList: [...brokerList] };
}

/** Returns the issuer. Throws a `HoldfastError` about `subject` if the cluster has none. */
export function requireIssuer(issuer: TokenIssuer | undefined, subject: string): TokenIssuer {
  if (issuer !== undefined) return issuer;
  throw new HoldfastError("UNSUPPORTED", `${subject} requires a token issuer. Pass \`secure: "oauth"\` to \`start\`.`);
}

function isTokenProblem(problem: unknown): problem is TokenProblem {
  return TOKEN_PROBLEMS.some((each) => each === problem);
}

function checkLifetime(seconds: number | undefined): void {
  if (seconds === undefined || (Number.isInteger(seconds) && seconds >= 1 && seconds <= MAX_LIFETIME_S)) return;
  throw invalidValue("`lifetimeSeconds`", seconds, `a whole number from 1 to ${MAX_LIFETIME_S}`, "INVALID_ARGUMENT");
}
