import { createLocalJWKSet, errors, type JWK, type JWTVerifyGetKey } from "jose";
import type { Logger, SignedTokenRules } from "../../core/ports/index.ts";
import { clearTimeout, performance, setTimeout } from "../time/real-time.ts";
import { type Endpoint, IssuerError, readDocument, shownUrl } from "./issuer-requests.ts";

/** Time for which a key that the issuer did not have causes no further request, in ms. */
const MISSING_KEY_MS = 60_000;
/** Maximum number of such keys. Together with `MIN_GAP_MS`, it limits the requests that strangers can cause. */
const MAX_MISSING_KEYS = 16;
const MAX_KEY_ID_LENGTH = 1000;
/** Minimum time between the starts of two requests, in ms. */
const MIN_GAP_MS = 250;
const MAX_TIMER_MS = 2 ** 31 - 1;
/**
 * The members of a key that are used. Web Crypto rejects a public key with private members or with
 * further operations, and issuers name one `alg` but sign with another. Apache Kafka accepts all that.
 */
const KEY_MEMBERS = ["kty", "kid", "use", "n", "e", "crv", "x", "y"] as const;

/**
 * An issuer's public keys (RFC 7517). They are loaded again periodically, and when a token names an
 * unknown key. If the issuer fails, the known keys stay in use.
 */
export class KeySet {
  /** Resolves to null when the first keys have arrived, or to the reason why they have not in time. */
  readonly ready: Promise<string | null>;
  private readonly endpoint: Endpoint;
  private readonly rules: SignedTokenRules;
  private readonly logger: Logger;
  private keys: JWTVerifyGetKey = createLocalJWKSet({ keys: [] });
  private text: string | null = null;
  /** Time at which each missing key was last looked for, by id. */
  private readonly missing = new Map<string, number>();
  /** The request in progress, or the last one. It resolves to the reason of its failure, or null. */
  private latest: Promise<string | null> = Promise.resolve(null);
  /** The request that has not started yet; null if there is none. */
  private next: Promise<string | null> | null = null;
  private startedMs: number = Number.NEGATIVE_INFINITY;
  private failures = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(endpoint: Endpoint, rules: SignedTokenRules, logger: Logger) {
    this.endpoint = endpoint;
    this.rules = rules;
    this.logger = logger;
    endpoint.cancel?.addEventListener("abort", () => clearTimeout(this.timer));
    this.ready = this.loadFirst();
  }

  /** Returns the key for a token's header. Throws jose's errors. */
  readonly find: JWTVerifyGetKey = async (header, token) => {
    await this.ready;
    try {
      return await this.keys(header, token);
    } catch (error) {
      const id = String(header.kid);
      if (!(error instanceof errors.JWKSNoMatchingKey) || !this.mayLookFor(id)) throw error;
      const problem = await this.reload();
      try {
        return await this.keys(header, token);
      } catch (again) {
        if (problem === null && this.missing.size < MAX_MISSING_KEYS) this.missing.set(id, performance.now());
        throw again;
      }
    }
  };

  private mayLookFor(id: string): boolean {
    for (const [each, atMs] of this.missing) if (performance.now() - atMs > MISSING_KEY_MS) this.missing.delete(each);
    return id.length <= MAX_KEY_ID_LENGTH && !this.missing.has(id) && this.missing.size < MAX_MISSING_KEYS;
  }

  private async loadFirst(): Promise<string | null> {
    const deadline = performance.now() + this.rules.keys.maxBackoffMs;
    for (;;) {
      const problem = await this.reload();
      const leftMs = deadline - performance.now();
      if (problem === null || leftMs <= 0 || this.endpoint.cancel?.aborted) return problem;
      await pause(Math.min(leftMs, this.backoffMs));
    }
  }

  /** Loads the keys with a request that starts after this call. Concurrent calls share it. */
  private reload(): Promise<string | null> {
    this.next ??= this.latest.then(async () => {
      const waitMs = this.startedMs + MIN_GAP_MS - performance.now();
      if (waitMs > 0) await pause(waitMs);
      this.next = null;
      this.startedMs = performance.now();
      return this.load();
    });
    this.latest = this.next;
    return this.next;
  }

  private async load(): Promise<string | null> {
    const url = shownUrl(this.endpoint.url);
    let problem: string | null = null;
    try {
      const text = await readDocument(this.endpoint);
      if (text !== this.text) {
        const keys = parseKeys(text, url);
        this.keys = createLocalJWKSet({ keys: keys.filter(mayVerify).map(publicPart) });
        this.text = text;
        this.logger.info("Loaded the issuer's keys.", { url, keys: keys.length });
        if (keys.some(({ d }) => d))
          this.logger.warn("The key set contains a private key, so anyone who can read it can issue tokens.", { url });
      }
    } catch (error) {
      if (!(error instanceof IssuerError)) throw error;
      problem = error.message;
    }
    if (this.endpoint.cancel?.aborted) return problem;
    if (problem !== null && this.failures === 0)
      this.logger.warn("The issuer's keys cannot be loaded; retrying. Known keys stay in use.", { reason: problem });
    this.failures = problem === null ? 0 : this.failures + 1;
    clearTimeout(this.timer);
    if (this.text === null) return problem;
    const delayMs = Math.min(problem === null ? this.rules.refreshMs : this.backoffMs, MAX_TIMER_MS);
    this.timer = setTimeout(() => void this.reload(), delayMs).unref();
    return problem;
  }

  private get backoffMs(): number {
    const { backoffMs, maxBackoffMs } = this.rules.keys;
    return Math.min(backoffMs * 2 ** Math.min(this.failures - 1, 30), maxBackoffMs);
  }
}

function parseKeys(text: string, url: string): JWK[] {
  try {
    return (JSON.parse(text).keys as unknown[]).filter((key) => key instanceof Object) as JWK[];
  } catch {
    // The parser's message would quote the text, which may be a private key.
    throw new IssuerError(`${url} does not contain a JSON Web Key Set`);
  }
}

function mayVerify({ key_ops: operations }: JWK): boolean {
  return !Array.isArray(operations) || operations.includes("verify");
}

function publicPart(key: JWK): JWK {
  // The algorithm is part of a post-quantum key.
  const members = key.kty === "AKP" ? ([...KEY_MEMBERS, "alg", "pub"] as const) : KEY_MEMBERS;
  return Object.fromEntries(members.filter((name) => typeof key[name] === "string").map((name) => [name, key[name]]));
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms).unref());
}
