import { boolean, className, double, ignored, int, list, long, password, short, text } from "../definition.ts";

/** SASL configs. */
export const brokerSasl = [
  list("sasl.enabled.mechanisms", "GSSAPI", "medium", "SASL mechanisms that clients may use.", {
    updateMode: "per-broker",
  }),
  text("sasl.mechanism.inter.broker.protocol", "GSSAPI", "medium", "SASL mechanism for connections between brokers.", {
    updateMode: "per-broker",
  }),
  text("sasl.mechanism.controller.protocol", "GSSAPI", "high", "SASL mechanism for connections to controllers."),
  password("sasl.jaas.config", null, "medium", "Login modules and credentials in JAAS format.", {
    updateMode: "per-broker",
  }),
  className(
    "sasl.server.callback.handler.class",
    null,
    "medium",
    "A Java class that validates clients' credentials. Only Kafka's own classes are accepted.",
  ),
  ignored(
    className(
      "sasl.client.callback.handler.class",
      null,
      "medium",
      "A Java class that provides a client's credentials. Not supported.",
    ),
  ),
  className(
    "sasl.login.callback.handler.class",
    null,
    "medium",
    "A Java class that provides the credentials of a login. Only Kafka's own classes are accepted.",
  ),
  ignored(className("sasl.login.class", null, "medium", "A Java class that logs in. Not supported.")),
  int(
    "sasl.server.max.receive.size",
    524288,
    "medium",
    "Maximum size of a message before the client has authenticated.",
  ),
  ignored(
    text("sasl.kerberos.service.name", null, "medium", "Name of the brokers' Kerberos principal.", {
      updateMode: "per-broker",
    }),
  ),
  ignored(
    text("sasl.kerberos.kinit.cmd", "/usr/bin/kinit", "medium", "Path of the kinit command.", {
      updateMode: "per-broker",
    }),
  ),
  ignored(
    double(
      "sasl.kerberos.ticket.renew.window.factor",
      0.8,
      "medium",
      "Fraction of a ticket's lifetime after which it is renewed.",
      { updateMode: "per-broker" },
    ),
  ),
  ignored(
    double("sasl.kerberos.ticket.renew.jitter", 0.05, "medium", "Maximum random jitter added to the renewal time.", {
      updateMode: "per-broker",
    }),
  ),
  ignored(
    long("sasl.kerberos.min.time.before.relogin", 60000, "medium", "Minimum time between ticket renewals.", {
      updateMode: "per-broker",
    }),
  ),
  ignored(
    list(
      "sasl.kerberos.principal.to.local.rules",
      "DEFAULT",
      "medium",
      "Rules that convert Kerberos principals to short names.",
      {
        updateMode: "per-broker",
      },
    ),
  ),
  double(
    "sasl.login.refresh.window.factor",
    0.8,
    "medium",
    "Fraction of a credential's lifetime after which it is renewed.",
    { updateMode: "per-broker" },
  ),
  double("sasl.login.refresh.window.jitter", 0.05, "medium", "Maximum random jitter added to the renewal time.", {
    updateMode: "per-broker",
  }),
  short("sasl.login.refresh.min.period.seconds", 60, "medium", "Minimum time between credential renewals.", {
    updateMode: "per-broker",
  }),
  short(
    "sasl.login.refresh.buffer.seconds",
    300,
    "medium",
    "Minimum time between the renewal of a credential and its expiry.",
    { updateMode: "per-broker" },
  ),
  int("sasl.login.connect.timeout.ms", null, "low", "Timeout for connecting to the identity provider."),
  int("sasl.login.read.timeout.ms", null, "low", "Timeout for reading from the identity provider."),
  long("sasl.login.retry.backoff.ms", 100, "low", "Initial delay after a failed login."),
  long("sasl.login.retry.backoff.max.ms", 10000, "low", "Maximum delay after a failed login."),
  text("sasl.oauthbearer.token.endpoint.url", null, "medium", "URL of the identity provider's token endpoint."),
  text("sasl.oauthbearer.jwks.endpoint.url", null, "medium", "URL of the identity provider's public keys."),
  long(
    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
    3600000,
    "low",
    "How often the identity provider's public keys are fetched.",
  ),
  long(
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
    100,
    "low",
    "Initial delay before the identity provider's keys are fetched again after a failure.",
  ),
  long(
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
    10000,
    "low",
    "Maximum delay before the identity provider's keys are fetched again after a failure.",
  ),
  list("sasl.oauthbearer.expected.audience", "", "high", "Accepted audiences. A token must name at least one of them."),
  text("sasl.oauthbearer.expected.issuer", null, "high", "Required issuer of a token."),
  ignored(
    boolean(
      "sasl.oauthbearer.allow.unverified.audience",
      false,
      "medium",
      "Whether the expected audience may be unset.",
    ),
  ),
  ignored(
    boolean("sasl.oauthbearer.allow.unverified.issuer", false, "medium", "Whether the expected issuer may be unset."),
  ),
  int(
    "sasl.oauthbearer.clock.skew.seconds",
    30,
    "low",
    "Maximum clock skew between the identity provider and the broker.",
  ),
  text("sasl.oauthbearer.scope", null, "medium", "Scope to request in a token."),
  ignored(
    text("sasl.oauthbearer.scope.claim.name", "scope", "low", "Name of the claim that contains a token's scope."),
  ),
  text("sasl.oauthbearer.sub.claim.name", "sub", "low", "Name of the claim that contains a token's subject."),
  className(
    "sasl.oauthbearer.jwt.retriever.class",
    "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
    "medium",
    "A Java class that fetches tokens. Only Kafka's own classes are accepted.",
  ),
  className(
    "sasl.oauthbearer.jwt.validator.class",
    "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
    "medium",
    "A Java class that validates tokens. Only Kafka's own classes are accepted.",
  ),
  text("sasl.oauthbearer.client.credentials.client.id", null, "medium", "Client id for the client-credentials grant."),
  password(
    "sasl.oauthbearer.client.credentials.client.secret",
    null,
    "medium",
    "Client secret for the client-credentials grant.",
  ),
  text("sasl.oauthbearer.assertion.algorithm", "RS256", "medium", "Algorithm used to sign assertions.", {
    oneOf: ["ES256", "RS256"],
    ignoreCase: true,
  }),
  text(
    "sasl.oauthbearer.assertion.private.key.file",
    null,
    "medium",
    "File containing the private key used to sign assertions.",
  ),
  password(
    "sasl.oauthbearer.assertion.private.key.passphrase",
    null,
    "medium",
    "Passphrase for the private key used to sign assertions.",
  ),
  text("sasl.oauthbearer.assertion.file", null, "medium", "File containing a signed assertion."),
  text("sasl.oauthbearer.assertion.template.file", null, "medium", "File of claims and headers for assertions."),
  text("sasl.oauthbearer.assertion.claim.aud", null, "medium", "Audience claim of an assertion."),
  text("sasl.oauthbearer.assertion.claim.iss", null, "medium", "Issuer claim of an assertion."),
  text("sasl.oauthbearer.assertion.claim.sub", null, "medium", "Subject claim of an assertion."),
  boolean(
    "sasl.oauthbearer.assertion.claim.jti.include",
    false,
    "medium",
    "Whether an assertion includes a unique id.",
  ),
  int("sasl.oauthbearer.assertion.claim.exp.seconds", 300, "low", "How long an assertion is valid.", {
    min: 0,
    max: 86400,
  }),
  int(
    "sasl.oauthbearer.assertion.claim.nbf.seconds",
    60,
    "low",
    "How long before its creation an assertion becomes valid.",
    {
      min: 0,
      max: 3600,
    },
  ),
] as const;
