import type { Ports } from "../../../ports/index.ts";
import type { SaslClient, SaslServer } from "../../../protocol/sasl/exchange.ts";
import type { FindCredential, FindDecoy, TokenLogins } from "../../../protocol/sasl/scram-server.ts";
import type { NamedValues } from "../../listener-values.ts";
import type { SettingProblem } from "../../problems.ts";
import type { JaasModule } from "../jaas.ts";

/** A SASL mechanism: the configs that it needs, and how its exchanges are created from them. */
export interface SaslMechanism {
  readonly name: string;
  readonly module: JaasModule;
  /** Where a server keeps its users' passwords; null if the mechanism has no passwords. */
  readonly passwordStore: "jaas" | "metadata" | null;
  /** JAAS options that a client must set. The first one names the client in errors, so it must not be secret. */
  readonly loginOptions: readonly string[];
  /** Returns the error in the configs of a listener that enables the mechanism, or null if there is none. */
  checkListener?(
    properties: ReadonlyMap<string, string>,
    listener: string,
    settings: SaslSettings,
  ): SettingProblem | null;
  /** Returns the error in a client's settings that `loginOptions` do not cover, or null if there is none. */
  checkLogin?(settings: SaslSettings): SettingProblem | null;
  /** Returns a function that starts the server side of an exchange. Called once per listener. */
  serverFactory(settings: SaslSettings, host: SaslHost): () => SaslServer;
  /** Returns a function that starts the client side of an exchange. Called once for all of a client's connections. */
  clientFactory(settings: SaslSettings, ports: LoginPorts): () => SaslClient;
}

/** A mechanism as configured for a listener or a client. */
export interface SaslSettings {
  readonly mechanism: SaslMechanism;
  /** Options in the JAAS line; empty if there is no line. */
  readonly options: ReadonlyMap<string, string>;
  readonly values: NamedValues;
  /** Value of `sasl.oauthbearer.header.urlencode`, which only clients have. */
  readonly encodesHeader?: boolean;
}

export type LoginPorts = Pick<Ports, "clock" | "secrets" | "random" | "oauth">;

/** The parts of a node that the server side of a mechanism may use. */
export interface SaslHost {
  readonly ports: Ports;
  readonly findCredential: FindCredential;
  readonly findDecoy: FindDecoy;
  /** The delegation tokens; null if they are disabled. */
  readonly tokens: TokenLogins | null;
  /** Returns the secret from which the salts of delegation tokens are derived. */
  saltKey(): Uint8Array;
}
