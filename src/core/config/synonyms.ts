/** Sets of broker configs with the same meaning but different units, in order of precedence. */
const FAMILIES: readonly (readonly string[])[] = [
  ["log.roll.ms", "log.roll.hours"],
  ["log.roll.jitter.ms", "log.roll.jitter.hours"],
  ["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
];
const FLUSH = ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"];
const LISTENER_OVERRIDE = /^listener\.name\.[^.]*\.(.*)$/;
/**
 * Configs whose names may start with a SASL mechanism, as in
 * `listener.name.NAME.MECHANISM.sasl.jaas.config`.
 */
const MECHANISM_CONFIGS = [
  "sasl.jaas.config",
  "sasl.login.callback.handler.class",
  "sasl.login.class",
  "sasl.server.callback.handler.class",
  "connections.max.reauth.ms",
];

/**
 * Returns the broker configs that can set the value of `name`, including `name` itself, in order of
 * precedence.
 */
export function brokerSynonyms(name: string): readonly string[] {
  for (const family of FAMILIES) if (family.includes(name)) return family;
  // `log.flush.interval.ms` defaults to `log.flush.scheduler.interval.ms`, but not vice versa.
  if (name === FLUSH[0]) return FLUSH;
  const base = baseConfigName(name);
  return base === null ? [name] : [name, base];
}

/**
 * Returns the config that a property of the form `listener.name.NAME.CONFIG` sets for one listener,
 * or null if the property has another form.
 */
export function baseConfigName(name: string): string | null {
  const base = LISTENER_OVERRIDE.exec(name)?.[1] ?? null;
  if (base === null) return null;
  return MECHANISM_CONFIGS.find((one) => base.endsWith(one)) ?? base;
}

/** Matches the TLS configs that can be changed per listener at runtime. */
const TLS_STORE = /^ssl\.(keystore|truststore|key)\./;

/**
 * Returns whether `name` is a keystore or truststore config. The name must not have a listener
 * prefix.
 */
export function isTlsStore(name: string): boolean {
  return TLS_STORE.test(name);
}

/**
 * Returns whether `name` is a listener's keystore or truststore config, such as
 * `listener.name.NAME.ssl.keystore.location`.
 */
export function isListenerTlsStore(name: string): boolean {
  return isTlsStore(baseConfigName(name) ?? "");
}

/**
 * Returns the factor that converts a broker config's value to the topic config's unit. Hours and
 * minutes are converted to milliseconds; for all other units, the factor is 1.
 */
export function unitFactor(synonym: string): number {
  if (synonym.endsWith(".hours")) return 3600000;
  return synonym.endsWith(".minutes") ? 60000 : 1;
}
