import { isInRange, parseAddressRange } from "../base/network-address.ts";
import { EVERY_USER } from "../base/new-readers.ts";
import { heapPart } from "../config/memory/budget.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { parseSuperUsers } from "../config/security/super-users.ts";
import { ACL_WILDCARD } from "../metadata/acls.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { supportsHostRanges } from "../metadata/feature-levels.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import { type AclEntry, AclIndex, EVERY_OPERATION } from "./authorizer-index.ts";
import { type KafkaPrincipal, principalTexts } from "./principal.ts";

/**
 * Resource name that is unlikely to have an ACL of its own. The client's rights on this name apply
 * to every resource without its own ACLs.
 */
const PROBED_NAME = "hardcode";
const ENTRY_BYTES = 64;

/** The client that requests an operation. */
export interface AuthorizedClient {
  readonly principal: KafkaPrincipal;
  /** IP address in the format of Java's `InetAddress.getHostAddress`. */
  readonly host: string;
}

export interface AuthorizerOptions {
  /** Principals in `super.users`, as `type:name`. */
  readonly superUsers: readonly string[];
  /** Value of `allow.everyone.if.no.acl.found`. */
  readonly allowEveryoneIfNoAclFound: boolean;
  /** Approximate memory of the cached decisions at which the cache is cleared. Clients choose the names. */
  readonly maxCacheBytes?: number;
  /**
   * Returns whether the image contains all committed ACLs. Until it does, only super users are
   * allowed, because a deny ACL could be missing.
   */
  isComplete(image: MetadataImage): boolean;
}

/**
 * Returns the configured authorizer. Returns null if none is configured, in which case every client
 * may do everything.
 */
export function createAuthorizer(
  config: NodeConfig,
  isComplete: AuthorizerOptions["isComplete"],
): StandardAuthorizer | null {
  if (config.text("authorizer.class.name") === "") return null;
  return new StandardAuthorizer({
    superUsers: parseSuperUsers(config.text("super.users")),
    allowEveryoneIfNoAclFound: config.boolean("allow.everyone.if.no.acl.found"),
    maxCacheBytes: heapPart("authorizer", config.memory),
    isComplete,
  });
}

/** Bit masks of allowed operations, by resource type and resource name. */
type Decisions = Map<string, number>[];

/**
 * Decides which operations clients may perform on which resources (Kafka: StandardAuthorizer). The
 * ACLs come from the metadata image. Decisions are cached until an ACL changes.
 */
export class StandardAuthorizer implements MetadataPublisher {
  private readonly options: AuthorizerOptions;
  private isLoaded = false;
  /** Ranges count only from their metadata version on, so that an upgrade of the program grants nothing. */
  private hasHostRanges = false;
  private readonly index = new AclIndex();
  /** Cached decisions by `cacheKey`. */
  private decisions = new Map<string, Decisions>();
  /** The maps in `decisions`, keyed by client object for faster lookup. */
  private decisionsByClient = new WeakMap<AuthorizedClient, Decisions>();
  /** Cached results of `allowsOnAny`, by operation, resource type and client. */
  private decisionsByResourceType = new Map<string, boolean>();
  private cacheBytes = 0;

  constructor(options: AuthorizerOptions) {
    this.options = options;
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (!this.isLoaded && this.options.isComplete(image)) {
      this.isLoaded = true;
      this.clearCache();
    }
    if (this.hasHostRanges !== supportsHostRanges(image.features.metadataVersion)) {
      this.hasHostRanges = !this.hasHostRanges;
      this.clearCache();
    }
    if (delta.aclsChanged.size === 0) return;
    for (const id of delta.aclsChanged) {
      const before = delta.image.acls.get(id);
      const after = image.acls.get(id);
      if (before !== undefined) this.index.remove(before);
      if (after !== undefined) this.index.add(after);
    }
    this.clearCache();
  }

  /** Returns an object that stays the same only as long as the client and its rights do. */
  rightsOf(client: AuthorizedClient): object {
    return this.decisionsFor(client);
  }

  /** Returns whether the client may perform the operation on the resource. */
  allows(client: AuthorizedClient, operation: number, resourceType: number, name: string): boolean {
    return (this.allowedOperations(client, resourceType, name) & (1 << operation)) !== 0;
  }

