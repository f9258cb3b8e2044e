import { type Failure, NoResponseFailure } from "../../runtime/failure.ts";

const NOT_RUNNING =
  "Is the cluster running? `holdfast doctor` lists the clusters on this machine.\n" +
  "If its processes run, it may lack a quorum: a starting broker accepts clients only once a majority of the controllers is up.\n" +
  "If they keep exiting, their logs say why: see docs/guide/crashes.md.";

/** Advice by the error code of a connection that a broker accepted, the most specific first. */
const REMEDIES: readonly (readonly [code: RegExp, advice: string])[] = [
  [
    /^EACCES$/,
    "Check sasl.mechanism, the user name and the password in the client properties (--command-config). For a rejected token, the broker's log has the reason.",
  ],
  [/ALTNAME/, "Connect with a host name that the broker's certificate contains."],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/, "Renew the broker's certificate, or check this machine's clock."],
  [
    /SELF_SIGNED|^UNABLE_TO_(GET|VERIFY)|^CERT_|^INVALID_(CA|PURPOSE)/,
    "Set ssl.truststore.location in the client properties (--command-config) to the authority that issued the broker's certificate.",
  ],
  [
    /ALERT_(CERTIFICATE|BAD_CERTIFICATE|UNKNOWN_CA)/,
    "The broker requires a client certificate that it trusts. Set ssl.keystore.location in the client properties (--command-config).",
  ],
  [
    /^ERR_SSL_/,
    "The TLS handshake failed. Check security.protocol and the ssl settings against the broker's listener.",
  ],
];
const CLOSED = /^(ECONNRESET|EPIPE|closed)$/;
const MAYBE_SECURED =
  "The broker may be stopping, or its listener may need another security.protocol, a login or a client certificate. Pass them with --command-config FILE.\n" +
  "A broker also closes connections beyond its limits, and then says so in its log.";

/** Thrown if the login or the TLS handshake failed, so that waiting will not help. */
export class NotAcceptedFailure extends NoResponseFailure {}

/** Returns whether the error code of a connection means that the login or the TLS handshake failed. */
export function isRefusal(code: string): boolean {
  return REMEDIES.some(([pattern]) => pattern.test(code));
}

/** Returns the error for a cluster in which every connection failed, given the failures and their codes. */
export function unreachableFailure(reasons: readonly Failure[], codes: readonly string[]): NoResponseFailure {
  const detail = reasons
    .slice(0, 3)
    .map(({ message }) => message)
    .join(" ");
  const remedy = REMEDIES.find(([pattern]) => codes.some((code) => pattern.test(code)));
  if (remedy !== undefined) return new NotAcceptedFailure(`No broker accepts this client. ${detail}`, remedy[1]);
  const isClosed = codes.length === reasons.length && codes.every((code) => CLOSED.test(code));
  const failure = new NoResponseFailure(`No broker is responding. ${detail}`, isClosed ? MAYBE_SECURED : NOT_RUNNING);
  return reasons.some(({ code }) => code === "TIMEOUT") ? failure.withCode("TIMEOUT") : failure;
}
