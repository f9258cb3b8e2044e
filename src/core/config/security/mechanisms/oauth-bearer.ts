import type { OAuth, TokenRules, TokenSource } from "../../../ports/index.ts";
import { OAuthBearerClient, OAuthBearerServer } from "../../../protocol/sasl/oauth-bearer.ts";
import type { SaslMechanism } from "./mechanism.ts";
import { extensionsOf, tokenRules, tokenSource } from "./oauth-settings.ts";

export const OAUTHBEARER: SaslMechanism = {
  name: "OAUTHBEARER",
  module: "oauthbearer",
  passwordStore: null,
  loginOptions: [],
  checkListener(_properties, _listener, settings) {
    const rules = tokenRules(settings);
    return "reason" in rules ? rules : null;
  },
  checkLogin(settings) {
    const source = tokenSource(settings);
    return "reason" in source ? source : null;
  },
  serverFactory(settings, { ports }) {
    const validator = (ports.oauth as OAuth).validator(tokenRules(settings) as TokenRules);
    return () => new OAuthBearerServer(validator);
  },
  clientFactory(settings, { oauth }) {
    const retriever = (oauth as OAuth).retriever(tokenSource(settings) as TokenSource);
    const extensions = extensionsOf(settings);
    return () => new OAuthBearerClient(retriever, extensions);
  },
};
