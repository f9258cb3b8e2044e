import { CertificateAuthority } from "../cluster/security/certificates.js";
import { type ClientSettings, type ClusterSecurity, clientSettings } from "../cluster/security/cluster-security.js";
import { type ExpiredEndpoint, openExpiredEndpoint } from "./expired-endpoint.js";
import { invalidValue } from "./options.js";

/**
 * A reason why a client cannot connect:
 *
 * - `wrong-password`: the brokers reject the login
 * - `untrusted-certificate`: the client does not trust the brokers' certificate authority
 * - `expired-certificate`: the address points to a port that presents an expired certificate
 */
export type LoginProblem = "wrong-password" | "untrusted-certificate" | "expired-certificate";

/** Options of `Holdfast.login`. */
export interface LoginOptions {
  /** A username from `secure.users`. Default: "admin", who has all permissions. */
  readonly user?: string;
  /** Problem that makes connections with these settings fail. Default: none. */
  readonly problem?: LoginProblem;
}

/** The addresses and settings for one client of a secured cluster. */
export interface Login extends ClientSettings {
  /** Addresses to connect to, separated by commas. */
  readonly bootstrapServers: string;
  /** The same addresses as a list. */
  readonly brokerList: string[];
}

const PROBLEMS: readonly LoginProblem[] = ["wrong-password", "untrusted-certificate", "expired-certificate"];

/** Creates client settings for a secured cluster, including settings that deliberately fail. */
export class Logins {
  private readonly security: ClusterSecurity;
  private readonly passwords: ReadonlyMap<string, string>;
  private readonly host: string;
  private readonly brokerList: readonly string[];
  private expired: Promise<ExpiredEndpoint> | null = null;

  constructor(
    security: ClusterSecurity,
    users: ReadonlyMap<string, string>,
    host: string,
    brokerList: readonly string[],
  ) {
    this.security = security;
    this.passwords = new Map([[security.username, security.password], ...users]);
    this.host = host;
    this.brokerList = brokerList;
  }

  /** Returns new settings. Rejects with a `HoldfastError` if an option is invalid. */
  async create({ user = this.security.username, problem }: LoginOptions): Promise<Login> {
    const password = this.passwords.get(user);
    if (password === undefined) {
      throw invalidValue("`user`", user, `one of ${[...this.passwords.keys()].join(", ")}`, "INVALID_ARGUMENT");
    }
    const valid = { ...this.security, username: user, password };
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
        this.expired ??= openExpiredEndpoint(this.host);
        const { address, authority } = await this.expired;
        return createLogin({ ...valid, authority, directory: null }, [address]);
      }
      default:
        throw invalidValue("`problem`", problem, `one of ${PROBLEMS.join(", ")}`, "INVALID_ARGUMENT");
    }
  }

  async close(): Promise<void> {
    // If the port could not be opened, `create` has already reported the error.
    await (await this.expired?.catch(() => null))?.close();
  }
}

function createLogin(security: ClusterSecurity, brokerList: readonly string[]): Login {
  return { ...clientSettings(security), bootstrapServers: brokerList.join(","), brokerList: [...brokerList] };
}
