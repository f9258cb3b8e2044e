/** Why configs have no effect. The first pattern that matches a config's name applies. */
export const IGNORED_REASONS: readonly (readonly [names: RegExp, reason: string])[] = [
  [
    /threads|thread\.pool\.size$|^num\.replica\.fetchers$|\.max\.pending\.tasks$/,
    "A broker has one event loop and no thread pools to size. It fetches all of a leader's partitions over one connection.",
  ],
  [
    /^queued\.max\.requests$/,
    "Requests are handled as they arrive, without a queue. `queued.max.request.bytes` limits their memory.",
  ],
  [/\.purgatory\./, "A waiting request is removed as soon as it completes."],
  [/\.append\.linger\.ms$/, "What is appended in one turn of the event loop is written together, without a delay."],
  [
    /\.load\.buffer\.size$|\.cached\.buffer\.max\.bytes$/,
    "These size buffers of Apache Kafka's coordinators. They change no result, and Holdfast sizes its own.",
  ],
  [/socket\.\w+\.buffer\.bytes$/, "Node.js cannot size the buffers of a TCP socket, so the operating system does."],
  [
    /^socket\.connection\.setup\.timeout\.max\.ms$/,
    "Every attempt to connect has the same timeout, `socket.connection.setup.timeout.ms`.",
  ],
  [
    /^controller\.socket\.timeout\.ms$/,
    "Requests to the controller end after `request.timeout.ms`, or the timeout of the client for which they are sent.",
  ],
  [
    /^early\.start\.listeners$/,
    "A controller's listeners always start first. A broker's listeners start once it has the metadata, without which it could not respond.",
  ],
  [
    /^log\.flush\.(start\.)?offset\.checkpoint\./,
    "Holdfast saves these offsets within seconds of a change, which keeps a restart after a crash short.",
  ],
  [/preallocate$/, "Log files grow as they are written, because their size is checked at startup to detect damage."],
  [
    /^add\.partitions\.to\.txn\.retry\.backoff\.ms$/,
    "The request waits in the coordinator until the previous transaction has ended, so it is not retried.",
  ],
  [/^transaction\.two\.phase\./, "No released version of InitProducerId lets a client ask for two-phase commit."],
  [
    /^group\.(share|streams)\.assignors$|^streams\.assignor\.name$/,
    "Apache Kafka has one assignor for each of these group types, and any other would be a Java class.",
  ],
  [/\.assignor\.offload\.enable$/, "Assignments are computed on the event loop."],
  [/\.warmup\.replicas$/, "No warm-up tasks are assigned, as in Apache Kafka."],
  [
    /^sasl\.oauthbearer\.allow\.unverified\./,
    "The expected issuer is always required, and the audience is checked if one is expected.",
  ],
  [/remote\.copy\.lag\./, "A segment is copied as soon as it is closed, because a recovery from the store needs it."],
  [
    /^(kafka\.)?metrics?\./,
    "These configure JMX and reporters written in Java. [/metrics](metrics.md) has counters, from which Prometheus computes rates.",
  ],
  [/^ssl\.(key|trust)store\.type$/, "A store's format is recognized from its content."],
  [/^ssl\.protocol$/, "A connection uses the highest version in `ssl.enabled.protocols` that both sides support."],
  [
    /^ssl\.|^security\.providers$|^sasl\..*\.class$|\.plugin\.class$|\.class\.(name|path)$|\.impl\.prefix$/,
    "These select Java classes or parts of Java's TLS, which Holdfast does not run.",
  ],
  [/^sasl\.kerberos\./, "GSSAPI is not supported, and enabling it is an error."],
  [
    /^sasl\.oauthbearer\.scope\.claim\.name$/,
    "Only an authorizer written in Java could read a token's scope. ACLs apply to its subject.",
  ],
  [/^unstable\.|^internal\.metadata\./, "These exist for the development and the tests of Apache Kafka."],
  [
    /^controller\.performance\.|^server\.max\.startup\.|^group\.share\.initialize\.retry\./,
    "These set internal timers of Apache Kafka, which does not document them.",
  ],
  [/^alter\.log\.dirs/, "Moves between log directories are paced evenly, without time windows."],
  [
    /^remote\.|local\.retention\.|\.tiered\./,
    "These tune parts of Apache Kafka's tiered storage that Holdfast does not have.",
  ],
];

/** Returns why an ignored config has no effect, or null if no reason is known. */
export function findIgnoredReason(name: string): string | null {
  return IGNORED_REASONS.find(([names]) => names.test(name))?.[1] ?? null;
}
