import { parseBootstrapServers } from "../../../admin/client/addresses.ts";
import { type Address, BrokerLink } from "../../../admin/client/broker-link.ts";
import type { ClientRuntime, PersonalLogin } from "../../../admin/client/client-runtime.ts";
import { Failure, NoResponseFailure } from "../../../runtime/failure.ts";
import type { Target } from "../target.ts";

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
export async function rejectionOf(target: Target, runtime: ClientRuntime): Promise<string | null> {
  // An isolated broker still accepts a deleted user, so the console's own client chooses the broker if it can.
  const chosen = await target
    .ask(async (admin) => (await admin.any()).address)
    .catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      return null;
    });
  const all = [...parseBootstrapServers(target.bootstrapServers), ...target.knownBrokers.values()];
  const distinct = [...new Map(all.map((each) => [`${each.host} ${each.port}`, each])).values()];
  for (const addresses of chosen === null ? [distinct] : [[chosen], distinct]) {
    const outcomes = await Promise.all(addresses.map((address) => tryLogin(address, runtime)));
    const rejection = outcomes.find((each) => typeof each === "string");
    if (rejection !== undefined) return rejection;
    if (outcomes.includes(true)) return null;
  }
  throw new NoResponseFailure("No broker is responding, so the login cannot be checked.", "Try again later.");
}

/** Returns true if the broker accepts the login, its reason if it rejects it, and false if it does not respond. */
async function tryLogin(address: Address, runtime: ClientRuntime): Promise<boolean | string> {
  const link = new BrokerLink(address, LOGIN_TIMEOUT_MS, "holdfast-console", runtime);
  try {
    (await link.opened).close();
    return true;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return link.endCode === "EACCES" && error.message;
  }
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
