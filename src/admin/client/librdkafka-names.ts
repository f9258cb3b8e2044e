/** librdkafka's names for settings that Java has too. */
export const LIBRDKAFKA_NAMES: Readonly<Record<string, string>> = {
  "sasl.mechanisms": "sasl.mechanism",
  "sasl.oauthbearer.client.id": "sasl.oauthbearer.client.credentials.client.id",
  "sasl.oauthbearer.client.secret": "sasl.oauthbearer.client.credentials.client.secret",
  "socket.timeout.ms": "request.timeout.ms",
  "ssl.ca.pem": "ssl.truststore.certificates",
  "ssl.key.pem": "ssl.keystore.key",
  "ssl.certificate.pem": "ssl.keystore.certificate.chain",
};

/** librdkafka's settings with the path of a file, and Java's settings for the file's text. */
export const LIBRDKAFKA_FILES: Readonly<Record<string, string>> = {
  "ssl.ca.location": "ssl.truststore.certificates",
  "ssl.key.location": "ssl.keystore.key",
  "ssl.certificate.location": "ssl.keystore.certificate.chain",
};

/** Returns whether a backslash stands for itself, as in librdkafka's login and paths, instead of being an escape. */
export function isLiteral(name: string): boolean {
  return (
    Object.hasOwn(LIBRDKAFKA_FILES, name) ||
    /^(sasl\.(username|password|oauthbearer\.client\.(id|secret))|https\.ca\.location)$/.test(name)
  );
}

/** Returns the name that `properties` have for Java's setting `name`, if it is one of librdkafka's. */
export function librdkafkaNameOf(name: string, properties: ReadonlyMap<string, string>): string | undefined {
  const names = Object.entries({ ...LIBRDKAFKA_NAMES, ...LIBRDKAFKA_FILES });
  return names.find(([own, java]) => java === name && properties.has(own))?.[0];
}
