import { PropertyValues } from "../../core/config/file-config.ts";
import type { NamedValues } from "../../core/config/listener-values.ts";
import type {
  IssuerEndpoint,
  Logger,
  OAuth,
  RetrievedToken,
  TokenRetriever,
  TokenRules,
  TokenSource,
  TokenValidator,
  TokenVerdict,
} from "../../core/ports/index.ts";
import { TlsSettingError } from "../network/tls-setting-error.ts";
import { secureContextOptions } from "../network/tls-settings.ts";
import type { Endpoint } from "./issuer-requests.ts";

type Tokens = typeof import("./tokens.ts");

export interface NodeOAuthOptions {
  load(): Promise<Tokens>;
  /** Log of the validators; only servers need one. */
  readonly logger?: Logger;
  /** Runs a callback of the core. Default: directly. */
  run?(turn: () => void): void;
}

/** The `ssl.…` options of a JAAS line. */
class JaasTlsValues extends PropertyValues implements NamedValues {
  nameOf(name: string): string {
    return `the JAAS option ${name}`;
  }
}

/** The OAuth port of a real process. It loads its code when it is first used. */
export class NodeOAuth implements OAuth {
  private readonly options: NodeOAuthOptions;
  private readonly validators = new Map<string, TokenValidator>();
  private readonly retrievers = new Map<string, TokenRetriever>();
  /** For each validator, the reason why it has no keys; null once it has them. */
  private readonly problems: Promise<string | null>[] = [];
  private closing: AbortController | null = null;

  constructor(options: NodeOAuthOptions) {
    this.options = options;
  }

  validator(rules: TokenRules): TokenValidator {
    return shared(this.validators, rules, () => {
      const checker = this.prepare<(token: string) => Promise<TokenVerdict> | TokenVerdict>(async (tokens) => {
        if (rules.kind === "unsigned") return (token) => tokens.checkUnsigned(token, rules);
        const logger = (this.options.logger as Logger).child({ component: "oauth" });
        const keys = new tokens.KeySet(this.endpoint(rules.keys), rules, logger);
        return (await keys.ready) ?? ((token) => tokens.checkSigned(token, rules, keys));
      });
      const explain = (reason: string): string =>
        `The keys of sasl.oauthbearer.jwks.endpoint.url are missing: ${reason}.`;
      this.problems.push(checker.then((check) => (typeof check === "string" ? explain(check) : null)));
      const validate = async (token: string): Promise<TokenVerdict> => {
        const check = await checker;
        return typeof check === "string" ? { problem: "the issuer's keys are missing" } : check(token);
      };
      return { validate: (token, done) => this.deliver(validate(token), done) };
    });
  }

  retriever(source: TokenSource): TokenRetriever {
    return shared(this.retrievers, source, () => {
      const cache = this.prepare(async (tokens) =>
        source.kind === "unsigned"
          ? { current: () => ({ token: tokens.createUnsignedToken(source) }), onRejected: () => undefined }
          : new tokens.TokenCache(this.endpoint(source.endpoint), source),
      );
      const retrieve = async (): Promise<RetrievedToken> => {
        const found = await cache;
        return typeof found === "string" ? { problem: found } : found.current();
      };
      return {
        retrieve: (done) => this.deliver(retrieve(), done),
        onRejected: (token) => void cache.then((found) => typeof found === "string" || found.onRejected(token)),
      };
    });
  }

  whenReady(done: (problem: string | null) => void): void {
    if (this.problems.length === 0) done(null);
    else this.deliver(Promise.all(this.problems), (problems) => done(problems.find(Boolean) ?? null));
  }

  /** Ends all requests to issuers, and all refreshes. */
  close(): void {
    this.closing?.abort();
  }

  /** Loads the code and calls `create`. Resolves to the reason if a TLS option is invalid. */
  private async prepare<T>(create: (tokens: Tokens) => Promise<T | string>): Promise<T | string> {
    this.closing ??= new AbortController();
    try {
      return await create(await this.options.load());
    } catch (error) {
      if (error instanceof TlsSettingError) return error.message.replace(/\.$/, "");
      throw error;
    }
  }

  private endpoint({ url, timeoutMs, tls }: IssuerEndpoint): Endpoint {
    const given = new Map(Object.entries(tls));
    const options = given.size === 0 ? undefined : secureContextOptions(new JaasTlsValues(given));
    return { url, timeoutMs, tls: options, cancel: (this.closing as AbortController).signal };
  }

  private deliver<T>(result: Promise<T>, done: (value: T) => void): void {
    const { run = (turn) => turn() } = this.options;
    void result.then((value) => run(() => done(value)));
  }
}

function shared<T>(known: Map<string, T>, settings: object, create: () => T): T {
  const key = JSON.stringify(settings);
  const found = known.get(key) ?? create();
  known.set(key, found);
  return found;
}
