/**
 * The key stores and trust stores of a node's TLS listeners. They can be replaced while the node is
 * running.
 */
export interface TlsStores {
  /** Why the stores that were read last are not in use; null if they are. */
  readonly unusedReason: string | null;
  /**
   * Returns the reason why the node cannot use the stores that these dynamic configs specify, or
   * null if it can.
   */
  check(overrides: ReadonlyMap<string, string>): string | null;
  /**
   * Reads the stores again and uses them for new connections. Open connections are not affected.
   */
  replace(overrides: ReadonlyMap<string, string>): TlsReplacement;
  /** Returns the certificates on which the listeners depend now. */
  certificates(): readonly ListenerCertificate[];
}

/** A certificate that listeners present, or the trusted certificate that issued it. */
export interface ListenerCertificate {
  readonly listeners: readonly string[];
  readonly subject: string;
  /** End of the validity, in ms since 1970. */
  readonly expiresMs: number;
}

export interface TlsReplacement {
  /** Reason why the previous stores stay in use; null if they were replaced. */
  readonly reason: string | null;
  /** Names of the listeners whose stores changed. */
  readonly listeners: readonly string[];
}
