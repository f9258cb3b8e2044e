const SECURITY = ["mutual TLS", "SCRAM-SHA-512", "OAUTHBEARER", "plaintext", "TLS", "PLAIN", "SCRAM-SHA-256"] as const;

/** The documented choices for a cluster. "minimal" controllers are separate, and have no configs of the brokers' listeners. */
export const CHOICES = {
  controllers: ["separate", "combined", "minimal"],
  quorum: ["static", "dynamic"],
  CLIENTS: SECURITY,
  INTERNAL: SECURITY,
  CONTROLLER: SECURITY,
  logins: ["SASL_SSL", "SASL_PLAINTEXT"],
  host: ["localhost", "127.0.0.1", "[::1]"],
  directories: [1, 2],
} as const;

export type Shape = { readonly [Name in keyof typeof CHOICES]: (typeof CHOICES)[Name][number] };

/** A prime. It allows one more choice than this, each with up to this many values. */
const ORDER = 7;

/**
 * The fewest shapes that contain every pair of values (an orthogonal array). Each shape is a line modulo `ORDER`. One
 * choice is its slope and the others are its points, so any two choices determine a line.
 */
export const SHAPES: readonly Shape[] = Array.from({ length: ORDER ** 2 }, (_, line) => {
  const slope = line % ORDER;
  const height = Math.floor(line / ORDER);
  const entries = Object.entries(CHOICES).map(([name, values], x) => {
    const y = x === 0 ? slope : (height + slope * x) % ORDER;
    return [name, values[y % values.length]];
  });
  return Object.fromEntries(entries) as Shape;
});
