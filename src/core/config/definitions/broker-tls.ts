import { boolean, className, ignored, list, long, password, text } from "../definition.ts";

/** Configs for TLS, principals and delegation tokens. */
export const brokerTls = [
  ignored(text("ssl.protocol", "TLSv1.3", "medium", "Preferred version of TLS.", { updateMode: "per-broker" })),
  ignored(text("ssl.provider", null, "medium", "Java security provider for TLS.", { updateMode: "per-broker" })),
  list(
    "ssl.cipher.suites",
    "",
    "medium",
    "Allowed cipher suites; a version of TLS without one is off. If empty, the runtime's defaults apply.",
    {
      updateMode: "per-broker",
    },
  ),
  list("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "medium", "Allowed versions of TLS.", {
    updateMode: "per-broker",
  }),
  ignored(text("ssl.keystore.type", "JKS", "medium", "Format of the key store.", { updateMode: "per-broker" })),
  text("ssl.keystore.location", null, "medium", "Path of the key store file.", { updateMode: "per-broker" }),
  password("ssl.keystore.password", null, "medium", "Password of the key store.", { updateMode: "per-broker" }),
  password("ssl.keystore.key", null, "medium", "Private key in PEM format.", { updateMode: "per-broker" }),
  password("ssl.keystore.certificate.chain", null, "medium", "PEM certificate chain for the private key.", {
    updateMode: "per-broker",
  }),
  password("ssl.key.password", null, "medium", "Password of the private key.", { updateMode: "per-broker" }),
  ignored(text("ssl.truststore.type", "JKS", "medium", "Format of the trust store.", { updateMode: "per-broker" })),
  text("ssl.truststore.location", null, "medium", "Path of the trust store file.", { updateMode: "per-broker" }),
  password("ssl.truststore.password", null, "medium", "Password of the trust store.", {
    updateMode: "per-broker",
  }),
  password("ssl.truststore.certificates", null, "medium", "Trusted certificates in PEM format.", {
    updateMode: "per-broker",
  }),
  ignored(
    text("ssl.keymanager.algorithm", "SunX509", "medium", "Java key manager algorithm.", {
      updateMode: "per-broker",
    }),
  ),
  text(
    "ssl.trustmanager.algorithm",
    "PKIX",
    "medium",
    "Java trust manager algorithm. Only the JDK's own are accepted.",
    {
      updateMode: "per-broker",
    },
  ),
  text(
    "ssl.endpoint.identification.algorithm",
    "https",
    "low",
    "How a server's host name is checked against its certificate. If empty, it is not checked.",
    { updateMode: "per-broker" },
  ),
  ignored(
    text("ssl.secure.random.implementation", null, "low", "Java random number generator for TLS.", {
      updateMode: "per-broker",
    }),
  ),
  text(
    "ssl.client.auth",
    "none",
    "medium",
    "Whether clients must present a certificate: required, requested or none.",
    {
      oneOf: ["required", "requested", "none"],
      updateMode: "per-broker",
    },
  ),
  className(
    "ssl.engine.factory.class",
    null,
    "low",
    "A Java class that creates TLS engines. Only Kafka's own class is accepted.",
    {
      updateMode: "per-broker",
    },
  ),
  text(
    "ssl.principal.mapping.rules",
    "DEFAULT",
    "low",
    "Rules that convert the subject of a client's certificate to a user name.",
  ),
  boolean(
    "ssl.allow.dn.changes",
    false,
    "low",
    "Whether a new certificate may have a different subject from the one it replaces.",
  ),
  boolean(
    "ssl.allow.san.changes",
    false,
    "low",
    "Whether a new certificate may have different alternative names from the one it replaces.",
  ),
  className(
    "principal.builder.class",
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "medium",
    "A Java class that determines the principals of clients. Only Kafka's default is supported; it is built in.",
    { updateMode: "per-broker" },
  ),
  long(
    "connections.max.reauth.ms",
    0,
    "medium",
    "How long a SASL session lasts before the client must authenticate again; 0 means no limit.",
  ),
  ignored(text("security.providers", null, "low", "Java classes that provide security algorithms. Not supported.")),
  password(
    "delegation.token.secret.key",
    null,
    "medium",
    "Secret key used to sign delegation tokens, the same on all brokers and controllers. If it is not set, delegation tokens are disabled.",
  ),
  long("delegation.token.max.lifetime.ms", 604800000, "medium", "Maximum lifetime of a delegation token.", {
    min: 1,
  }),
  long(
    "delegation.token.expiry.time.ms",
    86400000,
    "medium",
    "How long a delegation token is valid unless it is renewed.",
    { min: 1 },
  ),
  long(
    "delegation.token.expiry.check.interval.ms",
    3600000,
    "low",
    "How often expired delegation tokens are removed.",
    { min: 1 },
  ),
] as const;
