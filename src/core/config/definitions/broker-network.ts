import { INT_MAX, ignored, int, list, long, required, text } from "../definition.ts";

/** Configs for listeners, sockets, connections and request limits. */
export const brokerNetwork = [
  list(
    "listeners",
    "PLAINTEXT://:9092",
    "high",
    "Listeners of this node: NAME://HOST:PORT, comma-separated. An empty host means the default interface, and 0.0.0.0 means all interfaces.",
    { nonEmpty: true, updateMode: "per-broker" },
  ),
  list(
    "advertised.listeners",
    null,
    "high",
    "Addresses that clients and brokers connect to, if different from `listeners`.",
    { nonEmpty: true },
  ),
  ignored(
    list(
      "early.start.listeners",
      null,
      "high",
      "Listeners that open before the node has caught up. Default: the controller listeners.",
    ),
  ),
  text(
    "listener.security.protocol.map",
    "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "low",
    "Security protocol of each listener: NAME:PROTOCOL, comma-separated.",
    { updateMode: "per-broker" },
  ),
  text("inter.broker.listener.name", null, "medium", "Listener for connections between brokers."),
  text(
    "security.inter.broker.protocol",
    "PLAINTEXT",
    "medium",
    "Security protocol between brokers, if inter.broker.listener.name is not set.",
    { oneOf: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] },
  ),
  list(
    "controller.listener.names",
    required,
    "high",
    "Names of the controller listeners. Brokers and controllers connect to the first one.",
    { nonEmpty: true },
  ),
  ignored(
    int("socket.send.buffer.bytes", 102400, "high", "Size of a socket's send buffer; -1 means the system's default."),
  ),
  ignored(
    int(
      "socket.receive.buffer.bytes",
      102400,
      "high",
      "Size of a socket's receive buffer; -1 means the system's default.",
    ),
  ),
  int(
    "socket.request.max.bytes",
    104857600,
    "high",
    "Maximum size of a request. A larger request closes the connection.",
    {
      min: 1,
    },
  ),
  int(
    "socket.listen.backlog.size",
    50,
    "medium",
    "Maximum number of connections waiting to be accepted; the system may have a lower limit. Default: 1024.",
    { min: 1 },
  ),
  long("socket.connection.setup.timeout.ms", 10000, "medium", "Initial timeout for establishing a connection."),
  ignored(
    long(
      "socket.connection.setup.timeout.max.ms",
      30000,
      "medium",
      "Maximum timeout for establishing a connection after repeated failures.",
    ),
  ),
  int(
    "max.connections",
    INT_MAX,
    "medium",
    "Maximum number of connections to a broker across all listeners. With the prefix listener.name.NAME., it limits one listener.",
    {
      min: 0,
      updateMode: "cluster-wide",
    },
  ),
  int("max.connections.per.ip", INT_MAX, "medium", "Maximum number of connections from one IP address.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  text(
    "max.connections.per.ip.overrides",
    "",
    "medium",
    "Connection limits for specific addresses or host names: HOST:COUNT, comma-separated.",
    { updateMode: "cluster-wide" },
  ),
  int(
    "max.connection.creation.rate",
    INT_MAX,
    "medium",
    "Maximum number of connections accepted per second. Further connections wait. With the prefix listener.name.NAME., it limits one listener.",
    {
      min: 0,
      updateMode: "cluster-wide",
    },
  ),
  long("connections.max.idle.ms", 600000, "medium", "Time after which idle connections are closed."),
  int(
    "connection.failed.authentication.delay.ms",
    100,
    "low",
    "How long the response to a failed authentication is delayed.",
    { min: 0 },
  ),
  ignored(
    int("num.network.threads", 3, "high", "Number of network threads. Holdfast serves all sockets in one thread.", {
      min: 1,
      updateMode: "cluster-wide",
    }),
  ),
  ignored(
    int(
      "queued.max.requests",
      500,
      "high",
      "Maximum number of queued requests. At the limit, no further requests are read.",
      {
        min: 1,
      },
    ),
  ),
  long(
    "queued.max.request.bytes",
    -1,
    "medium",
    "Maximum bytes of requests that are being received or are waiting to be appended. At the limit, connections that send more than 256 KiB at once are not read until there is room. If it is set to -1, there is no limit; if it is not set, the limit is a share of `holdfast.memory.limit.bytes`, and at most 268435456.",
  ),
  int("fetch.max.bytes", 57671680, "medium", "Maximum size of a Fetch response, even if the client requests more.", {
    min: 1024,
  }),
  int("max.incremental.fetch.session.cache.slots", 1000, "medium", "Maximum number of incremental fetch sessions.", {
    min: 0,
  }),
  ignored(
    int(
      "fetch.purgatory.purge.interval.requests",
      1000,
      "medium",
      "How often completed fetches are removed from the purgatory. Holdfast removes them immediately.",
    ),
  ),
  ignored(
    int(
      "share.fetch.purgatory.purge.interval.requests",
      1000,
      "medium",
      "How often completed share fetches are removed from the purgatory. Holdfast removes them immediately.",
    ),
  ),
  ignored(
    int(
      "producer.purgatory.purge.interval.requests",
      1000,
      "medium",
      "How often completed writes are removed from the purgatory. Holdfast removes them immediately.",
    ),
  ),
  ignored(
    int(
      "delete.records.purgatory.purge.interval.requests",
      1,
      "medium",
      "How often completed deletions are removed from the purgatory. Holdfast removes them immediately.",
    ),
  ),
] as const;
