import { parseBootstrapServers } from "../../../admin/client/addresses.js";
import { BrokerLink } from "../../../admin/client/broker-link.js";
import type { ClientRuntime, PersonalLogin } from "../../../admin/client/client-runtime.js";
import { Failure, NoResponseFailure } from "../../../runtime/failure.js";
import type { Target } from "../target.js";

const LOGIN_TIMEOUT_MS = 5_000;
const SCRAM = ["SCRAM-SHA-512", "SCRAM-SHA-256"];

/** A person's proven identity, with the means to connect as that person. */
export interface Login {
  readonly name: string;
  /** Unlike the name, this differs between any two people. */
  readonly id: string;
  /** The name in ACLs; absent if the brokers derive it from a token. */
  readonly principal?: string;
  readonly runtime: ClientRuntime;
  /** Throws a `Failure`, with the code SIGNED_OUT if the login is no longer valid. */
  verify(): Promise<unknown>;
  /** Ends the login at its issuer, and returns the address to which the browser must go, if any. */
  signOut?(returnUrl: string): Promise<string | null>;
}

/** Returns a runtime that reaches the brokers as the console does, but logs in as a person. */
export function runtimeOf({ runtime }: Target, login: PersonalLogin): ClientRuntime {
  return (runtime.sasl as NonNullable<ClientRuntime["sasl"]>).withLogin(login);
}

/** Returns why the brokers reject a login, or null if they accept it. Throws a `NoResponseFailure` if none responds. */
export async function rejectionOf({ bootstrapServers }: Target, runtime: ClientRuntime): Promise<string | null> {
  for (const address of parseBootstrapServers(bootstrapServers)) {
    const link = new BrokerLink(address, LOGIN_TIMEOUT_MS, "holdfast-console", runtime);
    try {
      (await link.opened).close();
      return null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (link.endCode === "EACCES") return error.message;
    }
  }
  throw new NoResponseFailure("No broker is responding, so the login cannot be checked.", "Try again later.");
}

/** Returns the login for a password, or null if the brokers accept it with no mechanism. */
export async function passwordLogin(target: Target, username: string, password: string): Promise<Login | null> {
  const { sasl, httpLogin } = target.runtime;
  // PLAIN reveals the password, so without TLS it is tried only if the operator has chosen it for the console too.
  const usable = httpLogin?.tls !== undefined || sasl?.mechanism === "PLAIN" ? [...SCRAM, "PLAIN"] : SCRAM;
  for (const mechanism of new Set([...usable.filter((each) => each === sasl?.mechanism), ...usable])) {
    const runtime = runtimeOf(target, { mechanism, username, password });
    if ((await rejectionOf(target, runtime)) !== null) continue;
    const verify = async (): Promise<void> => {
      if ((await rejectionOf(target, runtime)) !== null) throw signedOut();
    };
    return { name: username, id: `password:${username}`, principal: `User:${username}`, runtime, verify };
  }
  return null;
}

export function signedOut(): Failure {
  return new Failure("You are not signed in.", "Load the page again to sign in.").withCode("SIGNED_OUT");
}
