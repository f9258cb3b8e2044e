import { PlainClient, PlainServer } from "../../../protocol/sasl/plain.ts";
import { type Login, SaltedPasswords, ScramClient } from "../../../protocol/sasl/scram-client.ts";
import type { ScramMechanism } from "../../../protocol/sasl/scram-mechanisms.ts";
import { ScramServer } from "../../../protocol/sasl/scram-server.ts";
import { JAAS_FILE_HINT, jaasPropertyName } from "../jaas.ts";
import type { SaslMechanism, SaslSettings } from "./mechanism.ts";

const USER = "user_";
const LOGIN_OPTIONS = ["username", "password"];

export const PLAIN: SaslMechanism = {
  name: "PLAIN",
  module: "plain",
  passwordStore: "jaas",
  loginOptions: LOGIN_OPTIONS,
  checkListener(properties, listener) {
    const name = jaasPropertyName(listener, "PLAIN");
    const reason = `PLAIN needs it, with the users as ${USER}NAME="PASSWORD"; ${JAAS_FILE_HINT}, or from KAFKA_CLIENT_USERS`;
    return properties.has(name) ? null : { name, reason };
  },
  serverFactory(settings) {
    const users = plainUsers(settings);
    return () => new PlainServer(users);
  },
  clientFactory: (settings) => () => new PlainClient(loginOf(settings)),
};

export function scram(variant: ScramMechanism): SaslMechanism {
  return {
    name: variant.name,
    module: "scram",
    passwordStore: "metadata",
    loginOptions: LOGIN_OPTIONS,
    serverFactory({ values }, host) {
      const acceptsLegacyNonce = values.boolean("holdfast.scram.legacy.nonce.enable");
      return () =>
        new ScramServer(
          variant,
          host.ports,
          host.findCredential,
          host.findDecoy,
          host.saltKey(),
          host.tokens,
          acceptsLegacyNonce,
        );
    },
    clientFactory(settings, ports) {
      const passwords = new SaltedPasswords(ports.secrets);
      return () => new ScramClient(variant, ports, loginOf(settings), passwords);
    },
  };
}

/** Returns the passwords in a listener's JAAS line, by user name. */
export function plainUsers({ options }: SaslSettings): Map<string, string> {
  const users = [...options].filter(([option]) => option.startsWith(USER));
  return new Map(users.map(([option, password]) => [option.slice(USER.length), password]));
}

function loginOf({ options }: SaslSettings): Login {
  const [username, password] = LOGIN_OPTIONS.map((name) => options.get(name) as string);
  return { username, password, isToken: options.get("tokenauth")?.toLowerCase() === "true" };
}