  /**
   * Returns a bit mask of the operations that the client may perform on the resource. Each
   * operation's bit is `1 << operation`.
   */
  allowedOperations(client: AuthorizedClient, resourceType: number, name: string): number {
    let decisions = this.decisionsFor(client);
    const known = decisions[resourceType]?.get(name);
    if (known !== undefined) return known;
    if (this.cacheBytes >= (this.options.maxCacheBytes ?? Number.POSITIVE_INFINITY)) {
      this.clearCache();
      decisions = this.decisionsFor(client);
    }
    const operations = this.decide(client, resourceType, name);
    decisions[resourceType] ??= new Map();
    decisions[resourceType].set(name, operations);
    this.countEntry(name);
    return operations;
  }

  /**
   * Returns whether the client may perform the operation on at least one resource of the type. The
   * resource need not exist (Kafka: authorizeByResourceType).
   */
  allowsOnAny(client: AuthorizedClient, operation: number, resourceType: number): boolean {
    if (this.allows(client, operation, resourceType, PROBED_NAME)) return true;
    if (!this.isLoaded) return false;
    const key = `${operation} ${resourceType} ${cacheKey(client)}`;
    let isAllowed = this.decisionsByResourceType.get(key);
    if (isAllowed === undefined) {
      isAllowed = this.decideByResourceType(client, operation, resourceType);
      this.decisionsByResourceType.set(key, isAllowed);
      this.countEntry(key);
    }
    return isAllowed;
  }

  private decideByResourceType(client: AuthorizedClient, operation: number, resourceType: number): boolean {
    const bit = 1 << operation;
    const names = new Set(principalTexts(client.principal));
    // Ignore `implied`, because only ACLs for exactly this operation count here.
    const hasEntry = (isAllow: boolean, entries: readonly AclEntry[] = []): boolean =>
      entries.some(
        (entry) =>
          entry.isAllow === isAllow && (entry.operations & bit) !== 0 && this.appliesTo(entry, names, client.host),
      );
    const literal = this.index.literal(resourceType);
    const prefixed = this.index.prefixed(resourceType);
    const wildcardEntries = literal.get(ACL_WILDCARD);
    if (hasEntry(false, wildcardEntries)) return false;
    if (hasEntry(true, wildcardEntries)) return true;
    const isPrefixDenied = (name: string): boolean => {
      for (let end = 1; end <= name.length; end++) if (hasEntry(false, prefixed.get(name.slice(0, end)))) return true;
      return false;
    };
    for (const [name, entries] of literal) {
      if (hasEntry(true, entries) && !hasEntry(false, entries) && !isPrefixDenied(name)) return true;
    }
    for (const [prefix, entries] of prefixed) if (hasEntry(true, entries) && !isPrefixDenied(prefix)) return true;
    return false;
  }

  private decide({ principal, host }: AuthorizedClient, resourceType: number, name: string): number {
    const names = new Set(principalTexts(principal));
    if (this.options.superUsers.some((each) => names.has(each))) return EVERY_OPERATION;
    if (!this.isLoaded) return 0;
    const matching = this.index.matching(resourceType, name);
    if (matching.length === 0) return this.options.allowEveryoneIfNoAclFound ? EVERY_OPERATION : 0;
    let allowed = 0;
    let denied = 0;
    for (const entries of matching) {
      for (const entry of entries) {
        if (!this.appliesTo(entry, names, host)) continue;
        if (entry.isAllow) allowed |= entry.operations | entry.implied;
        else denied |= entry.operations;
      }
    }
    return allowed & ~denied;
  }

  private appliesTo(entry: AclEntry, names: ReadonlySet<string>, host: string): boolean {
    if (!names.has(entry.principal) && entry.principal !== EVERY_USER) return false;
    if (entry.host === ACL_WILDCARD || entry.host === host) return true;
    const range = this.hasHostRanges ? parseAddressRange(entry.host) : null;
    return range !== null && isInRange(host, range);
  }

  private decisionsFor(client: AuthorizedClient): Decisions {
    const known = this.decisionsByClient.get(client);
    if (known !== undefined) return known;
    const key = cacheKey(client);
    let decisions = this.decisions.get(key);
    if (decisions === undefined) {
      decisions = [];
      this.decisions.set(key, decisions);
      this.countEntry(key);
    }
    this.decisionsByClient.set(client, decisions);
    return decisions;
  }

  private countEntry(key: string): void {
    this.cacheBytes += ENTRY_BYTES + 2 * key.length;
  }

  private clearCache(): void {
    this.decisions = new Map();
    this.decisionsByClient = new WeakMap();
    this.decisionsByResourceType = new Map();
    this.cacheBytes = 0;
  }
}

function cacheKey({ host, principal }: AuthorizedClient): string {
  return JSON.stringify([host, ...principalTexts(principal)]);
}
